// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.RecoveryPlan;
import io.varve.proto.v1.RecoveryReplica;
import io.varve.proto.v1.RecoveryReplicaState;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecoveryReportTest {
    private final RecoveryPlan plan = RecoveryPlan.newBuilder()
            .setTopic("orders")
            .addReplicas(RecoveryReplica.newBuilder()
                    .setNodeId(1)
                    .setState(RecoveryReplicaState.RECOVERY_REPLICA_STATE_DOWN)
                    .setComplete(true))
            .addReplicas(alive(2, 5000).setKnownLostRecords(1710))
            .addReplicas(alive(3, 6710))
            .setRecommendedNodeId(3)
            .build();

    @Test
    void shouldShowEachLogAndSayWhatIsUnknown() {
        assertThat(RecoveryReport.replicas(plan) + RecoveryReport.recommendation(plan, true))
                .containsIgnoringWhitespaces(
                        "1 down ? ? ? nothing is lost",
                        "2 alive 4 5000 5000 at least 1,710 records are lost (offsets 5000 to 6709)",
                        "3 alive 4 6710 6710 records from offset 6710 on may be lost")
                .contains(
                        "The full loss is unknown, because the logs on node 1 cannot be read.",
                        "Every committed record is on node 1.",
                        "`varve partition recover orders:0 --from 3`");
    }

    @Test
    void shouldShowOneRowForEachOfSeveralPartitions() {
        RecoveryPlan unrecoverable = RecoveryPlan.newBuilder()
                .setTopic("orders")
                .setPartition(1)
                .addReplicas(RecoveryReplica.newBuilder()
                        .setNodeId(2)
                        .setState(RecoveryReplicaState.RECOVERY_REPLICA_STATE_DAMAGED))
                .build();

        assertThat(RecoveryReport.overview(List.of(plan, unrecoverable), RecoveryPlan::getRecommendedNodeId))
                .containsIgnoringWhitespaces("orders:0 3 6710 1 down records from", "orders:1 - - 2 damaged no replica")
                .contains("the logs on nodes 1, 2 cannot be read", "record of 1 partition is on node 1");
        assertThat(RecoveryReport.recommendation(unrecoverable, true)).startsWith("No replica can be elected.");
    }

    private static RecoveryReplica.Builder alive(int node, long end) {
        return RecoveryReplica.newBuilder()
                .setNodeId(node)
                .setState(RecoveryReplicaState.RECOVERY_REPLICA_STATE_AVAILABLE)
                .setLastEpoch(4)
                .setLogEndOffset(end)
                .setHighWatermark(end)
                .setFirstOffsetAtRisk(end);
    }
}
