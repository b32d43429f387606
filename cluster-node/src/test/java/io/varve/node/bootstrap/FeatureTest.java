// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ClientCalls;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.node.feature.groups.GroupsFeature;
import io.varve.node.feature.mqtt.MqttFeature;
import io.varve.node.feature.queues.QueuesFeature;
import io.varve.node.feature.transactions.TransactionsFeature;
import io.varve.node.sample.TallyFeature;
import io.varve.node.sample.TallyService;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.ListConfigKeysRequest;
import io.varve.proto.v1.ReadRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
class FeatureTest {
    private TallyFeature tally;
    private FeatureContext context;

    @Test
    void shouldGiveAFurtherFeatureItsTopicItsHealthCheckAndItsMetric(@TempDir Path directory) throws Exception {
        try (TestNode node = TestNode.startWith(directory, this::create)) {
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .until(() -> tally.mark().join());

            var stored = ReadRequest.newBuilder().setTopic(TallyFeature.TOPIC.name());
            assertThat(node.records().read(stored.build()).getRecordsList()).hasSize(1);
            await().untilAsserted(() -> assertThat(context.metrics().scrape())
                    .contains(
                            "tally_marks 1.0",
                            "varve_coordinator_shards{feature=\"tally\",state=\"active\"} 1.0",
                            "varve_coordinator_shards{feature=\"tally\",state=\"loading\"} 0.0",
                            "varve_coordinator_load_seconds_count{feature=\"tally\"} 1")
                    .containsPattern("varve_coordinator_queue_seconds_count.feature=.tally.. [1-9]"));
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(node.cluster()
                                    .describeCluster(DescribeClusterRequest.getDefaultInstance())
                                    .getProblemsList())
                            .extracting(ClusterProblem::getMessage)
                            .anyMatch(message -> message.contains("the tally has 1 marks")));
        }
    }

    @Test
    void shouldLetAFurtherFeatureAddAPublicRpcASettingAndANotice(@TempDir Path directory) throws Exception {
        try (TestNode node = TestNode.startWith(directory, this::create, "tally.goal: 3")) {
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .until(() -> tally.mark().join());

            var count = ClientCalls.blockingUnaryCall(
                    node.channel(), TallyService.COUNT, CallOptions.DEFAULT, TallyService.REQUEST);
            var service = HealthCheckRequest.newBuilder().setService(TallyService.DESCRIPTOR.getName());
            var health = HealthGrpc.newBlockingStub(node.channel()).check(service.build());
            var keys = node.configs().listConfigKeys(ListConfigKeysRequest.getDefaultInstance());
            var cluster = node.cluster().describeCluster(DescribeClusterRequest.getDefaultInstance());

            assertThat(count.getValue()).isEqualTo(1);
            assertThat(health.getStatus()).isEqualTo(ServingStatus.SERVING);
            assertThat(keys.toString()).containsSubsequence("mirror.allow.bootstrap", "tally.goal", "io.threads");
            assertThat(cluster.getNoticesList())
                    .extracting(ClusterProblem::getMessage)
                    .contains("the tally needs 2 more marks");
        }
    }

    @Test
    void shouldKeepTheReleasedReasonsOfTheNoticesAboutInternalTopics() {
        var groups = new GroupsFeature(context);
        assertThat(List.of(
                        groups,
                        new TransactionsFeature(context, groups),
                        new QueuesFeature(context),
                        new MqttFeature(context)))
                .extracting(feature ->
                        feature.purpose().topic() + " " + feature.purpose().reason())
                .containsExactly(
                        "__consumer_offsets OFFSETS_TOPIC_FEW_REPLICAS",
                        "__transactions TRANSACTIONS_TOPIC_FEW_REPLICAS",
                        "__queue_state QUEUE_STATE_TOPIC_FEW_REPLICAS",
                        "__mqtt_state MQTT_STATE_TOPIC_FEW_REPLICAS");
    }

    private Feature create(FeatureContext node) {
        context = node;
        tally = new TallyFeature(node);
        return tally;
    }
}
