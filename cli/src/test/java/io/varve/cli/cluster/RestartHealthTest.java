// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.NodeDuty;
import io.varve.proto.v1.PartitionListing;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RestartHealthTest {
    private final DescribeClusterResponse.Builder health =
            DescribeClusterResponse.newBuilder().addProblems(about(3, "BROKER_SLOW"));

    private static ClusterProblem about(int node, String reason) {
        return ClusterProblem.newBuilder()
                .setReason(reason)
                .setSubject("broker=" + node)
                .setMessage(reason)
                .build();
    }

    @Test
    void shouldWaitForEveryProblemButASlowNode() {
        assertThat(new RestartHealth(health.build()).obstacle()).isEmpty();

        health.addProblems(about(2, "BROKER_DOWN"));
        assertThat(new RestartHealth(health.build()).obstacle()).contains("BROKER_DOWN");
    }

    @Test
    void shouldNotWaitForHolesWhoseRepairMayNeedTheUpgrade() {
        health.addProblems(about(1, "REPLICA_HOLE")).addProblems(about(2, "NO_INTACT_COPY"));

        assertThat(new RestartHealth(health.build()).obstacle()).isEmpty();
    }

    @Test
    void aLackOfMemoryNeitherBlocksARestartNorCausesADrain() {
        health.clearProblems()
                .addProblems(about(2, "STATE_MEMORY_EXHAUSTED"))
                .addProblems(about(3, "DIRECT_MEMORY_EXHAUSTED"))
                .getPartitionsBuilder()
                .setTotal(2);
        var restart = new RestartHealth(health.build());

        assertThat(restart.obstacle()).isEmpty();
        assertThat(restart.needsDrain(1, () -> partition(2, 1, 2, 3))).isFalse();
    }

    @Test
    void shouldDrainNeitherTheSlowNodeNorOneThatIsBeingDecommissioned() {
        var restart =
                new RestartHealth(health.addNotices(about(2, "BROKER_LEAVING")).build());

        assertThat(Stream.of(1, 2, 3).filter(node -> restart.needsDrain(node, () -> partition(2, 1, 2))))
                .containsExactly(1);
    }

    private static List<PartitionListing> partition(int minIsr, Integer... isr) {
        return List.of(PartitionListing.newBuilder()
                .addAllReplicas(List.of(1, 2, 3))
                .addAllIsr(List.of(isr))
                .setMinInsyncReplicas(minIsr)
                .build());
    }

    @Test
    void shouldDrainOnlyWhereAMinimumDependsOnASlowReplica() {
        var restart = new RestartHealth(health.build());

        assertThat(restart.needsDrain(1, () -> partition(1, 1, 2))).isFalse();
        assertThat(restart.needsDrain(4, () -> partition(2, 1, 2))).isFalse();
        assertThat(restart.needsDrain(1, () -> partition(1, 1))).isTrue();
        assertThat(restart.needsDrain(1, () -> partition(2, 1, 2, 3))).isTrue();
    }

    @Test
    void shouldUndoOnlyItsOwnDrainAndOnlyIfNoRestartHasEndedIt() {
        List<Object> calls = new ArrayList<>();
        try (var drain = new RestartDrain(1, health::build, calls::add, calls::add)) {
            drain.begin();
        }
        assertThat(calls).as("after a restart").containsExactly(NodeDuty.NODE_DUTY_FOLLOW);

        calls.clear();
        health.addNotices(about(1, "BROKER_DRAINED"));
        new RestartDrain(1, health::build, calls::add, calls::add).close();
        assertThat(calls).as("drained by an operator").isEmpty();

        try (var drain = new RestartDrain(1, health::build, calls::add, calls::add)) {
            drain.begin();
        }
        assertThat(calls).containsExactly(NodeDuty.NODE_DUTY_FOLLOW, NodeDuty.NODE_DUTY_ALL);
    }

    @Test
    void shouldNotStopADecommissionedNodeThatOnlyASlowReplicaCouldReplace() {
        var restart =
                new RestartHealth(health.addNotices(about(2, "BROKER_LEAVING")).build());

        assertThat(restart.dependentOnLeavingNode(2, () -> partition(2, 1, 2))).isPresent();
        assertThat(restart.dependentOnLeavingNode(2, () -> partition(2, 1, 2, 3)))
                .isEmpty();
        assertThat(restart.dependentOnLeavingNode(1, () -> partition(2, 1, 2))).isEmpty();
    }
}
