// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.IoPool.Step;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** An operation on a log's files that is serialized with the log's writes. */
public final class Change<T extends @Nullable Object> {
    /** An operation with a result. */
    public interface Body<T extends @Nullable Object> {
        T run() throws IOException;
    }

    private final Step step;
    private final Body<T> body;
    private final CompletableFuture<T> result = new CompletableFuture<>();

    Change(Step step, Body<T> body) {
        this.step = step;
        this.body = body;
    }

    Step step() {
        return step;
    }

    CompletableFuture<T> result() {
        return result;
    }

    void fail(IOException cause) {
        result.completeExceptionally(cause);
    }

    /**
     * Runs the operation, and returns a task that completes its future. This keeps the callers' callbacks from running as part of the
     * operation.
     */
    Runnable run() throws IOException {
        T value = body.run();
        return () -> result.complete(value);
    }

    /** Returns the result of a change that is done, or throws its failure. */
    public static <R> R resultOf(CompletableFuture<R> done) throws IOException {
        try {
            return done.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
        }
    }
}
