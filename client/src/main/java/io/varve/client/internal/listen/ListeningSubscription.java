// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.Listen;
import io.varve.client.Order;
import io.varve.client.Producer;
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
import io.varve.client.internal.position.RecordsInProgress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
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
    private final FailurePolicy policy;
    private final ThreadPoolExecutor workers;
    private final Lanes lanes;
    private final Thread thread;

    /** Above this number of records in flight, the partitions are paused, because another poll could exceed the limit. */
    private final int enoughInFlight;

    private final Map<TopicPartition, RunningCalls> calls = new HashMap<>();
    private final Map<Integer, ListenerInvoker<?, ?>.Delivery> lastBatches = new HashMap<>(); // by lane
    private final List<Handover> handovers = new ArrayList<>();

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
        int batchRecords = handler.batching.maxRecords();
        // Each thread can fill its next batch while it processes one.
        this.enoughInFlight = Math.max(
                settings.maxPollRecords() - perPoll, batchRecords == 1 ? 0 : 2 * batchRecords * options.concurrency());
        this.consumer = part(new StreamConsumer<>(
                context,
                new ConsumerSettings(
                        settings.start(),
                        settings.outOfRange(),
                        perPoll,
                        settings.prefetchBytes(),
                        settings.isolation(),
                        new MembershipSettings(
                                member.id(), member.instanceId(), options.commitEvery(), member.maxPollInterval())),
                Serde.bytes(),
                Serde.bytes()));
        this.policy = new FailurePolicy(context, group, options.onError(), producers);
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
            policy.subscribe(consumer, topics, this);
            while (!closing) {
                hold();
                poll();
                if (paused && inFlight.get() == 0 && !drains.isEmpty() && commitNow()) {
                    completeDrains();
                }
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
            consumer.take(Duration.ofMillis(most), options.concurrency() > 1).forEach(this::dispatch);
            stall = null;
        } catch (WakeupException e) {
            log.trace("the poll was woken up", e);
        } catch (VarveException e) {
            if (!e.isRetriable()) {
                throw e;
            }
            stall = e.getMessage();
            log.warn("group {}: the subscription is stalled and keeps retrying: {}", group, e.getMessage());
        }
    }

    private void dispatch(TopicPartition partition, List<ConsumerRecord<byte[], byte[]>> records) {
        RunningCalls running = calls.computeIfAbsent(
                partition, p -> new RunningCalls(consumer.core().get(p)));
        RecordsInProgress progress = running.position.lastReturned();
        inFlight.addAndGet(records.size());
        for (int i = 0; i < records.size(); i++) {
            int index = i;
            ConsumerRecord<byte[], byte[]> record = records.get(i);
            var item = new ListenerInvoker.Item(policy.original(record), running, () -> progress.finish(index));
            if (handler.batching.maxRecords() == 1) {
                lanes.add(lane(record), handler.deliver(item, policy, this));
            } else {
                addToBatch(batchLane(record), item);
            }
        }
    }

    private void addToBatch(int lane, ListenerInvoker.Item item) {
        var last = lastBatches.get(lane);
        if (last == null || !last.tryAdd(item)) {
            var next = handler.deliver(item, policy, this);
            lastBatches.put(lane, next);
            lanes.add(lane, next);
        }
    }

    /** Batches have one lane for each thread, so that they fill from several partitions or keys. */
    private int batchLane(ConsumerRecord<byte[], byte[]> record) {
        long number = record.topic().hashCode() + (long) record.partition();
        if (options.orderedBy() == Order.KEY && record.key() != null) {
            number = Arrays.hashCode(record.key());
        } else if (options.orderedBy() != Order.PARTITION) {
            number += record.offset() / handler.batching.maxRecords();
        }
        return Math.floorMod(number, options.concurrency());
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

    /** Commits synchronously, and returns whether that succeeded. */
    private boolean commitNow() {
        try {
            consumer.commitProgress();
            return true;
        } catch (VarveException e) {
            log.warn(
                    "group {}: the offset commit failed, so records may be processed twice: {}", group, e.getMessage());
            return false;
        }
    }

    /** The next owner would repeat the running calls, so it waits for them, for almost as long as the group allows. */
    @Override
    public void onRevoked(Collection<TopicPartition> partitions) {
        Handover handover = handOver(partitions);
        if (closing) {
            finishHandovers();
            commitNow();
            return;
        }
        consumer.releaseAfter(handover.ended);
        if (!handover.ended.isDone()) {
            Duration maxPollInterval = consumer.maxPollInterval();
            long waitMs = maxPollInterval.toMillis() / 10 * 9; // The commit needs the rest.
            String limit = "within " + waitMs + " ms of the partition's revocation; set a maxPollInterval above "
                    + maxPollInterval.toMillis() + " ms";
            context.timer().after(TimeUnit.MILLISECONDS.toNanos(waitMs), () -> handover.giveUp(limit));
        }
    }

    @Override
    public void onLost(Collection<TopicPartition> partitions) {
        take(partitions).forEach(RunningCalls::abandon);
        handovers.forEach(handover -> handover.ended.complete(null)); // Their commits would be refused too.
    }

    private Handover handOver(Collection<TopicPartition> partitions) {
        Handover handover = new Handover(group, take(partitions));
        handovers.removeIf(earlier -> earlier.ended.isDone());
        handovers.add(handover);
        return handover;
    }

    private List<RunningCalls> take(Collection<TopicPartition> partitions) {
        return partitions.stream().map(calls::remove).filter(Objects::nonNull).toList();
    }

    /** Waits for the running calls when the subscription closes. */
    private void finishHandovers() {
        CompletableFuture.allOf(
                        handovers.stream().map(handover -> handover.ended).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, LISTENER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        String limit = "within " + LISTENER_TIMEOUT.toMillis() + " ms of the close; call drain before close";
        handovers.forEach(handover -> handover.giveUp(limit));
        handovers.clear();
    }

    private void end() {
        try {
            if (calls.isEmpty()) { // Otherwise the close revokes partitions, and waits for all calls together.
                finishHandovers();
            }
            consumer.close();
        } catch (RuntimeException e) {
            log.warn("group {}: the consumer did not close cleanly", group, e);
        }
        workers.shutdownNow();
        policy.close();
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
    public Optional<String> blockedBy() {
        return handler.blockedBy().or(super::blockedBy);
    }

    @Override
    public Tracing.ProcessSpan trace(ConsumerRecord<?, ?> record) {
        return context.spans().process(group, record);
    }

    @Override
    public SubscriptionStats stats() {
        return policy.stats(handler.done(), 0, inFlight.get());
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
