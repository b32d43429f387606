// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.broker.mqtt.MqttSettings;
import io.varve.group.GroupSettings;
import io.varve.transaction.machine.TransactionSettings;
import java.util.Map;

/**
 * Which cluster, and what the node does for it as controller. <i>Immutable.</i>
 *
 * @param clusterId that the directories must belong to, in base64; empty for any
 * @param membership how it knows that nodes live
 * @param topicDefaults configs of topics that are created without them
 * @param autoCreateTopics whether a Metadata request of a Kafka client creates the missing topics that it names
 * @param groups what groups of consumers are allowed, and how long they are kept
 * @param transactions the limits of the transaction coordinator
 * @param mqtt the limits of MQTT connections and sessions
 */
public record ClusterConfig(
        String clusterId,
        MembershipConfig membership,
        Map<String, String> topicDefaults,
        boolean autoCreateTopics,
        GroupSettings groups,
        TransactionSettings transactions,
        MqttSettings mqtt) {

    public ClusterConfig {
        topicDefaults = Map.copyOf(topicDefaults);
    }
}
