// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Runs the tasks that write, flush and recover logs. Each log has at most one task at a time.
 *
 * <p>On a thread pool ({@link #of}), a task runs many steps, so a group of batches is written and flushed without a
 * thread switch. A {@link #stepwise} pool receives each step as a separate task, and may let time pass or the process
 * die between any two. A group is then written and reported as written in one step, and flushed and reported as flushed
 * in a later one. Chunks that are staged in between wait.
 *
 * <p><i>Thread-safe</i> unless it is stepwise. A stepwise pool and all its logs are confined to one thread.
 */
public interface IoPool {
    /** The first step of a task. In a stepwise pool, it is the task's only step. */
    enum Step {
        /** Recovers one log, when the directory is opened or the log is reopened. */
        OPEN,
        /** Makes the start of a leader epoch durable. */
        EPOCH,
        /** Writes one group of batches. If a segment is full, it also flushes that segment and rolls. */
        WRITE,
        /** Flushes what has been written. */
        FLUSH,
        /** Truncates, resets, rolls or closes a log, or advances its start offset. */
        CHANGE,
        /** Deletes files that are no longer in use. */
        DELETE
    }

    /** Submits a task that begins with {@code step}. */
    void execute(Step step, Runnable task);

    /** Returns whether a task ends after one step. The result never changes. */
    default boolean stepwise() {
        return false;
    }

    /**
     * Waits for a result that this pool's tasks produce. Only {@link DataDirectory}'s {@code open}, {@code delete},
     * {@code setAside}, {@code startAfresh} and {@code close} call it. A stepwise pool runs its tasks on the calling
     * thread until the result is available.
     *
     * @throws java.util.concurrent.CompletionException as {@link CompletableFuture#join} does
     */
    default <T> T await(CompletableFuture<T> result) {
        return result.join();
    }

    /** Returns a pool that runs its tasks on {@code executor}, which may be a thread pool or a direct executor. */
    static IoPool of(Executor executor) {
        return (step, task) -> executor.execute(task);
    }
}
