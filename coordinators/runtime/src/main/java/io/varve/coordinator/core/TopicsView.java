// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's topics, as state machines see them. *Immutable.*
 *
 * @param version increases with every change
 */
public record TopicsView(long version, Map<UUID, Topic> byId, Map<String, Topic> byName) {
    public static final TopicsView EMPTY = new TopicsView(0, Map.of(), Map.of());

    /** @param internal whether the cluster itself owns the topic */
    public record Topic(UUID id, String name, int partitions, boolean internal) {}

    public @Nullable Topic topic(UUID id) {
        return byId.get(id);
    }

    public @Nullable Topic topic(String name) {
        return byName.get(name);
    }
}
