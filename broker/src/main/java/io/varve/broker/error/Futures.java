// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.error;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Helpers for the futures that broker operations return. */
public final class Futures {

    private Futures() {}

    /** Completes with all results in their order, or fails if any future fails. */
    public static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> futures.stream().map(CompletableFuture::join).toList());
    }

    /** Returns a future that fails with nothing but a {@link BrokerException}. */
    public static <T> CompletableFuture<T> withBrokerErrors(CompletableFuture<T> future) {
        return future.exceptionally(failure -> {
            throw new BrokerException(BrokerException.errorOf(failure));
        });
    }

    /** Starts the step for each item when that for the previous one has succeeded. A failure skips the remaining items. */
    public static <T> CompletableFuture<Void> inOrder(List<T> items, Function<T, CompletableFuture<?>> step) {
        CompletableFuture<?> done = CompletableFuture.completedFuture(null);
        for (T item : items) {
            done = done.thenCompose(_ -> step.apply(item));
        }
        return done.thenApply(_ -> null);
    }
}
