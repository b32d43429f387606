// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.image.ReplicaId;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Limits the replica queries in flight to one node, and queues the rest. <i>Confined to the controller's loop.</i> */
final class ReplicaQueryQueue {

    static final int UNDER_WAY = 64;

    private final Map<ReplicaId, Long> underWay = new LinkedHashMap<>(); // oldest first
    private final Set<ReplicaId> waiting = new LinkedHashSet<>();

    /** Returns whether the query may be sent now, and queues it otherwise. */
    boolean begin(ReplicaId replica, long nowNanos) {
        underWay.remove(replica);
        if (underWay.size() >= UNDER_WAY) {
            waiting.add(replica);
            return false;
        }
        underWay.put(replica, nowNanos);
        return true;
    }

    void over(ReplicaId replica) {
        underWay.remove(replica);
    }

    /** Dequeues the next query if there is room for it. */
    Optional<ReplicaId> next() {
        if (waiting.isEmpty() || underWay.size() >= UNDER_WAY) {
            return Optional.empty();
        }
        var first = waiting.iterator().next();
        waiting.remove(first);
        return Optional.of(first);
    }

    /** Drops the queued queries and those sent up to {@code lostNanos}. Returns whether none remains in flight. */
    boolean startOver(long lostNanos) {
        waiting.clear();
        underWay.values().removeIf(at -> at - lostNanos <= 0);
        return underWay.isEmpty();
    }
}
