// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import io.varve.client.Consumer;
import io.varve.client.ConsumerGroupMetadata;
import io.varve.client.ConsumerMetrics;
import io.varve.client.ConsumerRecord;
import io.varve.client.ConsumerRecords;
import io.varve.client.ErrorCode;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.OffsetAndTimestamp;
import io.varve.client.ProducerRecord;
import io.varve.client.ReadPosition;
import io.varve.client.RebalanceListener;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.client.errors.InterruptException;
import io.varve.client.errors.UnknownMemberIdException;
import io.varve.client.errors.WakeupException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory {@link Consumer} for unit tests, which returns the records that the test {@linkplain #add adds}. Records
 * are retained, so a seek can read them again. A partition starts at its committed offset, or else at its first record.
 * A subscribed mock is the only member of its group and is assigned all partitions of its topics until the test calls
 * {@link #rebalance}. A poll returns at most 500 records. <i>Thread-safe.</i>
 */
public final class MockConsumer<K, V> implements Consumer<K, V> {
    private static final int POLL_RECORDS = 500;

    // All guarded by this.
    private final Map<TopicPartition, NavigableMap<Long, ConsumerRecord<K, V>>> logs = new LinkedHashMap<>();
    private final Map<TopicPartition, Long> positions = new LinkedHashMap<>(); // of all that are assigned
    private final Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();
    private final Set<TopicPartition> paused = new HashSet<>();
    private final Queue<VarveException> pollFailures = new ArrayDeque<>();
    private final Queue<VarveException> commitFailures = new ArrayDeque<>();
    private @Nullable Predicate<String> subscription;
    private RebalanceListener listener = new RebalanceListener() {};
    private @Nullable List<TopicPartition> share; // null: all
    private int epoch;
    private long consumed;
    private boolean telling;
    private boolean woken;
    private boolean closed;

    /** Appends a record to partition 0 of the topic. */
    public void add(String topic, @Nullable K key, @Nullable V value) {
        add(ProducerRecord.of(topic, key, value));
    }

    /**
     * Appends a record to the partition that it specifies, or else to partition 0. The record can come from
     * {@link MockProducer#history}, for example.
     */
    public synchronized void add(ProducerRecord<K, V> record) {
        int partition = Objects.requireNonNullElse(record.partition(), 0);
        add(new ConsumerRecord<>(
                record.topic(),
                partition,
                end(TopicPartition.of(record.topic(), partition)),
                Objects.requireNonNullElseGet(record.timestampMs(), System::currentTimeMillis),
                1,
                record.key(),
                record.value(),
                record.headers()));
    }

    /**
     * Appends a record with its own offset. Offsets must increase, and may have gaps.
     *
     * @throws IllegalArgumentException if the offset is not greater than the partition's last offset
     */
    public synchronized void add(ConsumerRecord<K, V> record) {
        TopicPartition partition = record.topicPartition();
        if (record.offset() < end(partition)) {
            throw new IllegalArgumentException("the next offset of " + partition + " must be at least " + end(partition)
                    + ", not " + record.offset());
        }
        logs.computeIfAbsent(partition, any -> new TreeMap<>()).put(record.offset(), record);
        notifyAll();
    }

    /**
     * Simulates a rebalance. The next poll changes the assignment to those of the given partitions that belong to
     * subscribed topics, and calls the rebalance listener.
     */
    public synchronized void rebalance(Collection<TopicPartition> partitions) {
        share = List.copyOf(partitions);
        notifyAll();
    }

    /** Makes a blocked poll, or else the next one, throw the given exception. See {@link MockErrors}. */
    public synchronized void failNextPoll(VarveException error) {
        pollFailures.add(error);
        notifyAll();
    }

    /** Makes the next commit fail with the given exception, without storing any offsets. */
    public synchronized void failNextCommit(VarveException error) {
        commitFailures.add(error);
    }

    /** Returns true if the consumer has been closed. */
    public synchronized boolean isClosed() {
        return closed;
    }

    @Override
    public synchronized void assign(Collection<TopicPartition> partitions) {
        requireOpen();
        if (subscription != null) {
            throw new IllegalStateException("the consumer is subscribed: call unsubscribe before assign");
        }
        own(partitions);
    }

    private void own(Collection<TopicPartition> partitions) {
        positions.keySet().retainAll(partitions);
        paused.retainAll(partitions);
        for (TopicPartition partition : partitions) {
            OffsetAndMetadata stored = committed.get(partition);
            positions.putIfAbsent(partition, stored == null ? beginning(partition) : stored.offset());
        }
    }

    @Override
    public void subscribe(Collection<String> topics, RebalanceListener hears) {
        if (topics.isEmpty()) {
            unsubscribe();
        } else {
            join(Set.copyOf(topics)::contains, hears);
        }
    }

    @Override
    public void subscribe(Pattern topics, RebalanceListener hears) {
        join(topics.asMatchPredicate(), hears);
    }

    private synchronized void join(Predicate<String> topics, RebalanceListener hears) {
        requireOpen();
        if (subscription == null && !positions.isEmpty()) {
            throw new IllegalStateException(
                    "the consumer has manually assigned partitions: call assign(List.of()) before subscribe");
        }
        subscription = topics;
        listener = hears;
    }

    @Override
    public synchronized void unsubscribe() {
        forbidInListener("unsubscribe");
        try {
            if (subscription != null) {
                follow(topic -> false);
            }
        } finally {
            subscription = null;
            own(List.of());
        }
    }

    private void follow(Predicate<String> topics) {
        List<TopicPartition> wanted = (share == null ? logs.keySet() : share)
                .stream().filter(partition -> topics.test(partition.topic())).toList();
        List<TopicPartition> gone = positions.keySet().stream()
                .filter(partition -> !wanted.contains(partition))
                .toList();
        List<TopicPartition> fresh = wanted.stream()
                .filter(partition -> !positions.containsKey(partition))
                .toList();
        try {
            if (!gone.isEmpty()) {
                tell(() -> listener.onRevoked(gone));
            }
        } finally {
            own(wanted);
        }
        if (!fresh.isEmpty()) {
            tell(() -> listener.onAssigned(fresh));
        }
    }

    private void tell(Runnable change) {
        epoch++;
        telling = true;
        try {
            change.run();
        } finally {
            telling = false;
        }
    }

    private void forbidInListener(String method) {
        if (telling) {
            throw new IllegalStateException(method + " cannot be called by a RebalanceListener");
        }
    }

    @Override
    public synchronized Set<TopicPartition> assignment() {
        return Set.copyOf(positions.keySet());
    }

    @Override
    public synchronized ConsumerRecords<K, V> poll(Duration timeout) {
        forbidInListener("poll");
        requireOpen();
        long began = System.nanoTime();
        while (!woken && !closed) {
            if (!pollFailures.isEmpty()) {
                throw pollFailures.remove();
            }
            if (subscription != null) {
                follow(subscription);
            }
            ConsumerRecords<K, V> records = take();
            long leftNanos = TimeUnit.NANOSECONDS.convert(timeout) - (System.nanoTime() - began);
            if (!records.isEmpty() || leftNanos <= 0) {
                return records;
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptException(
                        MockErrors.refusal(ErrorCode.CANCELLED, "INTERRUPTED", "interrupted while polling"));
            }
        }
        woken = false;
        throw new WakeupException(MockErrors.refusal(ErrorCode.CANCELLED, "WAKEUP", "the consumer was woken up"));
    }

    private ConsumerRecords<K, V> take() {
        Map<TopicPartition, List<ConsumerRecord<K, V>>> taken = new LinkedHashMap<>();
        int room = POLL_RECORDS;
        for (Map.Entry<TopicPartition, Long> at : positions.entrySet()) {
            List<ConsumerRecord<K, V>> next = log(at.getKey()).tailMap(at.getValue()).values().stream()
                    .limit(room)
                    .toList();
            if (!next.isEmpty() && !paused.contains(at.getKey())) {
                taken.put(at.getKey(), next);
                at.setValue(next.get(next.size() - 1).offset() + 1);
                room -= next.size();
                consumed += next.size();
            }
        }
        return new ConsumerRecords<>(taken);
    }

    @Override
    public void seek(TopicPartition partition, long offset) {
        seek(partition, Start.offset(offset));
    }

    @Override
    public synchronized void seek(TopicPartition partition, Start start) {
        requireAssigned(partition);
        long offset = switch (start) {
            case Start.Earliest _ -> beginning(partition);
            case Start.Latest _ -> end(partition);
            case Start.Offset given -> given.offset();
            case Start.At at ->
                firstAt(partition, at.time()).map(OffsetAndTimestamp::offset).orElse(end(partition));
            case Start.None _ ->
                throw new IllegalArgumentException("partition " + partition + ": Start.NONE is not a position");
        };
        positions.put(partition, offset);
    }

    @Override
    public void seekToBeginning(Collection<TopicPartition> partitions) {
        partitions.forEach(partition -> seek(partition, Start.EARLIEST));
    }

    @Override
    public void seekToEnd(Collection<TopicPartition> partitions) {
        partitions.forEach(partition -> seek(partition, Start.LATEST));
    }

    @Override
    public synchronized long position(TopicPartition partition) {
        requireAssigned(partition);
        return Objects.requireNonNull(positions.get(partition));
    }

    @Override
    public ReadPosition readPosition(TopicPartition partition) {
        return new ReadPosition(partition.topic(), "A".repeat(22), partition.partition(), position(partition), 0);
    }

    @Override
    public synchronized void commit() {
        commit(done());
    }

    @Override
    public synchronized void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        requireOpen();
        if (!commitFailures.isEmpty()) {
            throw commitFailures.remove();
        }
        if (subscription != null && !positions.keySet().containsAll(offsets.keySet())) {
            throw new UnknownMemberIdException(MockErrors.refusal(
                    ErrorCode.FAILED_PRECONDITION,
                    "UNKNOWN_MEMBER_ID",
                    "cannot commit offsets for " + offsets.keySet() + ": the consumer's assignment is "
                            + positions.keySet()));
        }
        committed.putAll(offsets);
    }

    @Override
    public synchronized CompletableFuture<Void> commitAsync() {
        return commitAsync(done());
    }

    @Override
    public CompletableFuture<Void> commitAsync(Map<TopicPartition, OffsetAndMetadata> offsets) {
        try {
            commit(offsets);
            return CompletableFuture.completedFuture(null);
        } catch (VarveException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private Map<TopicPartition, OffsetAndMetadata> done() {
        return each(positions.keySet(), partition -> OffsetAndMetadata.of(position(partition)));
    }

    /** Returns the committed offsets. Unlike a real consumer, the mock also returns them after {@link #close}. */
    @Override
    public synchronized Map<TopicPartition, OffsetAndMetadata> committed(Collection<TopicPartition> partitions) {
        Map<TopicPartition, OffsetAndMetadata> found = new HashMap<>(committed);
        found.keySet().retainAll(partitions);
        return found;
    }

    @Override
    public synchronized ConsumerGroupMetadata groupMetadata() {
        return new ConsumerGroupMetadata("mock", subscription == null ? "" : "mock-member", epoch, "");
    }

    @Override
    public synchronized Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions) {
        return each(partitions, this::beginning);
    }

    @Override
    public synchronized Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        return each(partitions, this::end);
    }

    @Override
    public synchronized Map<TopicPartition, Optional<OffsetAndTimestamp>> offsetsForTimes(
            Map<TopicPartition, Instant> times) {
        return each(times.keySet(), partition -> firstAt(partition, Objects.requireNonNull(times.get(partition))));
    }

    @Override
    public synchronized void pause(Collection<TopicPartition> partitions) {
        partitions.forEach(this::requireAssigned);
        paused.addAll(partitions);
    }

    @Override
    public synchronized void resume(Collection<TopicPartition> partitions) {
        partitions.forEach(this::requireAssigned);
        paused.removeAll(partitions);
    }

    @Override
    public synchronized Set<TopicPartition> paused() {
        return Set.copyOf(paused);
    }

    @Override
    public synchronized void wakeup() {
        woken = true;
        notifyAll();
    }

    /** Returns the number of consumed records. The other counters are always 0. */
    @Override
    public synchronized ConsumerMetrics metrics() {
        return new ConsumerMetrics(consumed, 0, 0, 0);
    }

    @Override
    public synchronized void close() {
        forbidInListener("close");
        try {
            unsubscribe();
        } finally {
            closed = true;
            notifyAll();
        }
    }

    private NavigableMap<Long, ConsumerRecord<K, V>> log(TopicPartition partition) {
        return logs.getOrDefault(partition, Collections.emptyNavigableMap());
    }

    private long beginning(TopicPartition partition) {
        return log(partition).isEmpty() ? 0 : log(partition).firstKey();
    }

    private long end(TopicPartition partition) {
        return log(partition).isEmpty() ? 0 : log(partition).lastKey() + 1;
    }

    private Optional<OffsetAndTimestamp> firstAt(TopicPartition partition, Instant time) {
        return log(partition).values().stream()
                .filter(record -> record.timestampMs() >= time.toEpochMilli())
                .findFirst()
                .map(record -> new OffsetAndTimestamp(record.offset(), record.timestampMs(), record.leaderEpoch()));
    }

    private static <T> Map<TopicPartition, T> each(
            Collection<TopicPartition> partitions, Function<TopicPartition, T> what) {
        return partitions.stream().distinct().collect(Collectors.toMap(partition -> partition, what));
    }

    private void requireAssigned(TopicPartition partition) {
        requireOpen();
        if (!positions.containsKey(partition)) {
            throw new IllegalStateException("partition " + partition + " is not assigned to this consumer");
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the consumer is closed");
        }
    }
}
