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

    static final int MAX_IN_FLIGHT = 64;

    private final Map<ReplicaId, Long> inFlight = new LinkedHashMap<>(); // oldest first
    private final Set<ReplicaId> waiting = new LinkedHashSet<>();

    /** Returns whether the query may be sent now, and queues it otherwise. */
    boolean begin(ReplicaId replica, long nowNanos) {
        inFlight.remove(replica);
        if (inFlight.size() >= MAX_IN_FLIGHT) {
            waiting.add(replica);
            return false;
        }
        inFlight.put(replica, nowNanos);
        return true;
    }

    void complete(ReplicaId replica) {
        inFlight.remove(replica);
    }

    /** Dequeues the next query if there is room for it. */
    Optional<ReplicaId> next() {
        if (waiting.isEmpty() || inFlight.size() >= MAX_IN_FLIGHT) {
            return Optional.empty();
        }
        var first = waiting.iterator().next();
        waiting.remove(first);
        return Optional.of(first);
    }

    /** Drops the queued queries and those sent up to {@code lostNanos}. Returns whether none remains in flight. */
    boolean startOver(long lostNanos) {
        waiting.clear();
        inFlight.values().removeIf(at -> at - lostNanos <= 0);
        return inFlight.isEmpty();
    }
}
