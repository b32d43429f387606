// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Error;
import io.varve.proto.v1.PartitionListing;
import io.varve.proto.v1.PartitionReassignment;
import io.varve.proto.v1.ReassignmentResult;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MoveOutcomeTest {
    private static final ReassignmentResult STARTED = ReassignmentResult.getDefaultInstance();
    private static final ReassignmentResult UNCHANGED =
            ReassignmentResult.newBuilder().setUnchanged(true).build();
    private static final ReassignmentResult REFUSED =
            ReassignmentResult.newBuilder().setError(Error.getDefaultInstance()).build();

    @Test
    void shouldReportThatNoReassignmentStarted() {
        assertThat(outcome(REFUSED, REFUSED).afterStart()).isEqualTo("no reassignment was started, 2 refused");
        assertThat(outcome(UNCHANGED).afterStart())
                .isEqualTo("no reassignment was started, 1 partition already had the requested replicas");
    }

    @Test
    void shouldReportDoneOnlyIfEveryReassignmentIsVerified() {
        assertThat(outcome(STARTED, UNCHANGED).afterEnd(List.of(partition(0, 2))))
                .startsWith("done: ");
        assertThat(outcome(STARTED, REFUSED).afterEnd(List.of(partition(0, 2))))
                .isEqualTo("1 reassignment completed, 1 refused");
        assertThat(outcome(STARTED).afterEnd(List.of())).startsWith("0 reassignments completed, 1 ended unchecked");
    }

    @Test
    void shouldReportAReassignmentThatWasCancelledDuringTheWait() {
        List<PartitionListing> now = List.of(partition(0, 2), partition(1, 1));

        assertThat(outcome(STARTED, STARTED).afterEnd(now))
                .isEqualTo("1 reassignment completed, 1 ended with other replicas");
        assertThat(outcome(STARTED, STARTED).elsewhere(now)).containsExactly("t:1 has the replicas 1 instead of 2");
    }

    @Test
    void shouldNotCountARefusedCancellation() {
        assertThat(outcome(STARTED, REFUSED).afterCancel()).isEqualTo("1 reassignment cancelled, 1 refused");
    }

    /** Returns the outcome of a request to move each partition to node 2. */
    private static MoveOutcome outcome(ReassignmentResult... results) {
        return new MoveOutcome(
                IntStream.range(0, results.length)
                        .mapToObj(i -> PartitionReassignment.newBuilder()
                                .setTopic("t")
                                .setPartition(i)
                                .addReplicas(2)
                                .build())
                        .toList(),
                List.of(results));
    }

    private static PartitionListing partition(int partition, int replica) {
        return PartitionListing.newBuilder()
                .setTopic("t")
                .setPartition(partition)
                .addReplicas(replica)
                .build();
    }
}
