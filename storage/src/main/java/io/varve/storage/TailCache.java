// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.util.ArrayDeque;

/**
 * The newest chunks of the logs of one loop, for followers and consumers that are near the end. The oldest chunk is evicted first, whichever log
 * it belongs to.
 *
 * <p><i>Confined to the partition loop.</i>
 */
public final class TailCache implements AutoCloseable {
    private record Addition(LogTail tail, long position) {}

    private final TailBudget budget;
    private final ArrayDeque<Addition> additions = new ArrayDeque<>();
    private long sizeBytes;
    private volatile long oldestPosition = Long.MAX_VALUE; // volatile: other loops check whether this one must evict

    TailCache(TailBudget budget) {
        this.budget = budget;
    }

    /** Returns an empty tail for another log. */
    public LogTail newTail() {
        return new LogTail(this);
    }

    public long sizeBytes() {
        return sizeBytes;
    }

    /** Releases every chunk of every log. */
    @Override
    public void close() {
        while (!additions.isEmpty()) {
            additions.remove().tail().evictOldest();
        }
        oldestPosition = Long.MAX_VALUE;
    }

    void added(LogTail tail, long bytes) {
        additions.add(new Addition(tail, budget.add(this, bytes)));
        sizeBytes += bytes;
        evictExpired();
    }

    void removed(long bytes) {
        sizeBytes -= bytes;
    }

    long oldestPosition() {
        return oldestPosition;
    }

    void evictExpired() {
        // After a truncation, a log's chunks outlive their positions, so the size is checked as well.
        while (!additions.isEmpty()
                && (budget.isExpired(additions.element().position()) || sizeBytes > budget.limitBytes())) {
            additions.remove().tail().evictOldest();
        }
        oldestPosition =
                additions.isEmpty() ? Long.MAX_VALUE : additions.element().position();
    }
}
