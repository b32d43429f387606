// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.RecordMetadata;
import io.varve.client.VarveException;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Creates a producer's futures, and remembers the failures that the application has not taken from them. <i>Thread-safe.</i> */
public final class SendFailures {
    private static final int MAX_KEPT = 100;

    /** Those of all producers, because an exception does not know its producer. */
    private static final Set<VarveException> UNTAKEN =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private final Set<VarveException> kept = new LinkedHashSet<>(); // guarded by this

    /** Notes that the application has seen a failure. */
    public static void taken(VarveException failure) {
        UNTAKEN.remove(failure);
    }

    /** Returns the future of one send. */
    public CompletableFuture<RecordMetadata> newFuture() {
        return new Result<>();
    }

    /** Returns the future of one send, which completes as the given one does. */
    public CompletableFuture<RecordMetadata> newFuture(CompletableFuture<RecordMetadata> source) {
        CompletableFuture<RecordMetadata> future = newFuture();
        var unused = source.handle((value, cause) -> complete(future, value, cause));
        return future;
    }

    private static <T> boolean complete(CompletableFuture<T> future, @Nullable T value, @Nullable Throwable cause) {
        return cause == null ? future.complete(value) : future.completeExceptionally(cause);
    }

    private synchronized void keep(VarveException failure) {
        UNTAKEN.add(failure);
        if (kept.size() == MAX_KEPT) {
            kept.retainAll(UNTAKEN);
        }
        if (kept.size() < MAX_KEPT) {
            kept.add(failure);
        }
    }

    /** Throws the first failure that was not taken, if there is one, and forgets all of them. */
    public synchronized void throwUntaken() {
        VarveException first =
                kept.stream().filter(UNTAKEN::contains).findFirst().orElse(null);
        kept.clear();
        if (first != null) {
            throw Exceptions.of(first.details()
                    .withMessage("a send failed, and the application did not check its future: " + first.getMessage()));
        }
    }

    /**
     * A failure is taken by a stage that handles it, by a waiting thread, or through {@link VarveException#toString}. A stage
     * that runs only after a success passes the failure on to its own future.
     */
    private final class Result<T> extends CompletableFuture<T> {
        // All are guarded by this.
        private int stages;
        private int successStages;
        private boolean isWatched;
        private @Nullable VarveException failure;

        @Override
        public boolean completeExceptionally(Throwable cause) {
            Throwable unwrapped = cause instanceof CompletionException ? cause.getCause() : cause;
            if (unwrapped instanceof VarveException error && !isDone()) {
                failed(error);
            }
            return super.completeExceptionally(cause);
        }

        private synchronized void failed(VarveException error) {
            failure = error;
            if (!watchIf(isWatched || getNumberOfDependents() > successStages)) {
                keep(error);
            }
        }

        /** Notes that the application sees a present or later failure, if the condition holds, and returns the condition. */
        private synchronized boolean watchIf(boolean condition) {
            isWatched |= condition;
            if (condition && failure != null) {
                taken(failure);
            }
            return condition;
        }

        @Override
        public synchronized <U> CompletableFuture<U> newIncompleteFuture() {
            watchIf(++stages > successStages);
            return super.newIncompleteFuture();
        }

        @Override
        public boolean isCompletedExceptionally() {
            return watchIf(super.isCompletedExceptionally());
        }

        @Override
        public T join() {
            watchIf(true);
            return super.join();
        }

        @Override
        public CompletableFuture<Void> thenAccept(Consumer<? super T> action) {
            return passOn(() -> super.thenAccept(action));
        }

        @Override
        public CompletableFuture<Void> thenRun(Runnable action) {
            return passOn(() -> super.thenRun(action));
        }

        @Override
        public <U> CompletableFuture<U> thenApply(Function<? super T, ? extends U> function) {
            return passOn(() -> super.thenApply(function));
        }

        private <U> CompletableFuture<U> passOn(Supplier<CompletableFuture<U>> stage) {
            Result<U> next = new Result<>();
            synchronized (this) {
                successStages++;
            }
            var unused = stage.get().handle((value, cause) -> {
                next.watchIf(!hasUnwatchedFailure());
                return SendFailures.complete(next, value, cause);
            });
            return next;
        }

        private synchronized boolean hasUnwatchedFailure() {
            return failure != null && !isWatched;
        }
    }
}
