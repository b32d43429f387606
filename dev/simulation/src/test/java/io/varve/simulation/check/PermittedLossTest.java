// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import static io.varve.simulation.check.FakeCluster.LOG;
import static io.varve.simulation.check.FakeCluster.RECORDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.AckLevel;
import io.varve.storage.Durability;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A permitted loss exempts the batches that it gave up, and nothing else. */
class PermittedLossTest {
    private static final Sending LOST = sending(100);
    private static final Sending LATER = sending(200);

    private final FakeCluster cluster = FakeCluster.healthy(Durability.WRITTEN);
    private long lostId;

    /** All nodes lose the offsets 2 and 3 of epoch 1. Node 1 then leads in epoch 3, with node 2 in the ISR. */
    @BeforeEach
    void loseOneBatch() {
        cluster.commit(1, 1);
        lostId = commit(LOST, 1, List.of(1, 2, 3));
        cluster.nodes().forEach(node -> cluster.restart(node, Stop.POWER_LOSS, 2));
        cluster.metadata(0, 2, List.of(), List.of(), 0);
        cluster.nodes().forEach(cluster::register);
        cluster.metadata(1, 3, List.of(1), List.of(), 3);
        cluster.admit(2);
        cluster.metadata(1, 3, List.of(1, 2), List.of(), 3);
        cluster.replica(1).isr = List.of(1, 2);
        cluster.replica(1).maximalIsr = List.of(1, 2);
        cluster.lead(1, 3);
        assertThat(cluster.fired()).isEmpty();
    }

    @Test
    void shouldExemptAndCountOnlyTheLostBatch() {
        cluster.checker.acked(LOG, lostId, LOST, 2);
        cluster.checker.read(5, LOG, List.of(new BatchSeen(2, 4, 1, lostId)));
        cluster.checker.diverged(5, LOG, 4, 2);
        cluster.checker.acked(LOG, commit(LATER, 3, List.of(1, 2)), LATER, 2);
        cluster.checker.finish();

        assertThat(cluster.fired()).isEmpty();
        assertThat(cluster.checker.logCounts())
                .containsEntry("acknowledgements exempted", 1L)
                .containsEntry("acknowledgements checked", 1L);
    }

    @Test
    void shouldDetectAnotherBatchThatIsAcknowledgedAtTheLostOffsetButNotCommitted() {
        cluster.checker.acked(LOG, cluster.send(LATER), LATER, 2);

        assertThat(cluster.fired()).containsExactly("I1");
    }

    @Test
    void shouldDetectAMissingBatchThatIsAcknowledgedWithoutAnOffset() {
        cluster.checker.acked(LOG, cluster.send(LATER), LATER, -1);

        assertThat(cluster.fired()).containsExactly("I1");
    }

    @Test
    void shouldDetectAFalseTruncationOfALaterEpoch() {
        cluster.checker.read(5, LOG, List.of(new BatchSeen(2, 4, 3, commit(LATER, 3, List.of(1, 2)))));
        cluster.checker.diverged(5, LOG, 4, 2);

        assertThat(cluster.fired()).containsExactly("I11");
    }

    @Test
    void shouldDetectASecondElectionThatGivesUpWhatOnlyOneMemberLost() {
        commit(LATER, 3, List.of(1, 2));
        cluster.restart(1, Stop.POWER_LOSS, 2);
        cluster.metadata(0, 4, List.of(), List.of(), 3);
        cluster.register(1);
        cluster.metadata(1, 5, List.of(1), List.of(), 5);

        assertThat(cluster.fired()).containsExactly("I1");
    }

    private long commit(Sending sending, int leaderEpoch, List<Integer> nodes) {
        long id = cluster.send(sending);
        nodes.forEach(node -> cluster.append(node, leaderEpoch, id));
        cluster.highWatermark(1, cluster.replica(1).staged);
        return id;
    }

    private static Sending sending(long value) {
        return new Sending(1, value, RECORDS, AckLevel.ALL, -1, (short) -1, -1, false);
    }
}
