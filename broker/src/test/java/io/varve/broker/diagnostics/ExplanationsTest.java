// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.admin.PartitionDescriptions;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.inspection.NodeSurvey;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.ReplicaSession;
import io.varve.proto.v1.ReplicaState;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ExplanationsTest {

    private static final List<Integer> ALL = List.of(1, 2, 3);
    private final MetadataImage image = new TestImage()
            .nodes(1, 2, 3, 4)
            .node(5, true)
            .topic("orders")
            .partition("orders", 1, ALL, ALL)
            .moving("orders", 1, ALL, List.of(1, 2, 4), ALL)
            .moving("orders", 1, ALL, List.of(1, 2, 5), ALL)
            .partition("orders", 1, List.of(1, 2, 5), List.of(1, 2))
            .partition("orders", 0, List.of(5, 3), List.of())
            .get();
    private final ClusterSnapshot cluster = new ClusterSnapshot(
            image,
            Set.of(1),
            DescribeQuorumResponse.newBuilder().setLeader(1).build(),
            new NodeSurvey(1, Map.of(), Map.of()),
            true,
            System.currentTimeMillis());

    @Test
    void shouldNotCallAPartitionUnderReplicatedForWhatAMoveAdds() {
        DescribeClusterResponse health =
                new HealthCheck(cluster, new FencedNodeTracker(() -> image, () -> 0)).describe("id");

        assertThat(health.getPartitions().getUnderReplicated()).isEqualTo(2);
        assertThat(health.getNoticesList())
                .filteredOn(notice -> notice.getReason().equals("REASSIGNMENT"))
                .singleElement()
                .satisfies(notice -> assertThat(notice.getAffectedPartitions()).isEqualTo(2));
    }

    @Test
    void shouldSayOfEachPartitionInTroubleWhoIsMissingAndWhatToDo() {
        ExplainResponse answer = explain(OptionalInt.empty());

        assertThat(answer.getSummary()).isEqualTo("orders has 5 partitions, 2 of them with problems");
        assertThat(answer.getProblems(0).getMessage())
                .contains("orders:3", "2 replicas in sync", "node 5 is unavailable");
        assertThat(answer.getProblems(0).getNextStep()).contains("varve why 5");
        assertThat(answer.getProblems(1).getReason()).isEqualTo("LEADER_NOT_AVAILABLE");
        assertThat(answer.getProblems(1).getMessage()).contains("no replica is known to have every committed record");
        assertThat(answer.getNoticesList()).hasSize(2);
        assertThat(explain(OptionalInt.of(0)).getProblemsList()).isEmpty();
        assertThat(explain(OptionalInt.of(0)).getSummary()).contains("led by node 1");
        assertThatThrownBy(() -> explain(OptionalInt.of(9))).hasMessageContaining("0 to 4, not 9");
    }

    private ExplainResponse explain(OptionalInt partition) {
        var descriptions = new PartitionDescriptions(
                (topic, any) -> CompletableFuture.completedFuture(InspectPartitionResponse.getDefaultInstance()));
        return new Explanations(cluster, new FencedNodeTracker(() -> image, () -> 0))
                .ofTopic("orders", partition, descriptions)
                .join();
    }

    @Test
    void shouldSayWhyAReplicaWithEveryRecordIsOutOfTheIsrAndForHowLong() {
        assertThat(aboutNode3(List.of(1, 2), ReplicaState.newBuilder()).getMessage())
                .contains("node 3 has every record", "has left repeatedly", "must first keep up for 30 to 240 s");
        assertThat(aboutNode3(List.of(1), ReplicaState.newBuilder()).getMessage())
                .contains("node 3 has every record, but the controller has not added it yet");
        assertThat(aboutNode3(
                                List.of(1, 2),
                                ReplicaState.newBuilder().setLogEndOffset(9).setFlushedEndOffset(5))
                        .getMessage())
                .endsWith("node 3 has every record, but has not flushed the last 4");
    }

    @Test
    void shouldSayForHowLongALiveReplicaHasBeenBehind() {
        assertThat(aboutNode3(
                                List.of(1, 2),
                                ReplicaState.newBuilder().setLagRecords(7).setLagMs(42_000))
                        .getSinceMs())
                .isEqualTo(42_000);
    }

    private static ClusterProblem aboutNode3(List<Integer> isr, ReplicaState.Builder state) {
        MetadataImage now = new TestImage()
                .nodes(1, 2, 3)
                .topic("orders")
                .partition("orders", 1, ALL, isr)
                .get();
        var snapshot = new ClusterSnapshot(
                now,
                Set.of(1),
                DescribeQuorumResponse.newBuilder().setLeader(1).build(),
                new NodeSurvey(1, Map.of(), Map.of()),
                true,
                System.currentTimeMillis());
        var seen = InspectPartitionResponse.newBuilder()
                .addReplicas(state.setNodeId(3).setSession(ReplicaSession.REPLICA_SESSION_STREAM))
                .build();
        return new Explanations(snapshot, new FencedNodeTracker(() -> now, () -> 0))
                .ofTopic(
                        "orders",
                        OptionalInt.empty(),
                        new PartitionDescriptions((topic, any) -> CompletableFuture.completedFuture(seen)))
                .join()
                .getProblems(0);
    }
}
