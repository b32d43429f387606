// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.inspection.NodeSurvey;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.PartitionCounts;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class InternalTopicCountsTest {
    private static final List<Integer> BOTH = List.of(1, 2);

    /** The second topic is a user's, although its name looks internal. */
    private final MetadataImage image = new TestImage()
            .nodes(1, 2, 3)
            .topic("orders")
            .partition("orders", 1, BOTH, BOTH)
            .partition("orders", 3, List.of(3, 2), List.of(3, 2))
            .topic("__debezium-heartbeat")
            .partition("__debezium-heartbeat", 1, BOTH, BOTH)
            .topic("__consumer_offsets")
            .partition("__consumer_offsets", 1, BOTH, BOTH)
            .partition("__consumer_offsets", 1, BOTH, List.of(1))
            .get();

    private final ClusterSnapshot cluster = new ClusterSnapshot(
            image,
            Set.of(1),
            DescribeQuorumResponse.newBuilder().setLeader(1).build(),
            new NodeSurvey(1, Map.of(), Map.of()),
            true,
            System.currentTimeMillis());
    private final FencedNodeTracker fenced = new FencedNodeTracker(() -> image, () -> 0);
    private final DescribeClusterResponse health = new HealthCheck(cluster, fenced).describe("id");

    @Test
    void shouldCountInternalTopicsApartAndStillReportTheirProblems() {
        assertThat(health.getPartitions())
                .isEqualTo(PartitionCounts.newBuilder()
                        .setTopics(2)
                        .setInternalTopics(1)
                        .setTotal(5)
                        .setInternalPartitions(2)
                        .setUnderReplicated(1)
                        .setUnderMinIsr(1)
                        .build());
    }

    @Test
    void shouldExplainTheClusterAndItsNodesWithTheSameCounts() {
        Explanations why = new Explanations(cluster, fenced);

        assertThat(why.ofCluster(health).getSummary()).contains("3 partitions (+ 2 internal), with");
        assertThat(why.ofNode(1, health).getSummary())
                .endsWith("it hosts 2 partitions (+ 2 internal), is in sync for 4 of these 4, and leads 4");
        assertThat(why.ofNode(3, health).getSummary()).doesNotContain("internal");
    }
}
