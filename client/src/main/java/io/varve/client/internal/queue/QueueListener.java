// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.queue;

import io.varve.client.DeliveryHandler;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.Serde;
import io.varve.client.Subscription;
import io.varve.client.SubscriptionStats;
import io.varve.client.Tracing;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Daemons;
import io.varve.client.internal.InternalErrors;
import io.varve.client.internal.QueueConsumerSettings;
import io.varve.client.internal.worker.Decision;
import io.varve.client.internal.worker.Job;
import io.varve.proto.v1.AckAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link Subscription} whose threads pass the records of a {@link Worker} to a handler. The worker's lock guards the
 * mutable fields. <i>Thread-safe.</i>
 */
public final class QueueListener<K, V> implements Subscription {
    private static final Logger LOG = LoggerFactory.getLogger(QueueListener.class);
    private static final long HANDLERS_END_NANOS = 10_000_000_000L;

    private final ClientContext context;
    private final String queue;
    private final Serde<K> keySerde;
    private final Serde<V> valueSerde;
    private final DeliveryHandler<K, V> handler;
    private final Worker worker;
    private final List<Thread> threads = new ArrayList<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** Unlike {@link #ended}, the application can neither complete this future nor attach code to it. */
    private final CompletableFuture<Void> finished = new CompletableFuture<>();

    private final Thread closer;
    private int running;
    private boolean isEnding;
    private volatile boolean isPaused; // volatile: any thread writes and reads it

    public QueueListener(
            ClientContext context,
            QueueConsumerSettings settings,
            Serde<K> keySerde,
            Serde<V> valueSerde,
            DeliveryHandler<K, V> handler) {
        this.context = context;
        this.queue = settings.queue();
        this.keySerde = keySerde;
        this.valueSerde = valueSerde;
        this.handler = handler;
        this.worker = new Worker(context, settings);
        String name = context.threadName("queue");
        this.closer = Daemons.named(name + "-close").newThread(this::finish);
        ThreadFactory factory = Daemons.named(name + "-handler");
        for (int i = 0; i < settings.concurrency(); i++) {
            threads.add(factory.newThread(this::work));
        }
        context.opened(this, queue);
        worker.start();
        threads.forEach(Thread::start);
    }

    /** The result of a handler thread's last record. */
    private record Result(
            Job job,
            @Nullable QueueDelivery<?, ?> delivery,
            @Nullable Throwable failure,
            String reason) {}

    private void work() {
        for (Job job = next(null); job != null; ) {
            job = next(handle(job));
        }
    }

    private Result handle(Job job) {
        QueueDelivery<K, V> delivery = null;
        try {
            delivery = new QueueDelivery<>(worker, job, GrantedBatches.decode(job, keySerde, valueSerde));
            callHandler(delivery);
            return new Result(job, delivery, null, "");
        } catch (GrantedBatches.UnreadableException e) {
            return new Result(job, null, e, "");
        } catch (Throwable e) { // Kotlin and Scala also throw what is neither an Exception nor an Error.
            return new Result(job, delivery, e, QueueDelivery.shortened(e.toString()));
        } finally {
            // An interrupt was meant for this record's handler.
            Thread.interrupted();
        }
    }

    private void callHandler(QueueDelivery<K, V> delivery) throws Exception {
        Tracing.ProcessSpan span = context.spans().process(queue, delivery.record());
        try {
            handler.onDelivery(delivery);
        } catch (Throwable e) {
            span.failed(e);
            throw e;
        } finally {
            span.close();
        }
    }

    /** Settles the last record and waits for the next one, in one acquisition of the lock. Returns null when the subscription ends. */
    private @Nullable Job next(@Nullable Result last) {
        worker.lock();
        long now = worker.now();
        try {
            if (last != null) {
                running--;
                settle(last, now);
            }
            while (!isEnding && worker.core.failure() == null) {
                Job job = worker.core.take(now);
                running += job == null ? 0 : 1;
                worker.core.demand(threads.size() - running);
                if (job != null) {
                    return job;
                }
                awaitRecords();
                now = worker.now();
            }
            end();
            return null;
        } finally {
            worker.unlock(now);
        }
    }

    private void awaitRecords() {
        try {
            worker.awaitRecords(Long.MAX_VALUE);
        } catch (InterruptedException e) {
            // Only closing ends a handler thread, and the caller checks for that.
        }
    }

    private void settle(Result result, long now) {
        Job job = result.job;
        Throwable failure = result.failure;
        if (result.delivery != null && failure == null) {
            result.delivery.settleByDefault(AckAction.ACK_ACTION_ACCEPT, "", now);
        } else if (result.delivery != null) {
            worker.warn("the handler failed on " + result.delivery, failure);
            result.delivery.settleByDefault(AckAction.ACK_ACTION_RELEASE, result.reason, now);
        } else if (failure instanceof GrantedBatches.UnreadableException unreadable) {
            worker.settleUnreadable(job, unreadable, now);
        } else {
            worker.core.decide(
                    new Decision(job, AckAction.ACK_ACTION_RELEASE, Decision.BACK_OFF, result.reason, null),
                    false,
                    now);
        }
        if (failure instanceof Error) {
            // A missing class or a lack of memory would fail every record, and use up its deliveries.
            worker.core.fail(InternalErrors.of(failure, "processing " + job, Outcome.INDETERMINATE));
        }
    }

    /** Starts closing on a separate thread, because a handler may be the caller. Needs the lock. */
    private void end() {
        if (!isEnding) {
            isEnding = true;
            worker.core.pause(true);
            closer.start();
        }
        worker.wakeAll();
    }

    private void finish() {
        ErrorDetails failure;
        worker.lock();
        try {
            failure = worker.core.failure();
            worker.await(() -> running == 0, HANDLERS_END_NANOS);
        } finally {
            worker.unlock();
        }
        try {
            worker.close();
        } finally {
            // This follows the close, so that an interrupted handler's record is returned, not released.
            threads.forEach(Thread::interrupt);
            context.closed(this);
            if (failure != null) {
                LOG.error("the listener of queue {} failed and has ended: {}", queue, failure.message());
            }
            try {
                DecisionOutcome.complete(ended, failure);
            } finally {
                finished.complete(null);
            }
        }
    }

    @Override
    public boolean isPaused() {
        return isPaused;
    }

    @Override
    public Optional<String> blockedBy() {
        return Optional.empty();
    }

    @Override
    public void pause() {
        isPaused = true;
        worker.event((core, now) -> core.pause(true));
    }

    @Override
    public void resume() {
        isPaused = false;
        worker.event((core, now) -> core.pause(isEnding));
    }

    @Override
    public boolean drain(Duration timeout) {
        if (threads.contains(Thread.currentThread())) {
            throw new IllegalStateException("drain was called from the handler, where it would wait for itself");
        }
        isPaused = true;
        worker.lock();
        try {
            worker.core.pause(true);
            BooleanSupplier isDrained = () -> running == 0 && worker.core.unconfirmed() == 0;
            return worker.await(() -> isEnding || isDrained.getAsBoolean(), TimeUnit.NANOSECONDS.convert(timeout))
                    && !isEnding;
        } finally {
            worker.unlock();
        }
    }

    @Override
    public SubscriptionStats stats() {
        worker.lock();
        try {
            return new SubscriptionStats(
                    worker.confirmed(AckAction.ACK_ACTION_ACCEPT),
                    worker.confirmed(AckAction.ACK_ACTION_RELEASE),
                    worker.confirmed(AckAction.ACK_ACTION_REJECT),
                    0,
                    running + worker.core.unstarted());
        } finally {
            worker.unlock();
        }
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        worker.event((core, now) -> end());
        // Callbacks of the ended future run on the closing thread, which must not wait for itself.
        if (!threads.contains(Thread.currentThread()) && Thread.currentThread() != closer) {
            finished.join();
        }
    }
}
