// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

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
    CompletableFuture<TopicConfigs> describeTopicConfigs(String topic);

    /** Returns the effective configs of several topics, in the same order. Each result reports its own failure. */
    CompletableFuture<List<TopicConfigs>> describeTopicConfigs(Collection<String> topics);

    /**
     * Changes the configs of a topic. The future completes when the change is committed, and fails if the change is
     * rejected.
     */
    CompletableFuture<TopicConfigResult> alterTopicConfigs(TopicConfigChange change);

    /**
     * Changes the configs of several topics. The future completes when the changes are committed, with one result per
     * change, in the same order. Each result reports its own failure.
     */
    CompletableFuture<List<TopicConfigResult>> alterTopicConfigs(List<TopicConfigChange> changes);

    /** Runs the checks of {@link #alterTopicConfigs(List)} without changing anything. */
    CompletableFuture<List<TopicConfigResult>> validateTopicConfigs(List<TopicConfigChange> changes);

    /** Returns the cluster configs, keyed and ordered by name. {@link #describeNodeConfigs} shows what applies on a node. */
    CompletableFuture<Map<String, ConfigValue>> describeClusterConfigs();

    /** Sets and removes cluster configs atomically. The future completes when the change is committed. */
    CompletableFuture<Void> alterClusterConfigs(Map<String, String> set, Collection<String> unset);

    /** As {@link #alterClusterConfigs}, for one node's overrides of the log level and the throttles. */
    CompletableFuture<Void> alterNodeConfigs(int nodeId, Map<String, String> set, Collection<String> unset);

    /** Returns the effective settings of a node, keyed and ordered by name. */
    CompletableFuture<Map<String, ConfigValue>> describeNodeConfigs(int nodeId);

    /** Lists the definitions of all topic configs, ordered by name. */
    CompletableFuture<List<ConfigKey>> listTopicConfigKeys();

    /** Lists the definitions of all node settings, in the order in which they are documented. */
    CompletableFuture<List<ConfigKey>> listNodeConfigKeys();
}
