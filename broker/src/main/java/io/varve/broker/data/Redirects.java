// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.storage.LogId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Semaphore;

/**
 * Remembers at which offsets one connection was sent to followers (P56). If it comes back with the same offset, the follower has refused it or is
 * unreachable. The leader then serves it for a while, so that it makes progress whatever the cause. <i>Thread-safe.</i>
 */
final class Redirects {
    private static final long FIRST_BACKOFF_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long BACKOFF_NANOS_MAX = Duration.ofMinutes(1).toNanos();
    private static final long RETURNED = -1;

    private static final class Entry {
        long offset;
        long backoffNanos;
        long dueNanos;
    }

    private final Semaphore nodeEntries;
    private final Map<LogId, Entry> entries = new HashMap<>();
    private boolean isClosed;

    /** @param nodeEntries bounds the entries of all connections together */
    Redirects(Semaphore nodeEntries) {
        this.nodeEntries = nodeEntries;
    }

    /** The connection starts to read at this offset. Returns the earliest time of its next redirect. */
    synchronized long onRead(LogId partition, long offset, long nowNanos) {
        Entry entry = entries.get(partition);
        if (entry == null) {
            return nowNanos;
        }
        if (entry.offset != RETURNED) {
            entry.backoffNanos = offset == entry.offset
                    ? Math.min(BACKOFF_NANOS_MAX, Math.max(FIRST_BACKOFF_NANOS, 2 * entry.backoffNanos))
                    : 0;
            entry.dueNanos = nowNanos + entry.backoffNanos;
            entry.offset = RETURNED;
        }
        return entry.dueNanos;
    }

    /** Records a redirect. Returns false if there is no room, in which case the leader must keep serving. */
    synchronized boolean add(LogId partition, long offset) {
        if (isClosed || (!entries.containsKey(partition) && !nodeEntries.tryAcquire())) {
            return false;
        }
        entries.computeIfAbsent(partition, id -> new Entry()).offset = offset;
        return true;
    }

    synchronized void close() {
        isClosed = true;
        nodeEntries.release(entries.size());
        entries.clear();
    }
}
