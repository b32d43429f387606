// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Bytes that a producer may hold. Those who wait are served in turn: a large record would else never find room among small
 * ones. <i>Thread-safe.</i>
 */
final class ProducerBuffer {
    final ArrayPool arrays;
    final LeaderShares shares;

    private final long totalBytes;
    private final AtomicLong usedBytes = new AtomicLong();
    private final ReentrantLock lock = new ReentrantLock();
    private final ArrayDeque<Condition> turns = new ArrayDeque<>(); // guarded by lock
    private volatile int waiting; // written with the lock
    private boolean closed; // guarded by lock

    ProducerBuffer(long totalBytes) {
        this.totalBytes = totalBytes;
        this.shares = new LeaderShares(totalBytes);
        // Without the extra quarter, a producer whose memory is exhausted could keep no array.
        this.arrays = new ArrayPool(totalBytes + totalBytes / 4, usedBytes::get);
    }

    long totalBytes() {
        return totalBytes;
    }

    long usedBytes() {
        return usedBytes.get();
    }

    /** Takes the bytes if they are free and nobody waits for any. */
    boolean tryReserve(long bytes) {
        return waiting == 0 && take(bytes);
    }

    /** Takes the bytes if they are free, whoever waits: for those who cannot. */
    boolean take(long bytes) {
        while (true) {
            long used = usedBytes.get();
            if (used + bytes > totalBytes) {
                return false;
            }
            if (usedBytes.compareAndSet(used, used + bytes)) {
                return true;
            }
        }
    }

    /** Takes what has to be taken, even above the total. */
    void reserve(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    /** Waits for room; false when the time is up, or nobody may wait any more. */
    boolean reserveWithin(long bytes, long timeoutNanos) throws InterruptedException {
        long left = timeoutNanos;
        lock.lockInterruptibly();
        Condition mine = lock.newCondition();
        try {
            turns.add(mine);
            waiting = turns.size();
            while (!closed && (turns.peek() != mine || !take(bytes))) {
                if (left <= 0) {
                    return false;
                }
                left = mine.awaitNanos(left);
            }
            return !closed;
        } finally {
            turns.remove(mine);
            waiting = turns.size();
            signalNext();
            lock.unlock();
        }
    }

    void release(long bytes) {
        usedBytes.addAndGet(-bytes);
        if (waiting > 0) {
            lock.lock();
            try {
                signalNext();
            } finally {
                lock.unlock();
            }
        }
    }

    /** Sends everybody away who waits, now and later. */
    void close() {
        arrays.close();
        shares.close();
        lock.lock();
        try {
            closed = true;
            turns.forEach(Condition::signal);
        } finally {
            lock.unlock();
        }
    }

    private void signalNext() {
        Condition next = turns.peek();
        if (next != null) {
            next.signal();
        }
    }
}
