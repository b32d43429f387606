// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The details of an MQTT session or of a shared subscription. <i>Immutable.</i>
 *
 * @param subscriptions the maximum QoS of each topic filter
 * @param oldestOffsets the lowest offset that the session still needs, in each partition that has undelivered messages
 * @param lastDisconnect why the last connection ended
 * @param members the client ids of a shared subscription's members, in ascending order
 */
public record MqttSessionDescription(
        MqttSession session,
        int shard,
        Map<String, Integer> subscriptions,
        Map<TopicPartition, Long> oldestOffsets,
        Optional<Will> will,
        Optional<String> lastDisconnect,
        List<String> members) {
    public MqttSessionDescription {
        subscriptions = Map.copyOf(subscriptions);
        oldestOffsets = Map.copyOf(oldestOffsets);
        members = List.copyOf(members);
    }

    /** A will that has not been published, without its payload. */
    public record Will(String topic, int qos, boolean retain, int payloadBytes, Duration delay) {}
}
