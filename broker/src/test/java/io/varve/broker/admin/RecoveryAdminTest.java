// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.internal.v1.DescribeReplicaResponse;
import io.varve.proto.internal.v1.ReplicaContent;
import io.varve.proto.v1.AcknowledgeDataLossRequest;
import io.varve.proto.v1.DataLossNotice;
import io.varve.proto.v1.DataLossSelector;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListDataLossRequest;
import io.varve.proto.v1.OfflinePartition;
import io.varve.proto.v1.PartitionRecovery;
import io.varve.proto.v1.PlanRecoveryRequest;
import io.varve.proto.v1.RecoverPartitionsRequest;
import io.varve.proto.v1.RecoveryPlan;
import io.varve.proto.v1.RecoveryReplica;
import io.varve.proto.v1.RecoveryReplicaState;
import io.varve.proto.v1.RecoveryResult;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 3 was the only replica in sync of orders:0 and orders:1, and is fenced. Node 1 leads orders:2. */
class RecoveryAdminTest {
    private static final List<Integer> ALL = List.of(1, 2, 3);
    private static final ErrorReason UNAVAILABLE = ErrorReason.ERROR_REASON_ELIGIBLE_LEADERS_NOT_AVAILABLE;

    private final TestImage image = new TestImage()
            .nodes(1, 2, 3)
            .topic("orders")
            .partition("orders", 3, ALL, List.of(3))
            .partition("orders", 3, ALL, List.of(3))
            .partition("orders", 1, ALL, List.of(1, 2));

    @AutoClose
    private final TestBroker node = new TestBroker(image, false, 1);

    private final RecoveryAdmin admin = node.broker.admin().recovery();

    @BeforeEach
    void loseTheLeader() {
        image.apply(MetadataCommand.unfenced(new FenceBrokers(List.of(new BrokerRef(3, 103)), "silent")));
        has(1, 100, 90);
        has(2, 150, 140);
    }

    @Test
    void shouldShowEachReplicaAndRecommendTheLongestLog() {
        RecoveryPlan plan = plan(0);

        assertThat(plan.getRecommendedNodeId()).isEqualTo(2);
        assertThat(plan.getReplicasList())
                .extracting(
                        RecoveryReplica::getState,
                        RecoveryReplica::getComplete,
                        RecoveryReplica::getLogEndOffset,
                        RecoveryReplica::getKnownLostRecords)
                .containsExactly(
                        tuple(RecoveryReplicaState.RECOVERY_REPLICA_STATE_AVAILABLE, false, 100L, 40L),
                        tuple(RecoveryReplicaState.RECOVERY_REPLICA_STATE_AVAILABLE, false, 150L, 0L),
                        tuple(RecoveryReplicaState.RECOVERY_REPLICA_STATE_DOWN, true, 0L, 0L));
        assertThat(node.commands).isEmpty();
        assertThat(plan(2).getError().getReason()).isEqualTo(ErrorReason.ERROR_REASON_ELECTION_NOT_NEEDED);
        assertThat(plan(9).getError().getReason()).isEqualTo(ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void shouldElectTheNamedReplicaAndKeepANoticeUntilItIsAcknowledged() {
        assertThat(recover(from(0, 1)).getLeader().getKnownLostRecords()).isEqualTo(40);
        assertThat(recover(from(1, 0)).getLeader().getNodeId()).isEqualTo(2);

        assertThat(partition(0).leader()).isEqualTo(1);
        assertThat(notices())
                .extracting(
                        DataLossNotice::getPartition,
                        DataLossNotice::getLeader,
                        DataLossNotice::getLogEndOffset,
                        DataLossNotice::getKnownLostRecords)
                .containsExactly(tuple(0, 1, 100L, 40L), tuple(1, 2, 150L, 0L));
        assertThat(acknowledge(DataLossSelector.newBuilder().setTopic("orders").setPartition(0)))
                .isEqualTo(1);
        assertThat(notices()).extracting(DataLossNotice::getPartition).containsExactly(1);
        assertThat(acknowledge(DataLossSelector.newBuilder().setTopic("orders")))
                .isEqualTo(1);
        assertThat(notices()).isEmpty();
        assertThatThrownBy(() -> acknowledge(DataLossSelector.newBuilder().setTopic("order")))
                .hasMessageContaining("no topic order");
    }

    @Test
    void shouldRefuseAReplicaThatCannotLeadOrHasChanged() {
        node.peers.script(
                2,
                request -> DescribeReplicaResponse.newBuilder()
                        .setUnusable("bad checksum")
                        .build());

        assertThat(recover(from(0, 2)).getError().getMessage()).endsWith("its replica on node 2 is damaged");
        assertThat(recover(from(0, 3)).getError().getMessage()).endsWith("node 3 is down");
        assertThat(recover(from(0, 4)).getError().getMessage()).contains("node 4 has no replica");
        assertThat(List.of(from(0, 1).setLogEndOffset(99), from(0, 1).setPartitionEpoch(1)))
                .extracting(stale -> recover(stale).getError().getReason())
                .containsOnly(ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION);
        assertThat(recover(from(2, 2)).getError().getReason()).isEqualTo(ErrorReason.ERROR_REASON_ELECTION_NOT_NEEDED);
        assertThat(node.commands).isEmpty();
    }

    @Test
    void shouldChooseNoReplicaByItselfWhileALiveOneIsSilent() {
        node.peers.script(2, request -> DescribeReplicaResponse.getDefaultInstance());

        assertThat(plan(0).getRecommendedNodeId()).isZero();
        assertThat(recover(from(0, 0)).getError().getReason()).isEqualTo(UNAVAILABLE);
        assertThat(recover(from(0, 1)).hasError()).isFalse();
    }

    @Test
    void shouldChooseNoReplicaByItselfWhileALiveOneIsDamaged() {
        has(1, 0, 0);
        var unusable =
                DescribeReplicaResponse.newBuilder().setUnusable("bad checksum").build();
        node.peers.script(2, request -> unusable);

        assertThat(plan(0).getRecommendedNodeId()).isZero();
        assertThat(recover(from(0, 0)).getError().getMessage()).contains("node 2 is damaged", "name the node");
        assertThat(recover(from(1, 1)).hasError()).isFalse();

        has(2, 2951, 2951);
        assertThat(plan(0).getRecommendedNodeId()).isEqualTo(2);
    }

    @Test
    void shouldRecoverAndAcknowledgeMorePartitionsThanFitIntoOneCommand() {
        image.topic("wide");
        for (int i = 0; i < 1100; i++) {
            image.partition("wide", 0, ALL, List.of());
        }

        List<RecoveryResult> results =
                admin.uncleanElections(Caller.cluster()).submit(List.of()).join();

        assertThat(results).hasSize(1102).allMatch(result -> result.getLeader().getNodeId() == 2);
        var all = AcknowledgeDataLossRequest.newBuilder().setAll(true).build();
        assertThat(admin.acknowledgeDataLoss(Caller.cluster(), all).join().getTotal())
                .isEqualTo(1102);
        assertThat(notices()).isEmpty();
        assertThat(node.commands).hasSize(4);
    }

    private void has(int id, long end, long highWatermark) {
        var log = ReplicaContent.newBuilder()
                .setLastEpoch(3)
                .setLogEndOffset(end)
                .setHighWatermarkCheckpoint(highWatermark);
        var response = DescribeReplicaResponse.newBuilder().setContent(log).build();
        node.peers.script(id, request -> response);
    }

    private PartitionImage partition(int number) {
        return image.get().partition(TestImage.topicId("orders"), number).orElseThrow();
    }

    private RecoveryPlan plan(int partition) {
        var request = PlanRecoveryRequest.newBuilder()
                .addPartitions(OfflinePartition.newBuilder().setTopic("orders").setPartition(partition));
        return admin.planRecovery(Caller.cluster(), request.build()).join().getPlans(0);
    }

    private static PartitionRecovery.Builder from(int partition, int node) {
        return PartitionRecovery.newBuilder()
                .setTopic("orders")
                .setPartition(partition)
                .setNodeId(node);
    }

    private RecoveryResult recover(PartitionRecovery.Builder one) {
        var request = RecoverPartitionsRequest.newBuilder().addPartitions(one).build();
        return admin.recoverPartitions(Caller.cluster(), request).join().getResults(0);
    }

    private List<DataLossNotice> notices() {
        return admin.listDataLoss(Caller.cluster(), ListDataLossRequest.getDefaultInstance())
                .getNoticesList();
    }

    private int acknowledge(DataLossSelector.Builder selector) {
        var request =
                AcknowledgeDataLossRequest.newBuilder().addSelectors(selector).build();
        return admin.acknowledgeDataLoss(Caller.cluster(), request).join().getTotal();
    }
}
