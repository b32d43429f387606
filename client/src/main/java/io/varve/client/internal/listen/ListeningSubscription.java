// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.Listen;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.Order;
import io.varve.client.Producer;
import io.varve.client.Retry;
import io.varve.client.Serde;
import io.varve.client.Subscription;
import io.varve.client.SubscriptionStats;
import io.varve.client.TopicPartition;
import io.varve.client.Tracing;
import io.varve.client.VarveException;
import io.varve.client.errors.WakeupException;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.Daemons;
import io.varve.client.internal.MembershipSettings;
import io.varve.client.internal.consume.StreamConsumer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link Subscription} with its own consumer. One thread polls, dispatches records, and commits the offsets of processed ones.
 * <i>Thread-safe</i>; mutable fields without a comment belong to that thread.
 */
public final class ListeningSubscription extends PollingSubscription implements ListenerInvoker.Owner {
    private static final Logger log = LoggerFactory.getLogger(ListeningSubscription.class);
    private static final long LONGEST_POLL_MS = 1_000;

    /** How long a close waits for listener calls that are already running. */
    private static final Duration LISTENER_TIMEOUT = Duration.ofSeconds(10);

    private final ClientContext context;
    private final String group;
    private final Collection<String> topics;
    private final Listen options;
    private final ListenerInvoker<?, ?> handler;
    private final StreamConsumer<byte[], byte[]> consumer;
    private final @Nullable DeadLetters deadLetters;
    private final ThreadPoolExecutor workers;
    private final Lanes lanes;
    private final Thread thread;

    /** Above this number of records in flight, the partitions are paused, because another poll could exceed the limit. */
    private final int enoughInFlight;

    private final Map<TopicPartition, OffsetTracker> progress = new HashMap<>();
    private final Map<TopicPartition, Long> committed = new HashMap<>();
    private final List<Handover> handovers = new ArrayList<>();
    private CompletableFuture<Void> committing = CompletableFuture.completedFuture(null);
    private long commitAtNanos = System.nanoTime();

    // Shared with other threads.
    private final AtomicInteger inFlight = new AtomicInteger();

    /** A thread that runs the listener. Unlike on the client's own threads, a send on it may wait for buffer memory. */
    private static final class Worker extends Thread {
        private final Subscription owner;

        Worker(Runnable task, String name, Subscription owner) {
            super(task, name);
            this.owner = owner;
            setDaemon(true);
        }
    }

    /** Starts the subscription at once. */
    public ListeningSubscription(
            ClientContext context,
            ConsumerSettings settings,
            Collection<String> topics,
            Listen options,
            ListenerInvoker<?, ?> handler,
            Supplier<Producer<byte[], byte[]>> producers) {
        super("listener");
        MembershipSettings member = settings.group();
        if (member == null) {
            throw new IllegalArgumentException("a subscription requires a consumer group");
        }
        this.context = context;
        this.group = member.id();
        this.topics = List.copyOf(topics);
        this.options = options;
        this.handler = handler;
        int perPoll = Math.max(1, settings.maxPollRecords() / 2);
        this.enoughInFlight = settings.maxPollRecords() - perPoll;
        this.consumer = part(new StreamConsumer<>(
                context,
                new ConsumerSettings(
                        settings.start(),
                        settings.outOfRange(),
                        perPoll,
                        settings.prefetchBytes(),
                        settings.isolation(),
                        new MembershipSettings(member.id(), member.instanceId(), false, member.maxPollInterval())),
                Serde.bytes(),
                Serde.bytes()));
        this.deadLetters = options.onError().then() == Retry.Then.DEAD_LETTER
                ? new DeadLetters(options.onError().deadLetterTopic(), group, () -> part(producers.get()))
                : null;
        String name = context.threadName("listener");
        AtomicInteger numbers = new AtomicInteger();
        this.workers = new ThreadPoolExecutor(
                options.concurrency(),
                options.concurrency(),
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                task -> new Worker(task, name + "-worker-" + numbers.incrementAndGet(), this),
                new ThreadPoolExecutor.DiscardPolicy());
        this.lanes = new Lanes(workers, context.timer());
        this.thread = Daemons.named(name).newThread(this::run);
        context.opened(this, group);
        thread.start();
    }

    /** Unregisters a resource from the client, so that only this subscription closes it. */
    private <T extends AutoCloseable> T part(T part) {
        context.disown(part);
        return part;
    }

    // ---- the polling thread ----

    private void run() {
        try {
            consumer.subscribe(topics, this);
            while (!closing) {
                hold();
                poll();
                commit();
            }
        } catch (Throwable e) { // Errors are included, because the application waits for the end.
            failed(e);
        } finally {
            end();
        }
    }

    private void poll() {
        try {
            long most = Math.max(1, Math.min(options.commitEvery().toMillis(), LONGEST_POLL_MS));
            for (ConsumerRecord<byte[], byte[]> record :
                    consumer.poll(Duration.ofMillis(most), options.concurrency() > 1)) {
                OffsetTracker of = progress.computeIfAbsent(record.topicPartition(), p -> new OffsetTracker());
                of.handedOut(record.offset());
                inFlight.incrementAndGet();
                lanes.add(lane(record), handler.work(record, of, deadLetters, this));
            }
            // A group that stayed before markers or aborted records would seem to have lost records when retention
            // deletes them.
            consumer.positions()
                    .forEach((partition, position) -> progress.computeIfAbsent(partition, p -> new OffsetTracker())
                            .passed(position.offset()));
        } catch (WakeupException e) {
            log.trace("the poll was woken up", e);
        } catch (VarveException e) {
            if (!e.isRetriable()) {
                throw e;
            }
            log.warn("group {}: the subscription is stalled and keeps retrying: {}", group, e.getMessage());
        }
    }

    /** Returns a key that is equal for records that must be processed in order. */
    private Object lane(ConsumerRecord<byte[], byte[]> record) {
        byte[] key = record.key();
        if (options.orderedBy() == Order.PARTITION) {
            return record.topicPartition();
        }
        return options.orderedBy() == Order.KEY && key != null ? ByteBuffer.wrap(key) : new Object();
    }

    /** Pauses the partitions on request or for backpressure. Polling continues, so that the consumer stays in its group. */
    private void hold() {
        boolean before = held;
        held = true;
        // inFlight is read after the write above, or the last release could fail to wake this thread.
        held = paused || inFlight.get() > enoughInFlight;
        applyHold(before);
    }

    private void commit() {
        if (paused && inFlight.get() == 0 && !drains.isEmpty()) {
            if (commitNow(OffsetTracker.positions(progress))) {
                completeDrains();
            }
        } else if (System.nanoTime() - commitAtNanos >= 0 && committing.isDone()) {
            if (committing.isCompletedExceptionally()) {
                committed.clear(); // Otherwise the commit is not retried until another record is done.
            }
            commitAtNanos = System.nanoTime() + options.commitEvery().toNanos();
            Map<TopicPartition, OffsetAndMetadata> moved = moved();
            if (!moved.isEmpty()) {
                moved.forEach((partition, position) -> committed.put(partition, position.offset()));
                committing = consumer.commitAsync(moved);
                var unused = committing.exceptionally(e -> {
                    warnOfCommit(e);
                    return null;
                });
            }
        }
    }

    /** Commits synchronously, and returns whether that succeeded. */
    private boolean commitNow(Map<TopicPartition, OffsetAndMetadata> positions) {
        try {
            consumer.commit(positions);
            positions.forEach((partition, position) -> committed.put(partition, position.offset()));
            return true;
        } catch (VarveException e) {
            warnOfCommit(e);
            return false;
        }
    }

    private void warnOfCommit(Throwable e) {
        log.warn("group {}: the offset commit failed, so records may be processed twice: {}", group, e.getMessage());
    }

    private Map<TopicPartition, OffsetAndMetadata> moved() {
        Map<TopicPartition, OffsetAndMetadata> moved = OffsetTracker.positions(progress);
        moved.entrySet().removeIf(e -> e.getValue().offset() == committed.getOrDefault(e.getKey(), -1L));
        return moved;
    }

    /** The next owner would repeat the running calls, so it waits for them, for almost as long as the group allows. */
    @Override
    public void onRevoked(Collection<TopicPartition> partitions) {
        Handover handover = handOver(partitions);
        if (closing) {
            finishHandovers();
            commitNow(handover.lastOffsets.join());
            return;
        }
        consumer.releaseAfter(handover.lastOffsets);
        if (!handover.lastOffsets.isDone()) {
            Duration maxPollInterval = consumer.maxPollInterval();
            long waitMs = maxPollInterval.toMillis() / 10 * 9; // The commit needs the rest.
            String limit = "within " + waitMs + " ms of the partition's revocation; set a maxPollInterval above "
                    + maxPollInterval.toMillis() + " ms";
            context.timer().after(TimeUnit.MILLISECONDS.toNanos(waitMs), () -> handover.giveUp(limit));
        }
    }

    @Override
    public void onLost(Collection<TopicPartition> partitions) {
        take(partitions).values().forEach(OffsetTracker::abandon);
    }

    private Handover handOver(Collection<TopicPartition> partitions) {
        Handover handover = new Handover(group, take(partitions));
        handovers.removeIf(earlier -> earlier.lastOffsets.isDone());
        handovers.add(handover);
        return handover;
    }

    private Map<TopicPartition, OffsetTracker> take(Collection<TopicPartition> partitions) {
        Map<TopicPartition, OffsetTracker> taken = new HashMap<>(progress);
        taken.keySet().retainAll(partitions);
        progress.keySet().removeAll(partitions);
        committed.keySet().removeAll(partitions);
        return taken;
    }

    /** Waits for the running calls when the subscription closes. */
    private void finishHandovers() {
        CompletableFuture.allOf(
                        handovers.stream().map(handover -> handover.lastOffsets).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, LISTENER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        String limit = "within " + LISTENER_TIMEOUT.toMillis() + " ms of the close; call drain before close";
        handovers.forEach(handover -> handover.giveUp(limit));
        handovers.clear();
    }

    private void end() {
        try {
            if (progress.isEmpty()) { // Otherwise the close revokes partitions, and waits for all calls together.
                finishHandovers();
            }
            consumer.close();
        } catch (RuntimeException e) {
            log.warn("group {}: the consumer did not close cleanly", group, e);
        }
        workers.shutdownNow();
        if (deadLetters != null) {
            deadLetters.close();
        }
        context.closed(this);
        complete(log, "group " + group + ": the subscription to " + topics);
    }

    // ---- any thread ----

    @Override
    public void released() {
        int left = inFlight.decrementAndGet();
        if (held && (left == enoughInFlight || left == 0)) {
            consumer.wakeup();
        }
    }

    @Override
    public void failed(Throwable why) {
        if (!closing) {
            failure = why;
            closing = true;
            consumer.wakeup();
        }
    }

    @Override
    public Tracing.ProcessSpan trace(ConsumerRecord<?, ?> record) {
        return context.spans().process(group, record);
    }

    @Override
    public SubscriptionStats stats() {
        return handler.stats(inFlight.get());
    }

    @Override
    boolean isInside() {
        return super.isInside() || (Thread.currentThread() instanceof Worker worker && worker.owner == this);
    }

    @Override
    Consumer<?, ?> consumer() {
        return consumer;
    }

    @Override
    Thread thread() {
        return thread;
    }
}
