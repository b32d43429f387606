// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.Acks;
import io.varve.client.ConditionalAppend;
import io.varve.client.ErrorCode;
import io.varve.client.Header;
import io.varve.client.PartitionInfo;
import io.varve.client.Producer;
import io.varve.client.ProducerMetrics;
import io.varve.client.ProducerRecord;
import io.varve.client.ReadPosition;
import io.varve.client.RecordMetadata;
import io.varve.client.SendCallback;
import io.varve.client.Serde;
import io.varve.client.Tracing;
import io.varve.client.Transaction;
import io.varve.client.VarveException;
import io.varve.client.errors.SerializationException;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.ExitHook;
import io.varve.client.internal.ProducerSettings;
import io.varve.client.internal.SendFailures;
import io.varve.client.internal.TransactionSettings;
import io.varve.client.internal.Waits;
import io.varve.proto.v1.PartitionMetadata;
import io.varve.proto.v1.TopicMetadata;
import io.varve.record.KeyCondition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** {@link Producer} over Produce streams. <i>Thread-safe.</i> */
public final class StreamProducer<K, V> implements Producer<K, V>, ExitHook.Sending {
    private static final Duration THREADS_END = Duration.ofSeconds(5);

    /** A callback that calls {@code System.exit} never returns, so the exit hardly waits for callbacks. */
    private static final Duration CALLBACKS_AT_EXIT = Duration.ofSeconds(1);

    private final ClientContext context;
    private final ProducerSettings settings;
    private final Serde<K> keySerde;
    private final Serde<V> valueSerde;
    private final ProducerBuffer budget;
    private final BufferBackpressure backpressure;
    private final Counts counts = new Counts();
    private final Callbacks callbacks;
    private final Map<String, TopicBuffers> topics = new ConcurrentHashMap<>();
    private final Sender sender;
    private final SendFailures failures = new SendFailures();
    private final AtomicLong exitDelayNanos = new AtomicLong();
    private final @Nullable ProducerTransactions<K, V> transactions;
    private volatile boolean closed;

    public StreamProducer(
            ClientContext context,
            ProducerSettings settings,
            @Nullable TransactionSettings transactional,
            Serde<K> keySerde,
            Serde<V> valueSerde) {
        this.context = context;
        this.settings = settings;
        this.keySerde = keySerde;
        this.valueSerde = valueSerde;
        this.budget = new ProducerBuffer(settings.bufferMemoryBytes());
        this.backpressure = new BufferBackpressure(budget, settings.waitPolicy());
        String name = context.threadName("producer");
        this.callbacks = new Callbacks(name + "-callbacks");
        TransactionCalls calls = transactional == null ? null : new TransactionCalls(context, transactional);
        this.sender = new Sender(context, settings, callbacks, budget, backpressure, counts, topics, calls);
        this.transactions = calls == null
                ? null
                : new ProducerTransactions<>(
                        context,
                        calls,
                        sender,
                        callbacks,
                        settings.deliveryTimeout(),
                        (record, callback) -> buffer(record, callback, false));
        context.opened(this);
        sender.start();
    }

    @Override
    public CompletableFuture<RecordMetadata> send(ProducerRecord<K, V> record) {
        CompletableFuture<RecordMetadata> future = submit(record);
        sendIfExiting();
        return future;
    }

    private CompletableFuture<RecordMetadata> submit(ProducerRecord<K, V> record) {
        CompletableFuture<RecordMetadata> future = failures.newFuture();
        VarveException error = take(record, future, false);
        if (error != null) {
            future.completeExceptionally(error);
        }
        return future;
    }

    @Override
    public void send(ProducerRecord<K, V> record, SendCallback callback) {
        VarveException error = take(record, callback, false);
        if (error != null) {
            callbacks.refuse(callback, error);
        }
        sendIfExiting();
    }

    @Override
    public RecordMetadata sendSync(ProducerRecord<K, V> record) {
        callbacks.forbid("sendSync");
        CompletableFuture<RecordMetadata> future = new Waiters.Blocking();
        VarveException error = take(record, future, true);
        if (error != null) {
            throw error;
        }
        return ClientContext.await(future);
    }

    @Override
    public List<CompletableFuture<RecordMetadata>> sendAll(List<ProducerRecord<K, V>> records) {
        List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>(records.size());
        for (ProducerRecord<K, V> record : records) {
            futures.add(submit(record));
        }
        sendIfExiting();
        return futures;
    }

    @Override
    public Transaction<K, V> begin() {
        requireOpen();
        if (transactions == null) {
            throw new IllegalStateException(
                    "begin requires a transactional id: build the producer with transactionalId(...)");
        }
        return transactions.begin();
    }

    @Override
    public CompletableFuture<RecordMetadata> sendIf(ConditionalAppend<K, V> append) {
        CompletableFuture<RecordMetadata> future = failures.newFuture(submit(append, false));
        sendIfExiting();
        return future;
    }

    private CompletableFuture<RecordMetadata> submit(ConditionalAppend<K, V> append, boolean isBlocking) {
        requireOpen();
        if (!settings.idempotent() || transactions != null) {
            throw new IllegalStateException(
                    "a conditional append requires an idempotent producer with acks=all and without a transactional id");
        }
        List<ProducerRecord<K, V>> records = append.records();
        TracedAppend traced = new TracedAppend(context.spans(), records);
        try {
            ReadPosition position = append.unchangedSince();
            ConditionalBatch batch = new ConditionalBatch(
                    position == null ? append.expectedOffset() : KeyCondition.AS_END_OFFSET,
                    IntStream.range(0, records.size())
                            .mapToObj(i -> serialize(
                                    records.get(i),
                                    ClientHeaders.withCondition(traced.headers(i), i == 0 ? position : null)))
                            .toList(),
                    isBlocking && traced.isEmpty());
            VarveException error = buffers(records.get(0).topic()).add(batch);
            if (error != null) {
                throw error;
            }
            return traced.endWith(batch.result);
        } catch (VarveException e) {
            counts.recordsFailed.add(records.size());
            return traced.endWith(CompletableFuture.failedFuture(e));
        }
    }

    @Override
    public RecordMetadata sendIfSync(ConditionalAppend<K, V> append) {
        callbacks.forbid("sendIfSync");
        return ClientContext.await(submit(append, true));
    }

    private ConditionalBatch.Item serialize(ProducerRecord<K, V> record, List<Header> headers) {
        try {
            K key = record.key();
            V value = record.value();
            return new ConditionalBatch.Item(
                    record.partition(),
                    timestampMs(record),
                    TopicBuffers.copy(key == null ? null : keySerde.serialize(record.topic(), key)),
                    TopicBuffers.copy(value == null ? null : valueSerde.serialize(record.topic(), value)),
                    headers);
        } catch (RuntimeException e) {
            throw notSerialized(record.topic(), e);
        }
    }

    private static long timestampMs(ProducerRecord<?, ?> record) {
        Long given = record.timestampMs();
        return given == null ? System.currentTimeMillis() : given;
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the producer is closed");
        }
    }

    private @Nullable VarveException take(ProducerRecord<K, V> record, Object waiter, boolean hurry) {
        if (transactions != null) {
            throw new IllegalStateException("the producer has the transactional id " + transactions.id()
                    + ", so it sends only in transactions: call begin(), and send through the Transaction");
        }
        return buffer(record, waiter, hurry);
    }

    private @Nullable VarveException buffer(ProducerRecord<K, V> record, Object waiter, boolean hurry) {
        requireOpen();
        Tracing.SendSpan span = context.spans().send(record);
        if (span == null) {
            return buffer(record, record.headers(), waiter, hurry);
        }
        TracedSend traced = new TracedSend(context.spans(), span, waiter);
        try {
            VarveException error = buffer(record, span.headers(), traced, hurry);
            if (error != null) {
                traced.refused(error);
            }
            return error;
        } catch (RuntimeException | Error e) {
            traced.refused(e);
            throw e;
        }
    }

    private @Nullable VarveException buffer(
            ProducerRecord<K, V> record, List<Header> headers, Object waiter, boolean hurry) {
        String topic = record.topic();
        byte[] key;
        byte[] value;
        try {
            K k = record.key();
            V v = record.value();
            key = k == null ? null : keySerde.serialize(topic, k);
            value = v == null ? null : valueSerde.serialize(topic, v);
        } catch (RuntimeException e) {
            return notSerialized(topic, e);
        }
        VarveException error =
                buffers(topic).add(record.partition(), timestampMs(record), key, value, headers, waiter, hurry);
        if (error != null) {
            counts.recordsFailed.increment();
        }
        return error;
    }

    private TopicBuffers buffers(String topic) {
        TopicBuffers known = topics.get(topic);
        return known != null ? known : sender.buffers(topic);
    }

    private static VarveException notSerialized(String topic, RuntimeException e) {
        return e instanceof VarveException known
                ? known
                : new SerializationException(Errors.local(
                        ErrorCode.INVALID_ARGUMENT,
                        "SERIALIZATION",
                        "a record for topic " + topic + " could not be serialized: " + e,
                        ""));
    }

    @Override
    public void flush() {
        callbacks.forbid("flush");
        try {
            flush(true, System.nanoTime(), Long.MAX_VALUE);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Exceptions.of(Errors.local(ErrorCode.CANCELLED, "INTERRUPTED", "interrupted while flushing", ""));
        }
    }

    /**
     * Sends the pending records, and waits for their outcomes until the timeout expires.
     *
     * @param withCallbacks whether to wait until the outcomes are reported too
     */
    private void flush(boolean withCallbacks, long start, long timeoutNanos) throws InterruptedException {
        int reroutes;
        do {
            reroutes = counts.reroutes.get();
            for (TopicBuffers topic : topics.values()) {
                await(topic.routed(), start, timeoutNanos);
            }
            List<RecordBatch> open = List.copyOf(sender.incomplete());
            topics.values().forEach(this::hurry);
            for (RecordBatch batch : open) {
                await(withCallbacks ? batch.done : batch.settled, start, timeoutNanos);
            }
        } while (reroutes != counts.reroutes.get());
        if (withCallbacks) {
            await(callbacks.refusalsReported(), start, timeoutNanos);
        }
    }

    private void hurry(TopicBuffers topic) {
        for (PartitionBuffer buffer : topic.partitions()) {
            if (buffer.hurry()) {
                sender.look(buffer);
            }
        }
    }

    private static void await(CompletableFuture<Void> done, long startNanos, long timeoutNanos)
            throws InterruptedException {
        try {
            long left = timeoutNanos - (System.nanoTime() - startNanos);
            done.get(Math.max(left, 0), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            // The later waits of the caller end at once too.
        } catch (ExecutionException e) {
            throw new IllegalStateException("a flush future failed", e);
        }
    }

    @Override
    public List<PartitionInfo> partitionsFor(String topic) {
        TopicMetadata metadata = ClientContext.await(context.cluster().refresh(topic));
        if (metadata.hasError()) {
            throw Exceptions.of(Errors.of(metadata.getError()));
        }
        return metadata.getPartitionsList().stream()
                .sorted(Comparator.comparingInt(PartitionMetadata::getPartition))
                .map(p -> new PartitionInfo(
                        topic,
                        p.getPartition(),
                        p.getLeader(),
                        p.getLeaderEpoch(),
                        p.getReplicasList(),
                        p.getIsrList()))
                .toList();
    }

    @Override
    public ProducerMetrics metrics() {
        return counts.snapshot(budget.usedBytes());
    }

    @Override
    public void close() {
        close(settings.deliveryTimeout());
    }

    @Override
    public void close(Duration timeout) {
        closed = true;
        backpressure.close(TopicBuffers.closed()); // Sends that wait for memory fail, and are not flushed.
        if (transactions != null && callbacks.isCurrentThread()) {
            // A transaction ends only after the callbacks of its records.
            context.closeLater(() -> close(timeout));
            return;
        }
        try {
            long start = System.nanoTime();
            if (!sender.ended().isDone()) {
                Waits.despiteInterrupts(() -> drain(start, timeout.toNanos()));
            }
            sender.stop(TopicBuffers.closed());
            long stopped = System.nanoTime();
            Waits.despiteInterrupts(() -> await(sender.ended(), stopped, THREADS_END.toNanos()));
        } finally {
            if (transactions != null) {
                transactions.shutDown(TopicBuffers.closed());
            }
            callbacks.close(sender.ended(), THREADS_END);
            context.closed(this);
        }
        failures.throwUntaken();
    }

    private void drain(long start, long timeoutNanos) throws InterruptedException {
        if (transactions != null) {
            transactions.finish(timeoutNanos - (System.nanoTime() - start));
        } else {
            flush(!callbacks.isCurrentThread(), start, timeoutNanos);
        }
        if (settings.acks() == Acks.NONE) { // Completed batches may still be in flight.
            await(sender.finish(), start, timeoutNanos);
        }
    }

    @Override
    public void sendAtExit() {
        if (transactions == null) { // A commit waits for its own records, and the others will be aborted.
            delayExit();
            long start = System.nanoTime();
            Waits.despiteInterrupts(() -> flush(true, start, CALLBACKS_AT_EXIT.toNanos()));
            failures.throwUntaken();
        }
    }

    /** After the client's shutdown hook, the JVM may halt as soon as the caller continues. */
    private void sendIfExiting() {
        if (ExitHook.isLate()) {
            delayExit();
        }
    }

    /** Waits for the pending records. All these waits together take one delivery timeout at most. */
    private void delayExit() {
        long start = System.nanoTime();
        long leftNanos = settings.deliveryTimeout().toNanos() - exitDelayNanos.get();
        if (leftNanos > 0) {
            Waits.despiteInterrupts(() -> flush(false, start, leftNanos));
            exitDelayNanos.addAndGet(System.nanoTime() - start);
        }
    }
}
