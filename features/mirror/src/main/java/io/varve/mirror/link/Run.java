// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import com.google.common.collect.Lists;
import io.varve.broker.error.BrokerException;
import io.varve.loop.Loop;
import io.varve.mirror.api.Answer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * One execution of a sequence of asynchronous steps. Each step continues on the loop, and none continues after {@link #cancel}. <i>Confined to the
 * loop.</i>
 */
final class Run {
    final Loop loop;

    /** What the run is waiting for, as a sentence; empty if it is not waiting for anything that an operator could change. */
    String blocker = "";

    private boolean isCancelled;

    Run(Loop loop) {
        this.loop = loop;
    }

    void cancel() {
        isCancelled = true;
    }

    /** Returns a future with the same result, which completes on the loop. */
    <T> CompletableFuture<T> await(CompletableFuture<T> step) {
        CompletableFuture<T> result = new CompletableFuture<>();
        var unused = step.whenComplete((value, failure) -> loop.post(() -> {
            if (isCancelled) {
                return;
            }
            if (failure == null) {
                result.complete(value);
            } else {
                result.completeExceptionally(BrokerException.unwrap(failure));
            }
        }));
        return result;
    }

    /** Awaits a call to this cluster, whose failure becomes a {@link TaskFailure}. */
    <T> CompletableFuture<T> local(CompletableFuture<T> call) {
        return await(call).exceptionally(failure -> {
            throw new TaskFailure(
                    TaskFailure.LOCAL, BrokerException.errorOf(failure).getMessage());
        });
    }

    /** Awaits a call to the source, whose failure becomes a {@link TaskFailure}. */
    <T> CompletableFuture<T> source(String doing, CompletableFuture<Answer<T>> call) {
        return await(call).thenApply(answer -> {
            if (!answer.isOk()) {
                throw TaskFailure.of(doing, answer.failure());
            }
            return answer.value();
        });
    }

    CompletableFuture<Void> sleep(long millis) {
        CompletableFuture<Void> elapsed = new CompletableFuture<>();
        loop.schedule(millis * 1_000_000, () -> {
            if (!isCancelled) {
                elapsed.complete(null);
            }
        });
        return elapsed;
    }

    /** Repeats a step with a pause until it returns true or fails. It holds no memory for past repetitions. */
    CompletableFuture<Void> until(long pauseMillis, Supplier<CompletableFuture<Boolean>> step) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        repeat(done(), pauseMillis, step, result);
        return result;
    }

    private void repeat(
            CompletableFuture<Void> pause,
            long pauseMillis,
            Supplier<CompletableFuture<Boolean>> step,
            CompletableFuture<Void> result) {
        var unused = pause.thenCompose(ready -> step.get()).whenComplete((isDone, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
            } else if (isDone) {
                result.complete(null);
            } else {
                repeat(sleep(pauseMillis), pauseMillis, step, result);
            }
        });
    }

    /** Handles the items in parts of at most this size, one part after the other. */
    static <I> CompletableFuture<Void> inParts(
            List<I> items, int size, Function<List<I>, CompletableFuture<Void>> step) {
        CompletableFuture<Void> all = done();
        for (List<I> part : Lists.partition(items, size)) {
            all = all.thenCompose(previous -> step.apply(part));
        }
        return all;
    }

    static CompletableFuture<Void> done() {
        return CompletableFuture.completedFuture(null);
    }
}
