// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.VarveException;
import io.varve.client.internal.Daemons;
import io.varve.client.internal.Waits;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The one thread on which a producer runs user code. <i>Thread-safe.</i> */
final class Callbacks {
    private final ThreadPoolExecutor executor;
    private final AtomicInteger unreportedRefusals = new AtomicInteger();
    private volatile @Nullable Thread thread;

    Callbacks(String name) {
        var threads = Daemons.named(name);
        executor = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
            Thread t = threads.newThread(task);
            thread = t;
            return t;
        });
    }

    void run(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            // The executor has shut down, so late callbacks run on the calling thread.
            task.run();
        }
    }

    /** Reports the failure of a record that is in no batch. */
    void refuse(Object waiter, VarveException error) {
        unreportedRefusals.incrementAndGet();
        run(() -> {
            Waiters.failed(waiter, error);
            unreportedRefusals.decrementAndGet();
        });
    }

    /** Returns a future that completes when all earlier calls of {@link #refuse} have notified their waiters. */
    CompletableFuture<Void> refusalsReported() {
        return CompletableFuture.runAsync(() -> {}, unreportedRefusals.get() == 0 ? Runnable::run : this::run);
    }

    /** Refuses a blocking call on this thread, which is the one that would end the wait. */
    void forbid(String method) {
        if (isCurrentThread()) {
            throw new IllegalStateException(
                    method + " would deadlock inside a send callback: call it from another thread");
        }
    }

    boolean isCurrentThread() {
        return Thread.currentThread() == thread;
    }

    /** Shuts down after the sender has ended, and waits up to the timeout for pending callbacks, unless a callback is the caller. */
    void close(CompletableFuture<Void> senderEnded, Duration timeout) {
        // After an earlier shutdown, the sender would run its last callbacks itself, on the event loop.
        var unused = senderEnded.thenRun(executor::shutdown);
        if (!isCurrentThread()) {
            long deadline = System.nanoTime() + timeout.toNanos();
            Waits.despiteInterrupts(
                    () -> executor.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS));
        }
    }
}
