// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.route;

import io.varve.proto.MqttFilters;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Maps the MQTT topics that match a filter to one topic of the log. <i>Immutable.</i> */
public final class Route {
    private final String filter;
    private final int keyLevel;
    private final UUID topicId;
    private final boolean inward;
    private final boolean outward;
    private final List<Long> startOffsets;
    private final boolean publisherOrder;

    /**
     * @param pattern a topic filter, in which one level may be {@link MqttFilters#KEY}
     * @param inward whether devices may publish to it
     * @param outward whether its records are delivered to devices
     * @param startOffsets where delivery starts, by partition number; later partitions start at 0
     * @param publisherOrder whether the publisher's client id chooses the partition, instead of the key
     */
    public Route(
            String pattern,
            UUID topicId,
            boolean inward,
            boolean outward,
            List<Long> startOffsets,
            boolean publisherOrder) {
        String[] levels = MqttFilters.levels(pattern);
        this.keyLevel = Arrays.asList(levels).indexOf(MqttFilters.KEY);
        if (keyLevel >= 0) {
            levels[keyLevel] = "+";
        }
        this.filter = String.join("/", levels);
        this.topicId = topicId;
        this.inward = inward;
        this.outward = outward;
        this.startOffsets = List.copyOf(startOffsets);
        this.publisherOrder = publisherOrder;
    }

    /** Creates a route that keeps the order of each key. */
    public Route(String pattern, UUID topicId, boolean inward, boolean outward, List<Long> startOffsets) {
        this(pattern, topicId, inward, outward, startOffsets, false);
    }

    public boolean publisherOrder() {
        return publisherOrder;
    }

    public UUID topicId() {
        return topicId;
    }

    public boolean inward() {
        return inward;
    }

    public boolean outward() {
        return outward;
    }

    public long startOffset(int partition) {
        return partition < startOffsets.size() ? startOffsets.get(partition) : 0;
    }

    /** Unlike the filter {@code #}, the route {@code #} also takes names that begin with {@code $}. */
    private boolean takesEverything() {
        return filter.equals("#");
    }

    public boolean matches(String name) {
        return takesEverything() || MqttFilters.matches(filter, name);
    }

    boolean covers(String other) {
        return takesEverything() || MqttFilters.covers(filter, other);
    }

    boolean overlaps(String other) {
        return takesEverything() || MqttFilters.overlap(filter, other);
    }

    /** Returns the record key for a name that matches. */
    public String keyOf(String name) {
        return keyLevel < 0 ? name : MqttFilters.levels(name)[keyLevel];
    }

    /** Returns the name for a record that has no header {@code mqtt.topic}. It may be invalid, or not match. */
    @Nullable
    String nameOf(@Nullable String key) {
        if (keyLevel < 0) {
            return MqttFilters.hasWildcard(filter) ? key : filter;
        }
        if (key == null || key.indexOf('/') >= 0) {
            return null;
        }
        String[] levels = MqttFilters.levels(filter);
        levels[keyLevel] = key;
        return String.join("/", levels);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Route that
                && filter.equals(that.filter)
                && keyLevel == that.keyLevel
                && topicId.equals(that.topicId)
                && inward == that.inward
                && outward == that.outward
                && publisherOrder == that.publisherOrder
                && startOffsets.equals(that.startOffsets);
    }

    @Override
    public int hashCode() {
        return Objects.hash(filter, topicId);
    }
}
