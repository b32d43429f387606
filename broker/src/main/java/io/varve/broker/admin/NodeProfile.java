// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import java.util.Map;
import java.util.UUID;

/**
 * The identity of a node, and the settings that admin operations depend on. <i>Immutable.</i>
 *
 * @param maxBatchBytes the largest batch that the node accepts from clients
 * @param baseBatchBytes the same for MQTT and internal topics
 * @param topicDefaults the configs of topics that are created without them
 * @param configuredVoters the number of voters in the node's settings, which is the least number of nodes that the cluster is meant to have
 */
public record NodeProfile(
        UUID clusterId,
        int id,
        String version,
        int maxBatchBytes,
        int baseBatchBytes,
        Map<String, String> topicDefaults,
        boolean autoCreateTopics,
        int configuredVoters) {}
