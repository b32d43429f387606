// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.node.metrics.NodeMetrics;
import io.varve.node.sample.TallyFeature;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.ReadRequest;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class FeatureTest {
    private TallyFeature tally;
    private NodeMetrics metrics;

    @Test
    void shouldGiveAFurtherFeatureItsTopicItsHealthCheckAndItsMetric(@TempDir Path directory) throws Exception {
        try (TestNode node = TestNode.startWith(directory, this::create)) {
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .until(() -> tally.mark().join());

            var stored = ReadRequest.newBuilder().setTopic(TallyFeature.TOPIC.name());
            assertThat(node.records().read(stored.build()).getRecordsList()).hasSize(1);
            assertThat(metrics.scrape()).contains("tally_marks 1.0");
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(node.cluster()
                                    .describeCluster(DescribeClusterRequest.getDefaultInstance())
                                    .getProblemsList())
                            .extracting(ClusterProblem::getReason)
                            .contains("TALLY_NOT_EMPTY"));
        }
    }

    private Feature create(FeatureContext node) {
        metrics = node.metrics();
        tally = new TallyFeature(node);
        return tally;
    }
}
