// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/** The difference between two views of the topics, computed once for all shards. Created topics also count as changed. *Immutable.* */
public record TopicsChange(TopicsView before, TopicsView now, Set<UUID> created, Set<UUID> changed, Set<UUID> deleted) {
    public static TopicsChange between(TopicsView before, TopicsView now) {
        Set<UUID> created = new HashSet<>(now.byId().keySet());
        created.removeAll(before.byId().keySet());
        Set<UUID> deleted = new HashSet<>(before.byId().keySet());
        deleted.removeAll(now.byId().keySet());
        Set<UUID> changed = new HashSet<>();
        now.byId().forEach((id, topic) -> {
            if (!topic.equals(before.topic(id))) {
                changed.add(id);
            }
        });
        return new TopicsChange(before, now, created, changed, deleted);
    }

    public boolean isEmpty() {
        return changed.isEmpty() && deleted.isEmpty();
    }
}
