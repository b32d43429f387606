// SPDX-License-Identifier: Apache-2.0
package io.varve.node.inspection;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A read that may hang, for example on a lock whose holder waits for a disk. It occupies at most one thread. <i>Thread-safe.</i> */
public final class BlockingRead<T> {

    private final Executor threads;
    private final Duration timeout;
    private CompletableFuture<?> running = CompletableFuture.completedFuture(true); // guarded by this
    private CompletableFuture<T> result = new CompletableFuture<>(); // guarded by this

    public BlockingRead(Executor threads, Duration timeout) {
        this.threads = threads;
        this.timeout = timeout;
    }

    /** Starts the read, or joins the one that is running. The future fails once that has taken longer than the timeout. */
    public synchronized CompletableFuture<T> get(Supplier<T> read) {
        if (running.isDone()) {
            CompletableFuture<T> started = CompletableFuture.supplyAsync(read, threads);
            running = started;
            result = started.copy().orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS);
        }
        return result.copy();
    }
}
