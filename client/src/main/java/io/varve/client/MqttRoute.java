// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * A mapping from MQTT topics to a topic of the log. <i>Immutable.</i>
 *
 * @param topicDeleted whether the topic has been deleted; a new topic of the same name does not inherit the route
 */
public record MqttRoute(String filter, String topic, Direction direction, boolean topicDeleted) {
    /** The direction in which a route carries messages. */
    public enum Direction {
        /** Devices publish to the topic. Its records are neither delivered nor retained. */
        IN,
        /** The topic's records are delivered to devices, which cannot publish to it. */
        OUT,
        /** Devices publish to the topic, and receive its records. */
        BOTH
    }
}
