// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** Admits one thread at a time, and throws if a second one enters. <i>Thread-safe.</i> */
final class SingleThreadGuard {
    private static final Duration TAKE_OVER_TIMEOUT = Duration.ofSeconds(5);

    private final ReentrantLock lock = new ReentrantLock();
    private volatile @Nullable Thread owner;

    void enter() {
        if (!lock.tryLock()) {
            Thread other = owner;
            throw new ConcurrentModificationException("a consumer is not safe for multi-threaded access: "
                    + Thread.currentThread().getName() + " called it while "
                    + (other == null ? "another thread" : other.getName())
                    + " was using it; only wakeup, close and metrics may be called concurrently");
        }
        owner = Thread.currentThread();
    }

    boolean isHeldByCurrentThread() {
        return lock.isHeldByCurrentThread();
    }

    /** Enters after the current owner has left, and throws if that takes too long. */
    void takeOver() {
        try {
            if (!lock.tryLock(TAKE_OVER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException(
                        "the consumer is still in use by " + owner + " after " + TAKE_OVER_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            lock.lock();
        }
        owner = Thread.currentThread();
    }

    void leave() {
        if (lock.getHoldCount() == 1) {
            owner = null;
        }
        lock.unlock();
    }
}
