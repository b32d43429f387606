// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts a producer's buffer memory by leader. If there are several leaders, none gets more than three quarters, so a node
 * that does not answer leaves memory for the others. <i>Thread-safe.</i>
 */
final class LeaderShares {
    final long limitBytes;

    private final Map<Integer, Share> shares = new ConcurrentHashMap<>();
    private final Share withoutLeader = new Share(0);
    private final AtomicInteger waiting = new AtomicInteger();
    private boolean closed; // guarded by this

    LeaderShares(long totalBytes) {
        this.limitBytes = totalBytes - totalBytes / 4;
    }

    /** @param leader 0 for partitions that have none */
    Share of(int leader) {
        return leader == 0 ? withoutLeader : shares.computeIfAbsent(leader, Share::new);
    }

    /** Waits until the partition's leader, which may change, has room. Returns false after the timeout or a close. */
    synchronized boolean awaitRoom(PartitionBuffer buffer, long timeoutNanos) throws InterruptedException {
        long deadline = System.nanoTime() + timeoutNanos;
        waiting.incrementAndGet();
        try {
            while (!closed && buffer.isShareFull()) {
                long left = deadline - System.nanoTime();
                if (left <= 0) {
                    return false;
                }
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
            return !closed;
        } finally {
            waiting.decrementAndGet();
        }
    }

    synchronized void close() {
        closed = true;
        notifyAll();
    }

    private synchronized void wake() {
        notifyAll();
    }

    /** The memory of one leader's open and unanswered batches. */
    final class Share {
        final int leader;
        private final AtomicLong usedBytes = new AtomicLong();

        private Share(int leader) {
            this.leader = leader;
        }

        boolean isFull() {
            return usedBytes.get() >= limitBytes && shares.size() > 1;
        }

        void add(long bytes) {
            usedBytes.addAndGet(bytes);
            if (bytes <= 0 && waiting.get() > 0) {
                wake();
            }
        }
    }
}
