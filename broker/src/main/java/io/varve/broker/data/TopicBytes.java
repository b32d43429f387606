// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/** Counts the bytes of batches that this node appends and reads for clients, by topic id. <i>Thread-safe.</i> */
public final class TopicBytes {
    private final Map<UUID, Counters> topics = new ConcurrentHashMap<>(); // at most one entry per topic

    public record Counted(long produced, long consumed) {}

    private record Counters(AtomicLong produced, AtomicLong consumed) {}

    public void produced(UUID topic, int bytes) {
        of(topic).produced().addAndGet(bytes);
    }

    public void consumed(UUID topic, int bytes) {
        of(topic).consumed().addAndGet(bytes);
    }

    private Counters of(UUID topic) {
        Counters known = topics.get(topic); // Unlike computeIfAbsent, this never locks.
        return known != null
                ? known
                : topics.computeIfAbsent(topic, id -> new Counters(new AtomicLong(), new AtomicLong()));
    }

    /** Returns the topics with traffic since the previous call, and forgets the topics that no longer exist. */
    public Map<UUID, Counted> drain(Predicate<UUID> exists) {
        topics.keySet().removeIf(exists.negate());
        Map<UUID, Counted> active = new HashMap<>();
        topics.forEach((topic, counters) -> {
            long produced = counters.produced().getAndSet(0);
            long consumed = counters.consumed().getAndSet(0);
            if (produced + consumed > 0) {
                active.put(topic, new Counted(produced, consumed));
            }
        });
        return active;
    }
}
