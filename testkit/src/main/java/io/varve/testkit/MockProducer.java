// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import io.varve.client.ConditionalAppend;
import io.varve.client.ErrorCode;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.PartitionInfo;
import io.varve.client.Producer;
import io.varve.client.ProducerMetrics;
import io.varve.client.ProducerRecord;
import io.varve.client.ReadPosition;
import io.varve.client.RecordMetadata;
import io.varve.client.SendCallback;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.Transaction;
import io.varve.client.VarveException;
import io.varve.client.errors.InvalidRequestException;
import io.varve.client.errors.SerializationException;
import io.varve.client.internal.SendFailures;
import io.varve.record.Murmur2;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory {@link Producer} for unit tests. It serializes records and maps keys to partitions like a real producer.
 * Every topic exists, with one partition unless {@link #partitions} sets another number. Sends succeed immediately,
 * unless {@link #hold} was called. Callbacks run on the thread that completes the send. <i>Thread-safe.</i>
 */
public final class MockProducer<K, V> implements Producer<K, V> {
    private final Serde<K> keys;
    private final Serde<V> values;
    private final SendFailures untaken = new SendFailures();
    private final Set<Thread> inCallback = ConcurrentHashMap.newKeySet();

    // All guarded by this.
    private final Map<String, Integer> partitions = new HashMap<>();
    private final Map<TopicPartition, Long> endOffsets = new HashMap<>();
    private final List<ProducerRecord<K, V>> stored = new ArrayList<>();
    private final Queue<Send<K, V>> waiting = new ArrayDeque<>();
    private final Queue<VarveException> failures = new ArrayDeque<>();
    private final List<ProducerRecord<K, V>> uncommitted = new ArrayList<>();
    private final Set<TopicPartition> inTransaction = new HashSet<>();
    private final Map<String, Map<TopicPartition, OffsetAndMetadata>> committedOffsets = new HashMap<>();
    private final Queue<VarveException> commitFailures = new ArrayDeque<>();
    private @Nullable MockTransaction<K, V> transaction;
    private boolean transactional;
    private boolean fenced;
    private long sent;
    private long failed;
    private long bytes;
    private final Map<List<?>, Long> keyEnds = new HashMap<>();
    private boolean holds;
    private boolean closed;

    private record Send<K, V>(
            ProducerRecord<K, V> record, int partition, int bytes, CompletableFuture<RecordMetadata> outcome) {}

    /** Creates a mock that serializes keys and values with the given serdes. */
    public MockProducer(Serde<K> keys, Serde<V> values) {
        this.keys = keys;
        this.values = values;
    }

    /**
     * Sets the number of partitions of a topic.
     *
     * @throws IllegalArgumentException if the count is less than 1
     */
    public synchronized MockProducer<K, V> partitions(String topic, int count) {
        if (count < 1) {
            throw new IllegalArgumentException("topic " + topic + " needs at least 1 partition, not " + count);
        }
        partitions.put(topic, count);
        return this;
    }

    /**
     * Leaves subsequent sends pending. They complete when the test calls {@link #completeNext} or {@link #failNext}, or
     * when {@link #flush}, {@link #sendSync} or {@link #close()} is called.
     */
    public synchronized MockProducer<K, V> hold() {
        holds = true;
        return this;
    }

    /** Makes the producer transactional, so that it sends only through {@link #begin}. */
    public synchronized MockProducer<K, V> transactional() {
        transactional = true;
        return this;
    }

    /**
     * Makes the next commit throw the exception. Only a commit may follow if its outcome is indeterminate, and only an
     * abort otherwise.
     */
    public synchronized void failNextCommit(VarveException error) {
        commitFailures.add(error);
    }

    /** Acts as if another producer had started with the same transactional id. */
    public synchronized void fence() {
        fenced = true;
        if (transaction != null) {
            transaction.failed(MockErrors.fenced());
        }
    }

    /** Returns the offsets that committed transactions have stored for a group. */
    public synchronized Map<TopicPartition, OffsetAndMetadata> committedOffsets(String group) {
        return Map.copyOf(committedOffsets.getOrDefault(group, Map.of()));
    }

    /**
     * Returns the records that were sent successfully, in the order in which they completed. The records of a
     * transaction appear when it commits.
     */
    public synchronized List<ProducerRecord<K, V>> history() {
        return List.copyOf(stored);
    }

    /** Completes the oldest pending send successfully. Returns false if no send is pending. */
    public boolean completeNext() {
        Send<K, V> next;
        RecordMetadata place;
        synchronized (this) {
            next = waiting.poll();
            if (next == null) {
                return false;
            }
            place = store(next);
        }
        complete(() -> next.outcome().complete(place));
        return true;
    }

    /** Fails the oldest pending send, or else the next send, with the given exception. See {@link MockErrors}. */
    public void failNext(VarveException error) {
        Send<K, V> next;
        synchronized (this) {
            next = waiting.poll();
            if (next == null) {
                failures.add(error);
                return;
            }
            failed(error);
        }
        complete(() -> next.outcome().completeExceptionally(error));
    }

    /** A transaction's sends have only futures, so their dependents are its callbacks. */
    private void complete(Runnable completion) {
        if (isTransactional()) {
            asCallback(completion);
        } else {
            completion.run();
        }
    }

    private synchronized boolean isTransactional() {
        return transactional;
    }

    /** Returns true if the producer has been closed. */
    public synchronized boolean isClosed() {
        return closed;
    }

    @Override
    public synchronized CompletableFuture<RecordMetadata> send(ProducerRecord<K, V> record) {
        if (transactional) {
            throw new IllegalStateException(
                    "the producer sends only in transactions: call begin(), and send through the Transaction");
        }
        return accept(record);
    }

    @Override
    public synchronized Transaction<K, V> begin() {
        forbidInCallback("begin");
        requireOpen();
        if (!transactional) {
            throw new IllegalStateException(
                    "begin requires a transactional producer: call transactional() on the mock");
        }
        if (fenced) {
            throw MockErrors.fenced();
        }
        if (transaction != null) {
            transaction.finishForNext();
        }
        transaction = new MockTransaction<>(this);
        return transaction;
    }

    /** Appends at once, after all pending sends, even if sends are held. */
    @Override
    public synchronized CompletableFuture<RecordMetadata> sendIf(ConditionalAppend<K, V> append) {
        requireOpen();
        if (transactional) {
            throw new IllegalStateException("a conditional append requires a producer without transactions");
        }
        completeAll();
        try {
            List<Send<K, V>> sends = placed(append);
            if (!failures.isEmpty()) {
                throw failures.remove();
            }
            TopicPartition partition = TopicPartition.of(
                    append.records().get(0).topic(), sends.get(0).partition());
            long end = endOffsets.getOrDefault(partition, 0L);
            ReadPosition position = append.unchangedSince();
            long keyEnd = keyEnds.getOrDefault(keyOf(append.records().get(0)), 0L);
            if (position != null && keyEnd > position.offset()) {
                throw MockErrors.keyConflict(partition, position.offset(), keyEnd);
            }
            if (position == null && end != append.expectedOffset()) {
                throw MockErrors.unexpectedEnd(partition, append.expectedOffset(), end);
            }
            sends.forEach(send -> send.outcome().complete(store(send)));
            return sends.get(sends.size() - 1).outcome();
        } catch (VarveException e) {
            failed += append.records().size();
            return failedFuture(e);
        }
    }

    @Override
    public RecordMetadata sendIfSync(ConditionalAppend<K, V> append) {
        forbidInCallback("sendIfSync");
        return join(sendIf(append));
    }

    private List<Send<K, V>> placed(ConditionalAppend<K, V> append) {
        List<Integer> chosen = append.records().stream()
                .filter(record -> record.partition() != null
                        || record.key() != null
                        || partitions.getOrDefault(record.topic(), 1) == 1)
                .map(record -> placed(record).partition())
                .distinct()
                .toList();
        if (chosen.size() != 1) {
            throw new InvalidRequestException(MockErrors.refusal(
                    ErrorCode.INVALID_ARGUMENT,
                    "INVALID_REQUEST",
                    "a conditional append writes to one partition, but its records lead to partitions " + chosen));
        }
        return append.records().stream()
                .map(record -> new Send<>(record, chosen.get(0), placed(record).bytes(), newFuture()))
                .toList();
    }

    synchronized @Nullable VarveException commitFailure() {
        return fenced ? MockErrors.fenced() : commitFailures.poll();
    }

    /** Ends the transaction. As on a node, a marker takes one offset in each of its partitions. */
    synchronized void ended(boolean committed, Map<String, Map<TopicPartition, OffsetAndMetadata>> offsets) {
        if (committed) {
            stored.addAll(uncommitted);
            offsets.forEach((group, more) -> committedOffsets
                    .computeIfAbsent(group, id -> new HashMap<>())
                    .putAll(more));
        }
        inTransaction.forEach(partition -> endOffsets.merge(partition, 1L, Long::sum));
        inTransaction.clear();
        uncommitted.clear();
        transaction = null;
        while (!waiting.isEmpty()) {
            failNext(MockErrors.transactionAborted());
        }
    }

    private void failed(VarveException error) {
        failed++;
        if (transaction != null) {
            transaction.failed(error);
        }
    }

    /** A transaction reports the failures of its records when it commits. */
    private CompletableFuture<RecordMetadata> newFuture() {
        return isTransactional() ? new CompletableFuture<>() : untaken.newFuture();
    }

    private CompletableFuture<RecordMetadata> failedFuture(VarveException error) {
        CompletableFuture<RecordMetadata> future = newFuture();
        future.completeExceptionally(error);
        return future;
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the producer is closed");
        }
    }

    synchronized CompletableFuture<RecordMetadata> accept(ProducerRecord<K, V> record) {
        requireOpen();
        try {
            Send<K, V> send = placed(record);
            if (!failures.isEmpty()) {
                throw failures.remove();
            }
            if (holds) {
                waiting.add(send);
            } else {
                send.outcome().complete(store(send));
            }
            return send.outcome();
        } catch (VarveException e) {
            failed(e);
            return failedFuture(e);
        }
    }

    @Override
    public void send(ProducerRecord<K, V> record, SendCallback callback) {
        var unused = send(record)
                .whenComplete((place, error) -> asCallback(() -> callback.onCompletion(place, (VarveException) error)));
    }

    private void asCallback(Runnable callback) {
        boolean isOutermost = inCallback.add(Thread.currentThread());
        try {
            callback.run();
        } finally {
            if (isOutermost) {
                inCallback.remove(Thread.currentThread());
            }
        }
    }

    void forbidInCallback(String method) {
        if (inCallback.contains(Thread.currentThread())) {
            throw new IllegalStateException(method + " would deadlock inside a send callback");
        }
    }

    private Send<K, V> placed(ProducerRecord<K, V> record) {
        byte[] key = serialized(keys, record.topic(), record.key());
        byte[] value = serialized(values, record.topic(), record.value());
        int count = partitions.getOrDefault(record.topic(), 1);
        int partition =
                Objects.requireNonNullElse(record.partition(), key == null ? 0 : Murmur2.partitionOf(key, count));
        if (partition >= count) {
            throw MockErrors.unknown(
                    "partition " + partition + " among the " + count + " partitions of topic " + record.topic());
        }
        return new Send<>(
                record, partition, (key == null ? 0 : key.length) + (value == null ? 0 : value.length), newFuture());
    }

    private static <T> byte @Nullable [] serialized(Serde<T> serde, String topic, @Nullable T data) {
        try {
            return data == null ? null : serde.serialize(topic, data);
        } catch (VarveException e) {
            throw e;
        } catch (RuntimeException e) {
            throw new SerializationException(MockErrors.refusal(
                    ErrorCode.INVALID_ARGUMENT,
                    "SERIALIZATION",
                    "a record for topic " + topic + " could not be serialized: " + e));
        }
    }

    private List<?> keyOf(ProducerRecord<K, V> record) {
        K key = record.key();
        return key == null
                ? List.of()
                : List.of(
                        record.topic(),
                        ByteBuffer.wrap(keys.serialize(record.topic(), key).clone()));
    }

    private RecordMetadata store(Send<K, V> send) {
        ProducerRecord<K, V> record = send.record();
        sent++;
        if (transactional) {
            uncommitted.add(record);
            inTransaction.add(TopicPartition.of(record.topic(), send.partition()));
        } else {
            stored.add(record);
        }
        bytes += send.bytes();
        long end = endOffsets.merge(TopicPartition.of(record.topic(), send.partition()), 1L, Long::sum);
        keyEnds.put(keyOf(record), end);
        return new RecordMetadata(
                record.topic(),
                send.partition(),
                end - 1,
                Objects.requireNonNullElseGet(record.timestampMs(), System::currentTimeMillis));
    }

    @Override
    public RecordMetadata sendSync(ProducerRecord<K, V> record) {
        forbidInCallback("sendSync");
        CompletableFuture<RecordMetadata> outcome = send(record);
        flush();
        return join(outcome);
    }

    private static RecordMetadata join(CompletableFuture<RecordMetadata> outcome) {
        try {
            return outcome.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof VarveException failure ? failure : e;
        }
    }

    @Override
    public List<CompletableFuture<RecordMetadata>> sendAll(List<ProducerRecord<K, V>> records) {
        return records.stream().map(this::send).toList();
    }

    @Override
    public void flush() {
        forbidInCallback("flush");
        completeAll();
    }

    private void completeAll() {
        while (completeNext()) {
            // callbacks may send more
        }
    }

    @Override
    public synchronized List<PartitionInfo> partitionsFor(String topic) {
        return IntStream.range(0, partitions.getOrDefault(topic, 1))
                .mapToObj(number -> new PartitionInfo(topic, number, 1, 1, List.of(1), List.of(1)))
                .toList();
    }

    /** Returns the counters. Each record counts as one batch, whose size is that of its key and value. */
    @Override
    public synchronized ProducerMetrics metrics() {
        return new ProducerMetrics(
                sent,
                failed,
                sent,
                0,
                bytes,
                waiting.stream().mapToLong(Send::bytes).sum());
    }

    /** Completes the pending sends. Like a real producer, it then throws a failure that no callback or caller has taken. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            if (transaction != null) {
                transaction.end();
            }
        }
        completeAll();
        untaken.throwUntaken();
    }

    /** Closes the producer. Pending sends fail if the timeout is zero, and succeed otherwise. */
    @Override
    public void close(Duration timeout) {
        synchronized (this) {
            closed = true;
            while (timeout.isZero() && !waiting.isEmpty()) {
                failNext(MockErrors.timeout());
            }
        }
        close();
    }
}
