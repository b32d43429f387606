// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.admin.PartitionDescriptions;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.inspection.NodeSurvey;
import io.varve.broker.inspection.QuorumDescriptions;
import io.varve.metadata.LeaderInfo;
import io.varve.metadata.QuorumState;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.internal.v1.ReplicaHole;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HoleProblemsTest {

    private static final int PARTITIONS = 8;

    private final TestImage image = new TestImage().nodes(1, 2).topic("orders");
    private final FencedNodeTracker fenced = new FencedNodeTracker(image, () -> 0);
    private final InspectDiskResponse.Builder second = InspectDiskResponse.newBuilder();

    @BeforeEach
    void createPartitionsWithOneReplica() {
        for (int i = 0; i < PARTITIONS; i++) {
            image.partition("orders", 2, List.of(2), List.of(2));
        }
    }

    @Test
    void shouldNameAHoleInHealthAndInTheExplanationsOfItsNodeAndItsPartition() { // H6

        hole(1, 600, 650);

        assertThat(health().getHealthy()).isFalse();
        assertThat(health().getProblemsList()).singleElement().satisfies(problem -> {
            assertThat(problem.getReason()).isEqualTo("REPLICA_HOLE");
            assertThat(problem.getMessage()).startsWith("node 2 cannot read offsets 600 to 649 of orders:1 (bad CRC)");
        });
        assertThat(explanations().ofNode(2, health()).getProblemsList()).isEqualTo(health().getProblemsList());
        assertThat(whyTopic(OptionalInt.empty())).isEqualTo(health().getProblemsList());
        assertThat(whyTopic(OptionalInt.of(1))).isEqualTo(health().getProblemsList());
        assertThat(whyTopic(OptionalInt.of(0))).isEmpty();
        assertThat(explanations().ofNode(1, health()).getProblemsList()).isEmpty();
    }

    @Test
    void shouldNameTheRangeWithoutACopyAndTheUnreachableDonorsBeforeTheCommandThatAbandonsIt() { // H13
        hole(0, 10, 20);
        hole(0, 600, 650).setLostEndOffset(610).addUnreachableNodes(3);

        assertThat(health().getProblemsList()).singleElement().satisfies(problem -> {
            assertThat(problem.getReason()).isEqualTo("NO_INTACT_COPY");
            assertThat(problem.getMessage()).contains("one of 2 holes", "copy of offsets 600 to 609", "node 3");
            assertThat(problem.getNextStep())
                    .containsSubsequence("bring node 3 back", "`varve partition accept-loss orders:0`");
        });
    }

    @Test
    void shouldListTheWorstReplicasOfANodeAndCountTheOthers() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            hole(partition, 5, 6).setLostEndOffset(partition == PARTITIONS - 1 ? 6 : 0);
        }

        List<ClusterProblem> problems = health().getProblemsList();

        assertThat(problems).hasSize(6);
        assertThat(problems.get(0).getMessage()).contains("offset 5 of orders:7");
        assertThat(problems.get(5).getAffectedPartitions()).isEqualTo(3);
    }

    @Test
    void shouldNotCallAPartitionSoundWhoseNodeHasMoreHolesThanItReports() {
        for (int i = 0; i < HoleProblems.MAX_REPORTED; i++) {
            hole(0, 2L * i, 2L * i + 1);
        }

        assertThat(whyTopic(OptionalInt.of(1)))
                .extracting(ClusterProblem::getMessage)
                .containsExactly("node 2 has at least 1000 holes, so not all are listed");
    }

    private ReplicaHole.Builder hole(int partition, long baseOffset, long endOffset) {
        return second.addHolesBuilder()
                .setTopicId(Uuids.toBytes(TestImage.topicId("orders")))
                .setPartition(partition)
                .setBaseOffset(baseOffset)
                .setEndOffset(endOffset)
                .setDetail("bad CRC");
    }

    private ClusterSnapshot cluster() {
        var quorum = new QuorumState(
                new LeaderInfo(1, 4, true), 10, 0, List.of(new QuorumState.Voter(1, "host-1:7173", 10, 0, 0)));
        var reports = Map.of(1, InspectDiskResponse.getDefaultInstance(), 2, second.build());
        return new ClusterSnapshot(
                image.get(),
                Set.of(1),
                QuorumDescriptions.describe(quorum, image.get()),
                new NodeSurvey(1, reports, Map.of()),
                true,
                System.currentTimeMillis());
    }

    private DescribeClusterResponse health() {
        return new HealthCheck(cluster(), fenced).describe("cluster");
    }

    private Explanations explanations() {
        return new Explanations(cluster(), fenced);
    }

    /** No leader is asked, because all replicas are in sync. */
    private List<ClusterProblem> whyTopic(OptionalInt partition) {
        return explanations()
                .ofTopic("orders", partition, new PartitionDescriptions(null))
                .join()
                .getProblemsList();
    }
}
