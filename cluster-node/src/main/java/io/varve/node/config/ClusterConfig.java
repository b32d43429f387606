// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.util.Map;

/**
 * The settings for the cluster's identity, its membership and new topics. <i>Immutable.</i>
 *
 * @param clusterId the cluster that the directories must belong to, in base64; empty for any
 * @param topicDefaults the default configs of new topics
 * @param autoCreateTopics whether a Metadata request of a Kafka client creates the missing topics that it names
 */
public record ClusterConfig(
        String clusterId, MembershipConfig membership, Map<String, String> topicDefaults, boolean autoCreateTopics) {

    public ClusterConfig {
        topicDefaults = Map.copyOf(topicDefaults);
    }
}
