// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.Consumer;
import io.varve.client.ConsumerGroupMetadata;
import io.varve.client.ConsumerMetrics;
import io.varve.client.ConsumerRecords;
import io.varve.client.ErrorCode;
import io.varve.client.ListedOffset;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.OffsetAndTimestamp;
import io.varve.client.Outcome;
import io.varve.client.RebalanceListener;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.client.errors.TimeoutException;
import io.varve.client.errors.WakeupException;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.InternalErrors;
import io.varve.client.internal.MembershipSettings;
import io.varve.client.internal.OffsetLookup;
import io.varve.client.internal.messages.AbortMarkers;
import io.varve.client.internal.messages.StorageErrors;
import io.varve.proto.v1.GroupSubscription;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** {@link Consumer} over Subscribe streams. */
public final class StreamConsumer<K, V> implements Consumer<K, V>, AbortMarkers, StorageErrors {
    private final ClientContext context;
    private final ConsumerSettings settings;
    private final OffsetLookup lookup;
    private final SingleThreadGuard confinement = new SingleThreadGuard();
    private final ConsumerCounts counts = new ConsumerCounts();
    private final Subscriptions subscriptions;
    private final RecordDecoder<K, V> decoder;
    private final Map<TopicPartition, PartitionCursor> cursors = new LinkedHashMap<>();
    private final @Nullable Rebalances rebalances;
    private final AtomicBoolean woken = new AtomicBoolean();
    private final AtomicBoolean closed = new AtomicBoolean();

    /** The closing thread, on which the rebalance listener may still use the consumer. */
    private volatile @Nullable Thread closer;

    public StreamConsumer(ClientContext context, ConsumerSettings settings, Serde<K> keySerde, Serde<V> valueSerde) {
        this.context = context;
        this.settings = settings;
        this.lookup = new OffsetLookup(context, settings.isolation());
        this.subscriptions = new Subscriptions(context, settings, lookup, counts);
        this.decoder = new RecordDecoder<>(keySerde, valueSerde, counts);
        MembershipSettings group = settings.group();
        this.rebalances = group == null
                ? null
                : new Rebalances(context, settings, group, cursors, subscriptions::discard, subscriptions::wake);
        context.opened(this, group == null ? "" : group.id());
    }

    @Override
    public void assign(Collection<TopicPartition> partitions) {
        inside(() -> {
            if (rebalances != null && rebalances.isSubscribed()) {
                throw new IllegalStateException(
                        "the consumer is subscribed, so its group assigns the partitions: call unsubscribe before assign");
            }
            Set<TopicPartition> wanted = new LinkedHashSet<>(partitions);
            cursors.entrySet().removeIf(e -> {
                if (!wanted.contains(e.getKey())) {
                    subscriptions.discard(e.getValue());
                    return true;
                }
                return false;
            });
            for (TopicPartition partition : wanted) {
                cursors.computeIfAbsent(partition, p -> new PartitionCursor(p, settings.start(), rebalances != null));
            }
            return null;
        });
    }

    @Override
    public void subscribe(Collection<String> topics, RebalanceListener listener) {
        if (topics.isEmpty()) {
            unsubscribe();
            return;
        }
        // The topics are sorted, so that the same set does not look like a new subscription.
        subscribe(GroupSubscription.newBuilder().addAllTopics(new TreeSet<>(topics)), listener);
    }

    @Override
    public void subscribe(Pattern topics, RebalanceListener listener) {
        String flags = (topics.flags() & Pattern.CASE_INSENSITIVE) == 0 ? "" : "(?i)";
        subscribe(GroupSubscription.newBuilder().setTopicPattern(flags + topics.pattern()), listener);
    }

    private void subscribe(GroupSubscription.Builder wanted, RebalanceListener listener) {
        inside(() -> {
            inGroup("subscribe").subscribe(wanted.build(), listener);
            return null;
        });
    }

    @Override
    public void unsubscribe() {
        inside(() -> {
            inGroup("unsubscribe").unsubscribe();
            return null;
        });
    }

    @Override
    public void commit() {
        inside(() -> ClientContext.await(inGroup("commit").commit()));
    }

    @Override
    public void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        inside(() -> ClientContext.await(inGroup("commit").commit(offsets)));
    }

    @Override
    public CompletableFuture<Void> commitAsync() {
        return inside(() -> context.toUser(inGroup("commitAsync").commit()));
    }

    @Override
    public CompletableFuture<Void> commitAsync(Map<TopicPartition, OffsetAndMetadata> offsets) {
        return inside(() -> context.toUser(inGroup("commitAsync").commit(offsets)));
    }

    @Override
    public Map<TopicPartition, OffsetAndMetadata> committed(Collection<TopicPartition> partitions) {
        return inside(() -> ClientContext.await(inGroup("committed").committed(partitions)));
    }

    @Override
    public ConsumerGroupMetadata groupMetadata() {
        return inside(() -> inGroup("groupMetadata").metadata());
    }

    /** Returns the positions that {@link #commit()} would store, as a new map. */
    public Map<TopicPartition, OffsetAndMetadata> positions() {
        return inside(() -> inGroup("positions").positions(cursors.keySet()));
    }

    /**
     * Reports progress within the records of a poll, which restarts {@code maxPollInterval}. Returns whether the
     * assignment has changed, which only a poll applies.
     */
    public boolean reportProgress() {
        return inside(() -> inGroup("reportProgress").reportProgress());
    }

    public Duration maxPollInterval() {
        return Objects.requireNonNull(settings.group()).maxPollInterval();
    }

    /**
     * Called from {@link RebalanceListener#onRevoked}, keeps the revoked partitions from other members until their last
     * offsets are known and committed. The consumer reads its other partitions meanwhile.
     */
    public void releaseAfter(CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> lastOffsets) {
        inGroup("releaseAfter").releaseAfter(lastOffsets);
    }

    private Rebalances inGroup(String method) {
        if (rebalances == null) {
            throw new IllegalStateException(method + " requires a consumer group: build the consumer with group(...)");
        }
        return rebalances;
    }

    @Override
    public Set<TopicPartition> assignment() {
        return inside(() -> Set.copyOf(cursors.keySet()));
    }

    @Override
    public void seek(TopicPartition partition, long offset) {
        seek(partition, Start.offset(offset));
    }

    @Override
    public void seek(TopicPartition partition, Start start) {
        inside(() -> {
            PartitionCursor cursor = cursor(partition);
            counts.buffered.add(-cursor.seek(start));
            return null;
        });
    }

    @Override
    public void seekToBeginning(Collection<TopicPartition> partitions) {
        partitions.forEach(p -> seek(p, Start.EARLIEST));
    }

    @Override
    public void seekToEnd(Collection<TopicPartition> partitions) {
        partitions.forEach(p -> seek(p, Start.LATEST));
    }

    @Override
    public ConsumerRecords<K, V> poll(Duration timeout) {
        return poll(timeout, false);
    }

    /** @param spread whether the partitions that have records get equal shares, so that they can be processed in parallel */
    public ConsumerRecords<K, V> poll(Duration timeout, boolean spread) {
        return inside(() -> {
            long deadline = deadline(timeout);
            if (rebalances != null) {
                rebalances.beginPoll();
            }
            while (true) {
                throwIfWoken();
                subscriptions.takeArrivals();
                long nextTurn = rebalances == null ? Long.MAX_VALUE : rebalances.follow();
                subscriptions.maintain(cursors.values(), System.nanoTime());
                throwFailure();
                ConsumerRecords<K, V> records = decoder.take(cursors.values(), settings.maxPollRecords(), spread);
                if (!records.isEmpty()) {
                    return records;
                }
                throwFailure();
                long now = System.nanoTime();
                if (now >= deadline) {
                    return records;
                }
                long next = Math.min(nextTurn, subscriptions.nextRetry(cursors.values(), now));
                subscriptions.await(Math.min(deadline, next) - now);
            }
        });
    }

    private void throwFailure() {
        for (PartitionCursor cursor : cursors.values()) {
            if (!cursor.paused && cursor.failure != null) {
                VarveException exception = Exceptions.of(cursor.failure);
                if (!cursor.stuck) {
                    cursor.failure = null;
                }
                throw exception;
            }
        }
    }

    @Override
    public long position(TopicPartition partition) {
        return inside(() -> {
            PartitionCursor cursor = cursor(partition);
            long deadline = deadline(context.settings().requestTimeout());
            while (cursor.unresolved != null) {
                throwIfWoken();
                subscriptions.takeArrivals();
                subscriptions.maintain(cursors.values(), System.nanoTime());
                throwFailure();
                long now = System.nanoTime();
                if (now >= deadline) {
                    throw new TimeoutException(Errors.local(
                            ErrorCode.DEADLINE_EXCEEDED,
                            "REQUEST_TIMED_OUT",
                            "the position of " + partition + " could not be determined within "
                                    + context.settings().requestTimeout().toMillis() + " ms",
                            ""));
                }
                if (cursor.unresolved != null) {
                    subscriptions.await(Math.min(deadline, subscriptions.nextRetry(cursors.values(), now)) - now);
                }
            }
            return cursor.position;
        });
    }

    @Override
    public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions) {
        return offsets(partitions, Start.EARLIEST);
    }

    @Override
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        return offsets(partitions, Start.LATEST);
    }

    private Map<TopicPartition, Long> offsets(Collection<TopicPartition> partitions, Start start) {
        Map<TopicPartition, Start> positions = new HashMap<>();
        partitions.forEach(p -> positions.put(p, start));
        return map(positions, ListedOffset::offset);
    }

    @Override
    public Map<TopicPartition, Optional<OffsetAndTimestamp>> offsetsForTimes(Map<TopicPartition, Instant> times) {
        Map<TopicPartition, Start> positions = new HashMap<>();
        times.forEach((partition, time) -> positions.put(partition, Start.at(time)));
        return map(
                positions,
                found -> found.timestampMs() == ListedOffset.NO_TIMESTAMP
                        ? Optional.empty()
                        : Optional.of(
                                new OffsetAndTimestamp(found.offset(), found.timestampMs(), found.leaderEpoch())));
    }

    private <T> Map<TopicPartition, T> map(Map<TopicPartition, Start> positions, Function<ListedOffset, T> convert) {
        return inside(() -> {
            Map<TopicPartition, T> result = new HashMap<>();
            ClientContext.await(lookup.find(positions)).forEach((p, found) -> result.put(p, convert.apply(found)));
            return result;
        });
    }

    @Override
    public void pause(Collection<TopicPartition> partitions) {
        inside(() -> {
            partitions.forEach(p -> cursor(p).paused = true);
            return null;
        });
    }

    @Override
    public void resume(Collection<TopicPartition> partitions) {
        inside(() -> {
            partitions.forEach(p -> cursor(p).paused = false);
            return null;
        });
    }

    @Override
    public Set<TopicPartition> paused() {
        return inside(() -> {
            Set<TopicPartition> paused = new HashSet<>();
            cursors.forEach((partition, cursor) -> {
                if (cursor.paused) {
                    paused.add(partition);
                }
            });
            return paused;
        });
    }

    @Override
    public void wakeup() {
        woken.set(true);
        subscriptions.wake();
    }

    @Override
    public boolean hasPassedAbortMarker() {
        return counts.hasPassedAbortMarker;
    }

    @Override
    public Optional<String> takeStorageError() {
        return subscriptions.takeStorageError();
    }

    @Override
    public ConsumerMetrics metrics() {
        return counts.snapshot();
    }

    @Override
    public void close() {
        if (rebalances != null && confinement.isHeldByCurrentThread()) {
            rebalances.forbidInListener();
        }
        if (closed.compareAndSet(false, true)) {
            wakeup();
            takeOver();
            try {
                if (rebalances != null) {
                    closer = Thread.currentThread();
                    woken.set(false);
                    rebalances.close();
                }
            } finally {
                closer = null;
                cursors.values().forEach(subscriptions::discard);
                cursors.clear();
                subscriptions.close();
                confinement.leave();
                context.closed(this);
            }
        }
    }

    private void takeOver() {
        try {
            confinement.takeOver();
        } catch (IllegalStateException e) {
            if (rebalances != null) {
                rebalances.abandon();
            }
            throw e;
        }
    }

    private PartitionCursor cursor(TopicPartition partition) {
        PartitionCursor cursor = cursors.get(partition);
        if (cursor == null) {
            throw new IllegalStateException("partition " + partition
                    + " is not assigned to this consumer; its assignment is " + cursors.keySet());
        }
        return cursor;
    }

    private void throwIfWoken() {
        if (woken.getAndSet(false)) {
            throw new WakeupException(
                    Errors.local(ErrorCode.CANCELLED, "WAKEUP", "the consumer was woken up by another thread", ""));
        }
    }

    private <T> T inside(Supplier<T> work) {
        confinement.enter();
        try {
            if (closed.get() && closer != Thread.currentThread()) {
                throw new IllegalStateException("the consumer is closed");
            }
            return work.get();
        } catch (LinkageError e) {
            throw Exceptions.of(InternalErrors.of(e, "the consumer", Outcome.NOT_APPLIED));
        } finally {
            confinement.leave();
        }
    }

    private static long deadline(Duration timeout) {
        long nanos = timeout.compareTo(Duration.ofDays(365)) > 0
                ? Duration.ofDays(365).toNanos()
                : timeout.toNanos();
        return System.nanoTime() + Math.max(0, nanos);
    }
}
