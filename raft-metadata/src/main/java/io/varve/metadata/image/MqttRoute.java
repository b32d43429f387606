// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.proto.MqttFilters;
import java.util.List;
import java.util.UUID;

/**
 * Maps the MQTT topics that match a filter to one topic. <i>Immutable.</i>
 *
 * @param filter a topic filter, in which one level may be {@link MqttFilters#KEY}; it identifies the route
 * @param topicId the topic may have been deleted, and a new one of the same name does not inherit the route
 * @param startOffsets where delivery starts, by partition number; later partitions start at 0
 * @param publisherOrder whether the publisher's client id chooses the partition, instead of the key
 */
public record MqttRoute(
        String filter,
        UUID topicId,
        String topicName,
        Direction direction,
        List<Long> startOffsets,
        boolean publisherOrder) {
    /** The filter of the route that takes every name, including those that begin with {@code $}. */
    public static final String EVERYTHING = "#";

    public MqttRoute {
        startOffsets = List.copyOf(startOffsets);
    }

    /** Creates a route that keeps the order of each key. */
    public MqttRoute(String filter, UUID topicId, String topicName, Direction direction, List<Long> startOffsets) {
        this(filter, topicId, topicName, direction, startOffsets, false);
    }

    /** The direction of messages, as seen from the topic. */
    public enum Direction {
        IN,
        OUT,
        BOTH;

        /** Returns whether devices may publish to the topic. */
        public boolean inward() {
            return this != OUT;
        }

        /** Returns whether the topic's records are delivered to devices. */
        public boolean outward() {
            return this != IN;
        }
    }

    /** Returns the filter with {@code +} in place of {@code {key}}. */
    public String plainFilter() {
        return filter.replace(MqttFilters.KEY, "+");
    }

    /** Returns whether this route matches every name that a route with the given plain filter matches. */
    public boolean covers(String other) {
        return filter.equals(EVERYTHING) || (!other.equals(EVERYTHING) && MqttFilters.covers(plainFilter(), other));
    }
}
