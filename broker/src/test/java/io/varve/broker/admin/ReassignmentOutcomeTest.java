// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.machine.RepairWaits;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.ListReassignmentsRequest;
import io.varve.proto.v1.PinPartitionsRequest;
import io.varve.proto.v1.PinnedPartitions;
import io.varve.proto.v1.PlanReassignmentsRequest;
import io.varve.proto.v1.ReassignmentResult;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ReassignmentOutcomeTest {
    private static final List<Integer> ALL = List.of(1, 2, 3);

    @AutoClose
    private final TestBroker node =
            new TestBroker(new TestImage().nodes(1, 2, 3).topic("t").partition("t", 1, ALL, ALL), false, 1);

    @Test
    void shouldAcceptAFinishedReassignmentAgain() {
        assertThat(move(2, 1).getUnchanged()).isFalse();
        var topicId = TestImage.topicId("t");
        var moving = node.image.get().partition(topicId, 0).orElseThrow();
        assertThat(WaitReasons.ofMove(node.image.get(), moving))
                .isEqualTo("a scrub that leaves no damage on one of nodes 2, 1");
        node.image.apply(
                MetadataCommand.unfenced(new AlterReassignments(List.of(RepairWaits.scrubbed(topicId, moving)))));

        ReassignmentResult again = move(2, 1);

        assertThat(again.hasError()).isFalse();
        assertThat(again.getUnchanged()).isTrue();
        assertThat(move(2, 9).hasError()).isTrue();
        assertThat(move().hasError()).isTrue();
    }

    @Test
    void shouldWarnOfAPlanAndAReassignmentBelowMinIsr() {
        var goal = PlanReassignmentsRequest.newBuilder().setReplicationFactor(1).build();
        assertThat(node.broker
                        .admin()
                        .placement()
                        .planReassignments(Caller.cluster(), goal)
                        .join()
                        .getReassignments(0)
                        .getWarning())
                .contains("min.insync.replicas is 2");

        assertThat(move(1, 2).getWarning()).isEmpty();
        assertThat(move(1).getWarning()).contains("t:0 is left with 1 replica", "min.insync.replicas is 2");
    }

    @Test
    void shouldListWhatAnOperatorPlacedUntilItIsUnpinned() {
        assertThat(pinned()).isEmpty();
        move(2, 1);
        assertThat(pinned()).containsExactly(selection(0));

        assertThat(pin(false, selection(), selection(0))).isOne();
        assertThat(pinned()).isEmpty();
        assertThatThrownBy(() -> pin(true, selection(0, 7))).hasMessageContaining("7");
        assertThat(pinned()).isEmpty();
        pin(true, selection());
        assertThat(pinned()).containsExactly(selection(0));
    }

    @Test
    void shouldPinNothingInADecommission() {
        var request = AlterReassignmentsRequest.newBuilder().setKeepPins(true);
        request.addPartitionsBuilder().setTopic("t").addAllReplicas(List.of(2, 1));
        var response = node.broker
                .admin()
                .placement()
                .reassignments(Caller.cluster())
                .submit(request.build())
                .join();

        assertThat(response.getResults(0).hasError()).isFalse();
        assertThat(pinned()).isEmpty();
    }

    private static PinnedPartitions selection(Integer... partitions) {
        return PinnedPartitions.newBuilder()
                .setTopic("t")
                .addAllPartitions(List.of(partitions))
                .build();
    }

    private int pin(boolean pinned, PinnedPartitions... topics) {
        var request = PinPartitionsRequest.newBuilder()
                .addAllTopics(List.of(topics))
                .setPinned(pinned)
                .build();
        return node.broker
                .admin()
                .placement()
                .pinPartitions(Caller.cluster(), request)
                .join()
                .getPartitions();
    }

    private List<PinnedPartitions> pinned() {
        var request =
                ListReassignmentsRequest.newBuilder().setIncludePinned(true).build();
        return node.broker
                .admin()
                .placement()
                .listReassignments(Caller.cluster(), request)
                .join()
                .getPinnedList();
    }

    private ReassignmentResult move(Integer... replicas) {
        var request = AlterReassignmentsRequest.newBuilder();
        request.addPartitionsBuilder().setTopic("t").addAllReplicas(List.of(replicas));
        return node.broker
                .admin()
                .placement()
                .reassignments(Caller.cluster())
                .submit(request.build())
                .join()
                .getResults(0);
    }
}
