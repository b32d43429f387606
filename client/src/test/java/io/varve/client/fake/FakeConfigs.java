// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import static io.varve.client.fake.Replies.reply;
import static io.varve.client.fake.Replies.unknownTopic;

import io.grpc.stub.StreamObserver;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsResponse;
import io.varve.proto.v1.ConfigServiceGrpc;
import io.varve.proto.v1.ConfigSource;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.DescribeNodeConfigsRequest;
import io.varve.proto.v1.DescribeNodeConfigsResponse;
import io.varve.proto.v1.DescribeTopicConfigsRequest;
import io.varve.proto.v1.DescribeTopicConfigsResponse;
import io.varve.proto.v1.ListConfigKeysRequest;
import io.varve.proto.v1.ListConfigKeysResponse;
import io.varve.proto.v1.TopicConfigChange;
import io.varve.proto.v1.TopicConfigResult;
import io.varve.proto.v1.TopicConfigs;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The fake node's config service. Topics have one config, {@code retention.ms}, and nodes one setting. */
final class FakeConfigs extends ConfigServiceGrpc.ConfigServiceImplBase {
    private static final String RETENTION = "retention.ms";
    private static final String DEFAULT = "604800000";

    private final FakeNode node;
    private final Map<String, String> retention = new HashMap<>();

    FakeConfigs(FakeNode node) {
        this.node = node;
    }

    @Override
    public void describeTopicConfigs(
            DescribeTopicConfigsRequest request, StreamObserver<DescribeTopicConfigsResponse> answer) {
        DescribeTopicConfigsResponse.Builder response = DescribeTopicConfigsResponse.newBuilder();
        synchronized (node.cluster) {
            for (String topic : request.getTopicsList()) {
                TopicConfigs.Builder configs = response.addTopicsBuilder().setTopic(topic);
                if (node.topic(topic) == null) {
                    configs.setError(unknownTopic(topic));
                } else {
                    configs.addConfigs(value(retention.get(topic)));
                }
            }
        }
        reply(answer, response.build());
    }

    @Override
    public void alterTopicConfigs(AlterTopicConfigsRequest request, StreamObserver<AlterTopicConfigsResponse> answer) {
        AlterTopicConfigsResponse.Builder response = AlterTopicConfigsResponse.newBuilder();
        synchronized (node.cluster) {
            for (TopicConfigChange change : request.getChangesList()) {
                TopicConfigResult.Builder result = response.addResultsBuilder().setTopic(change.getTopic());
                if (node.topic(change.getTopic()) == null) {
                    result.setError(unknownTopic(change.getTopic()));
                    continue;
                }
                ConfigValue before = value(retention.get(change.getTopic()));
                ConfigValue after = value(change.getSetMap().get(RETENTION));
                result.addConfigsBuilder()
                        .setName(RETENTION)
                        .setBefore(before.getValue())
                        .setAfter(after.getValue())
                        .setSource(after.getSource());
                if (!request.getValidateOnly()) {
                    retention.put(change.getTopic(), after.getValue());
                }
            }
        }
        reply(answer, response.build());
    }

    @Override
    public void describeNodeConfigs(
            DescribeNodeConfigsRequest request, StreamObserver<DescribeNodeConfigsResponse> answer) {
        reply(
                answer,
                DescribeNodeConfigsResponse.newBuilder()
                        .setNodeId(request.getNodeId())
                        .addConfigs(ConfigValue.newBuilder()
                                .setName("node.id")
                                .setValue(Integer.toString(request.getNodeId()))
                                .setSource(ConfigSource.CONFIG_SOURCE_NODE_FILE)
                                .setOrigin("node.yaml:1")
                                .setFixed(true))
                        .build());
    }

    @Override
    public void listConfigKeys(ListConfigKeysRequest request, StreamObserver<ListConfigKeysResponse> answer) {
        ListConfigKeysResponse.Builder response = ListConfigKeysResponse.newBuilder();
        response.addTopicKeysBuilder()
                .setName(RETENTION)
                .setDefaultValue(DEFAULT)
                .setUnit("ms");
        response.addNodeKeysBuilder().setName("node.id");
        reply(answer, response.build());
    }

    private static ConfigValue value(@Nullable String set) {
        return ConfigValue.newBuilder()
                .setName(RETENTION)
                .setValue(set == null ? DEFAULT : set)
                .setDefaultValue(DEFAULT)
                .setSource(set == null ? ConfigSource.CONFIG_SOURCE_DEFAULT : ConfigSource.CONFIG_SOURCE_TOPIC)
                .setUnit("ms")
                .build();
    }
}
