// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.Consumer;
import io.varve.client.RebalanceListener;
import io.varve.client.Subscription;
import io.varve.client.TopicPartition;
import io.varve.client.internal.ClientContext;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The state through which any thread pauses, drains or closes a subscription that one thread polls. <i>Thread-safe.</i> */
abstract class PollingSubscription implements Subscription, RebalanceListener {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    final Queue<CompletableFuture<Void>> drains = new ConcurrentLinkedQueue<>();
    /** Whether the polling thread has paused the consumer's partitions. Only that thread writes it. */
    volatile boolean held;

    volatile boolean paused;
    volatile boolean closing;
    volatile @Nullable Throwable failure;

    /** Why the polling thread makes no progress. Only that thread writes it. */
    volatile @Nullable String stall;

    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final String callbackName;

    /** @param callbackName what messages call the application's code */
    PollingSubscription(String callbackName) {
        this.callbackName = callbackName;
    }

    abstract Consumer<?, ?> consumer();

    abstract Thread thread();

    /** Returns whether the subscription waits for the current thread, which therefore must not wait for it. */
    boolean isInside() {
        return Thread.currentThread() == thread();
    }

    // ---- the polling thread

    final void applyHold(boolean wasHeld) {
        if (held && !wasHeld) {
            consumer().pause(consumer().assignment());
        } else if (wasHeld && !held) {
            consumer().resume(consumer().paused());
        }
    }

    @Override
    public final void onAssigned(Collection<TopicPartition> partitions) {
        if (held) {
            consumer().pause(partitions);
        }
    }

    final void completeDrains() {
        for (CompletableFuture<Void> drain = drains.poll(); drain != null; drain = drains.poll()) {
            drain.complete(null);
        }
    }

    /** Completes {@link #ended()}, and logs the failure if there is one. */
    final void complete(Logger log, String subject) {
        Throwable why = failure;
        if (why == null) {
            ended.complete(null);
        } else {
            log.error("{} failed and has ended", subject, why);
            ended.completeExceptionally(why);
        }
    }

    // ---- any thread

    /** Ends the subscription with a failure. */
    public final void failed(Throwable why) {
        if (!closing) {
            failure = why;
            closing = true;
            consumer().wakeup();
        }
    }

    @Override
    public final boolean isPaused() {
        return paused;
    }

    @Override
    public Optional<String> blockedBy() {
        return Optional.ofNullable(stall);
    }

    @Override
    public final void pause() {
        paused = true;
        consumer().wakeup();
    }

    @Override
    public final void resume() {
        paused = false;
        consumer().wakeup();
    }

    @Override
    public final boolean drain(Duration timeout) {
        if (isInside()) {
            throw new IllegalStateException(
                    "drain would deadlock inside the " + callbackName + ": call it from another thread");
        }
        CompletableFuture<Void> drained = new CompletableFuture<>();
        drains.add(drained);
        pause();
        try {
            CompletableFuture.anyOf(drained, ended).get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            return drained.isDone();
        } catch (InterruptedException e) {
            throw ClientContext.interrupted("draining a subscription");
        } catch (ExecutionException | TimeoutException e) {
            drains.remove(drained);
            return false;
        }
    }

    @Override
    public final CompletableFuture<Void> ended() {
        return ended.copy();
    }

    @Override
    public final void close() {
        closing = true;
        consumer().wakeup();
        if (!isInside()) {
            // Unlike Thread.join, this also waits on an interrupted thread, whose next step may be to close the client.
            ended.exceptionally(failure -> null)
                    .completeOnTimeout(null, CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }
    }
}
