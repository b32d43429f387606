// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsResponse;
import io.varve.proto.v1.DescribeNodeConfigsResponse;
import io.varve.proto.v1.DescribeTopicConfigsResponse;
import io.varve.proto.v1.ListConfigKeysResponse;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Administrative operations for topic configs, cluster configs and node settings. Obtain an instance from
 * {@link Admin#configs}. Configs can be read and changed. A cluster config overrides the node setting of the same name;
 * change the other settings in the node's configuration file.
 * {@link Admin} describes failures, retries and threads. <i>Thread-safe.</i>
 */
public interface AdminConfigs {
    /** Returns the effective configs of a topic. The future fails if the topic does not exist. */
    default CompletableFuture<TopicConfigs> describeTopicConfigs(String topic) {
        throw unsupported("describeTopicConfigs");
    }

    /** Returns the effective configs of several topics, in the same order. Each result reports its own failure. */
    default CompletableFuture<List<TopicConfigs>> describeTopicConfigs(Collection<String> topics) {
        throw unsupported("describeTopicConfigs");
    }

    /**
     * Changes the configs of a topic. The future completes when the change is committed, and fails if the change is
     * rejected.
     */
    default CompletableFuture<TopicConfigResult> alterTopicConfigs(TopicConfigChange change) {
        throw unsupported("alterTopicConfigs");
    }

    /**
     * Changes the configs of several topics. The future completes when the changes are committed, with one result per
     * change, in the same order. Each result reports its own failure.
     */
    default CompletableFuture<List<TopicConfigResult>> alterTopicConfigs(List<TopicConfigChange> changes) {
        throw unsupported("alterTopicConfigs");
    }

    /** Runs the checks of {@link #alterTopicConfigs(List)} without changing anything. */
    default CompletableFuture<List<TopicConfigResult>> validateTopicConfigs(List<TopicConfigChange> changes) {
        throw unsupported("validateTopicConfigs");
    }

    /** Returns the cluster configs, keyed and ordered by name. {@link #describeNodeConfigs} shows what applies on a node. */
    default CompletableFuture<Map<String, ConfigValue>> describeClusterConfigs() {
        throw unsupported("describeClusterConfigs");
    }

    /** Sets and removes cluster configs atomically. The future completes when the change is committed. */
    default CompletableFuture<Void> alterClusterConfigs(Map<String, String> set, Collection<String> unset) {
        throw unsupported("alterClusterConfigs");
    }

    /** As {@link #alterClusterConfigs}, for one node's overrides of the log level and the throttles. */
    default CompletableFuture<Void> alterNodeConfigs(int nodeId, Map<String, String> set, Collection<String> unset) {
        throw unsupported("alterNodeConfigs");
    }

    /** Returns the effective settings of a node, keyed and ordered by name. */
    default CompletableFuture<Map<String, ConfigValue>> describeNodeConfigs(int nodeId) {
        throw unsupported("describeNodeConfigs");
    }

    /** Lists the definitions of all topic configs, ordered by name. */
    default CompletableFuture<List<ConfigKey>> listTopicConfigKeys() {
        throw unsupported("listTopicConfigKeys");
    }

    /** Lists the definitions of all node settings, in the order in which they are documented. */
    default CompletableFuture<List<ConfigKey>> listNodeConfigKeys() {
        throw unsupported("listNodeConfigKeys");
    }

    /**
     * Returns the configs of several topics, in the same order. Each result reports its own failure.
     *
     * @deprecated Use {@link #describeTopicConfigs(Collection)}, which exposes no protobuf types.
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<DescribeTopicConfigsResponse> describeTopics(Collection<String> topics);

    /**
     * Changes topic configs. The future completes when the changes are committed, with one result per change, in the
     * same order. Each result reports its own failure.
     *
     * @deprecated Use {@link #alterTopicConfigs(List)} or {@link #validateTopicConfigs}, which expose no protobuf
     *     types.
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<AlterTopicConfigsResponse> alterTopics(AlterTopicConfigsRequest request);

    /**
     * Returns the settings that a node was started with.
     *
     * @deprecated Use {@link #describeNodeConfigs}, which exposes no protobuf types.
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<DescribeNodeConfigsResponse> describeNode(int nodeId);

    /**
     * Lists the definitions of all topic configs and node settings.
     *
     * @deprecated Use {@link #listTopicConfigKeys} or {@link #listNodeConfigKeys}, which expose no protobuf types.
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<ListConfigKeysResponse> keys();

    private static UnsupportedOperationException unsupported(String what) {
        return new UnsupportedOperationException(
                what + " is not supported by this implementation of AdminConfigs: use VarveClient.admin()");
    }
}
