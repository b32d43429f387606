// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's topics, as state machines see them. *Immutable.*
 *
 * @param version increases with every change
 * @param growths the latest ones that this node has seen, oldest first
 */
public record TopicsView(long version, Map<UUID, Topic> byId, Map<String, Topic> byName, List<Growth> growths) {
    public static final TopicsView EMPTY = new TopicsView(0, Map.of(), Map.of());

    private static final long RECENT_MILLIS = 15 * 60_000;
    private static final int GROWTHS_MAX = 10_000;

    /**
     * @param internal whether the cluster itself owns the topic
     * @param isCopy whether a link or a restore fills it, so that it has records from before its creation
     */
    public record Topic(UUID id, String name, int partitions, boolean internal, boolean isCopy) {
        public Topic(UUID id, String name, int partitions, boolean internal) {
            this(id, name, partitions, internal, false);
        }

        /** Returns whether its partitions from this one on were empty when they appeared. */
        public boolean isNewFrom(int partition) {
            return partition < partitions && !internal && (partition > 0 || !isCopy);
        }
    }

    /** The partitions of {@code topic} from {@code from} on appeared in the view with this version, at this steady time. */
    public record Growth(Topic topic, int from, long version, long seenMillis) {}

    public TopicsView(long version, Map<UUID, Topic> byId, Map<String, Topic> byName) {
        this(version, byId, byName, List.of());
    }

    /** Returns this view with the growths of its predecessor, and those between the two. A node's first view has none. */
    public TopicsView after(TopicsView before, long nowMillis) {
        List<Growth> all = new ArrayList<>(before.recent(nowMillis));
        for (Topic topic : byId.values()) {
            Topic known = before.topic(topic.id);
            int from = known == null ? 0 : known.partitions;
            if (before.version > 0 && topic.isNewFrom(from)) {
                all.add(new Growth(topic, from, version, nowMillis));
            }
        }
        all.removeIf(growth -> topic(growth.topic.id) == null);
        all.sort(Comparator.comparingLong(Growth::version).thenComparing(growth -> growth.topic.name));
        return new TopicsView(
                version, byId, byName, List.copyOf(all.subList(Math.max(0, all.size() - GROWTHS_MAX), all.size())));
    }

    /** Returns the growths of the last 15 minutes. */
    public List<Growth> recent(long nowMillis) {
        return growths.stream()
                .filter(growth -> nowMillis - growth.seenMillis < RECENT_MILLIS)
                .toList();
    }

    public @Nullable Topic topic(UUID id) {
        return byId.get(id);
    }

    public @Nullable Topic topic(String name) {
        return byName.get(name);
    }
}
