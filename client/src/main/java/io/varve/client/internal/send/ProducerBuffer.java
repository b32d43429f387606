// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Accounts for a producer's buffer memory. Waiting threads are served in order, so that small records cannot starve a large one.
 * <i>Thread-safe.</i>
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

    /** Reserves the bytes if they are free and no thread is waiting. */
    boolean tryReserve(long bytes) {
        return waiting == 0 && take(bytes);
    }

    /** Reserves the bytes if they are free, even ahead of waiting threads. */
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

    /** Reserves the bytes, even if that exceeds the total. */
    void reserve(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    /** Waits for the bytes and reserves them. Returns false after the timeout or a close. */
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

    /** Ends all current and future waits. */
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
