// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.proto.v1.ConfigServiceGrpc.getAlterClusterConfigsMethod;
import static io.varve.proto.v1.ConfigServiceGrpc.getAlterTopicConfigsMethod;
import static io.varve.proto.v1.ConfigServiceGrpc.getDescribeClusterConfigsMethod;
import static io.varve.proto.v1.ConfigServiceGrpc.getDescribeNodeConfigsMethod;
import static io.varve.proto.v1.ConfigServiceGrpc.getDescribeTopicConfigsMethod;
import static io.varve.proto.v1.ConfigServiceGrpc.getListConfigKeysMethod;

import io.varve.client.AdminConfigs;
import io.varve.client.ConfigKey;
import io.varve.client.ConfigValue;
import io.varve.client.TopicConfigChange;
import io.varve.client.TopicConfigResult;
import io.varve.client.TopicConfigs;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** {@link AdminConfigs} over the config service. <i>Thread-safe.</i> */
record GrpcConfigs(AdminMessages messages) implements AdminConfigs {

    @Override
    public CompletableFuture<TopicConfigs> describeTopicConfigs(String topic) {
        return messages.toUser(
                describeTopicConfigs(List.of(topic)), topics -> Answers.single(topics, TopicConfigs::error));
    }

    @Override
    public CompletableFuture<List<TopicConfigs>> describeTopicConfigs(Collection<String> topics) {
        return messages.call(
                getDescribeTopicConfigsMethod(),
                Requests.describeTopicConfigs(topics),
                answer -> ConfigAnswers.topics(answer, topics.size()));
    }

    @Override
    public CompletableFuture<TopicConfigResult> alterTopicConfigs(TopicConfigChange change) {
        return messages.toUser(
                alterTopicConfigs(List.of(change)), results -> Answers.single(results, TopicConfigResult::error));
    }

    @Override
    public CompletableFuture<List<TopicConfigResult>> alterTopicConfigs(List<TopicConfigChange> changes) {
        return alter(changes, false);
    }

    @Override
    public CompletableFuture<List<TopicConfigResult>> validateTopicConfigs(List<TopicConfigChange> changes) {
        return alter(changes, true);
    }

    private CompletableFuture<List<TopicConfigResult>> alter(List<TopicConfigChange> changes, boolean validateOnly) {
        AlterTopicConfigsRequest.Builder request =
                AlterTopicConfigsRequest.newBuilder().setValidateOnly(validateOnly);
        changes.forEach(change -> request.addChangesBuilder()
                .setTopic(change.topic())
                .putAllSet(change.set())
                .addAllUnset(change.unset()));
        return messages.call(
                getAlterTopicConfigsMethod(), request.build(), answer -> ConfigAnswers.changes(answer, changes.size()));
    }

    @Override
    public CompletableFuture<Map<String, ConfigValue>> describeClusterConfigs() {
        return messages.query(
                getDescribeClusterConfigsMethod(), answer -> ConfigAnswers.values(answer.getConfigsList()));
    }

    @Override
    public CompletableFuture<Void> alterClusterConfigs(Map<String, String> set, Collection<String> unset) {
        return alterCluster(0, set, unset);
    }

    @Override
    public CompletableFuture<Void> alterNodeConfigs(int nodeId, Map<String, String> set, Collection<String> unset) {
        if (nodeId < 1) { // The request would take 0 for the whole cluster.
            throw new IllegalArgumentException("node ids begin at 1, but the id is " + nodeId);
        }
        return alterCluster(nodeId, set, unset);
    }

    private CompletableFuture<Void> alterCluster(int nodeId, Map<String, String> set, Collection<String> unset) {
        var request = AlterClusterConfigsRequest.newBuilder()
                .setNodeId(nodeId)
                .putAllSet(set)
                .addAllUnset(unset);
        return messages.call(getAlterClusterConfigsMethod(), request.build(), answer -> null);
    }

    @Override
    public CompletableFuture<Map<String, ConfigValue>> describeNodeConfigs(int nodeId) {
        return messages.call(
                getDescribeNodeConfigsMethod(),
                Requests.describeNodeConfigs(nodeId),
                answer -> ConfigAnswers.values(answer.getConfigsList()));
    }

    @Override
    public CompletableFuture<List<ConfigKey>> listTopicConfigKeys() {
        return messages.query(getListConfigKeysMethod(), answer -> ConfigAnswers.keys(answer.getTopicKeysList()));
    }

    @Override
    public CompletableFuture<List<ConfigKey>> listNodeConfigKeys() {
        return messages.query(getListConfigKeysMethod(), answer -> ConfigAnswers.keys(answer.getNodeKeysList()));
    }
}
