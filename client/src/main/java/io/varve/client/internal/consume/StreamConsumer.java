// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.Consumer;
import io.varve.client.ConsumerGroupMetadata;
import io.varve.client.ConsumerMetrics;
import io.varve.client.ConsumerRecord;
import io.varve.client.ConsumerRecords;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.ListedOffset;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.OffsetAndTimestamp;
import io.varve.client.Outcome;
import io.varve.client.ReadPosition;
import io.varve.client.RebalanceListener;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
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
import io.varve.client.internal.messages.Warnings;
import io.varve.client.internal.position.PartitionPosition;
import io.varve.client.internal.position.Position;
import io.varve.client.internal.position.ReaderCore;
import io.varve.proto.v1.GroupSubscription;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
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
public final class StreamConsumer<K, V> implements Consumer<K, V>, AbortMarkers, Warnings {
    private final ClientContext context;
    private final ConsumerSettings settings;
    private final OffsetLookup lookup;
    private final SingleThreadGuard confinement = new SingleThreadGuard();
    private final ConsumerCounts counts = new ConsumerCounts();
    private final Subscriptions subscriptions;
    private final RecordDecoder<K, V> decoder;
    private final ReaderCore core;
    private final @Nullable Rebalances rebalances;
    private final AtomicBoolean woken = new AtomicBoolean();
    private final AtomicBoolean closed = new AtomicBoolean();

    /** The records of the last poll, if commits are automatic. */
    private final List<IteratedRecords<?>> iterated = new ArrayList<>();

    /** The closing thread, on which the rebalance listener may still use the consumer. */
    private volatile @Nullable Thread closer;

    public StreamConsumer(ClientContext context, ConsumerSettings settings, Serde<K> keySerde, Serde<V> valueSerde) {
        this.context = context;
        this.settings = settings;
        this.lookup = new OffsetLookup(context, settings.isolation());
        this.subscriptions = new Subscriptions(context, settings, lookup, counts);
        this.core = subscriptions.core();
        this.decoder = new RecordDecoder<>(keySerde, valueSerde, counts);
        MembershipSettings group = settings.group();
        this.rebalances = group == null ? null : new Rebalances(context, settings, group, subscriptions);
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
            subscriptions.remove(
                    core.assignment().stream().filter(p -> !wanted.contains(p)).toList());
            wanted.removeAll(core.assignment());
            wanted.forEach(partition -> subscriptions.add(partition, null));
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

    /** Also reads a topic that need not exist, nor be permitted. */
    public void subscribe(Collection<String> topics, String optionalTopic, RebalanceListener listener) {
        subscribe(
                GroupSubscription.newBuilder()
                        .addAllTopics(new TreeSet<>(topics))
                        .setTopicPattern(optionalTopic.replace(".", "\\.")),
                listener);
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
            iterated.forEach(IteratedRecords::finishIterated);
            inGroup("unsubscribe").unsubscribe();
            return null;
        });
    }

    @Override
    public void commit() {
        inside(() -> ClientContext.await(inGroup("commit").offsets().commitAll()));
    }

    @Override
    public void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        inside(() -> ClientContext.await(inGroup("commit").offsets().commit(offsets)));
    }

    @Override
    public CompletableFuture<Void> commitAsync() {
        return inside(() -> context.toUser(inGroup("commitAsync").offsets().commitAll()));
    }

    @Override
    public CompletableFuture<Void> commitAsync(Map<TopicPartition, OffsetAndMetadata> offsets) {
        return inside(() -> context.toUser(inGroup("commitAsync").offsets().commit(offsets)));
    }

    @Override
    public Map<TopicPartition, OffsetAndMetadata> committed(Collection<TopicPartition> partitions) {
        return inside(() -> ClientContext.await(inGroup("committed").offsets().committed(partitions)));
    }

    @Override
    public ConsumerGroupMetadata groupMetadata() {
        return inside(() -> inGroup("groupMetadata").metadata());
    }

    /** Returns the positions, for a reader that uses {@link #take}. Only the thread that polls may use them. */
    public ReaderCore core() {
        return core;
    }

    /** Commits the finished records, and waits for the result. */
    public void commitProgress() {
        inside(() -> ClientContext.await(inGroup("commit").offsets().commitProgress()));
    }

    /** Leaves the commits of starts to the caller, whose poll is woken when {@link ReaderCore#hasUnstoredStart} becomes true. */
    public void commitNoStarts() {
        subscriptions.storeStartsWith(starts -> {
            wakeup();
            return new CompletableFuture<>();
        });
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
     * Called from {@link RebalanceListener#onRevoked}, keeps the revoked partitions from other members until the given
     * calls have ended and their records are committed. The consumer reads its other partitions meanwhile.
     */
    public void releaseAfter(CompletableFuture<Void> calls) {
        inGroup("releaseAfter").releaseAfter(calls);
    }

    private Rebalances inGroup(String method) {
        if (rebalances == null) {
            throw new IllegalStateException(method + " requires a consumer group: build the consumer with group(...)");
        }
        return rebalances;
    }

    @Override
    public Set<TopicPartition> assignment() {
        return inside(() -> Set.copyOf(core.assignment()));
    }

    @Override
    public void seek(TopicPartition partition, long offset) {
        seek(partition, Start.offset(offset));
    }

    @Override
    public void seek(TopicPartition partition, Start start) {
        inside(() -> {
            core.get(partition).seek(start);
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
        return inside(() -> {
            if (rebalances != null) {
                rebalances.forbidInListener();
                core.finishAll();
                iterated.clear();
            }
            var records = await(timeout, false);
            MembershipSettings group = settings.group();
            if (group != null && group.commitEvery() != null) {
                records.replaceAll((partition, some) -> {
                    var watched =
                            new IteratedRecords<>(some, core.get(partition).lastReturned());
                    iterated.add(watched);
                    return watched;
                });
            }
            return new ConsumerRecords<>(records);
        });
    }

    /**
     * Works like {@link #poll}, but the caller finishes each record in {@link PartitionPosition#lastReturned}.
     *
     * @param spread whether the partitions that have records get equal shares, so that they can be processed in parallel
     */
    public Map<TopicPartition, List<ConsumerRecord<K, V>>> take(Duration timeout, boolean spread) {
        return inside(() -> await(timeout, spread));
    }

    private Map<TopicPartition, List<ConsumerRecord<K, V>>> await(Duration timeout, boolean spread) {
        long deadline = deadline(timeout);
        while (true) {
            throwIfWoken();
            subscriptions.takeArrivals();
            long nextTurn = rebalances == null ? Long.MAX_VALUE : rebalances.follow();
            nextTurn = Math.min(nextTurn, subscriptions.maintain(System.nanoTime()));
            throwFailure();
            var records = decoder.take(subscriptions.cursors(), settings.maxPollRecords(), spread);
            if (!records.isEmpty()) {
                return records;
            }
            throwFailure();
            long now = System.nanoTime();
            if (rebalances != null) { // The positions may just have passed markers.
                nextTurn = Math.min(nextTurn, rebalances.offsets().autoCommit(now));
            }
            if (now >= deadline) {
                return records;
            }
            subscriptions.await(Math.min(deadline, nextTurn) - now);
        }
    }

    private void throwFailure() {
        for (PartitionCursor cursor : subscriptions.cursors()) {
            ErrorDetails failure = cursor.paused ? null : cursor.position.takeFailure();
            if (failure != null) {
                throw Exceptions.of(failure);
            }
        }
    }

    @Override
    public long position(TopicPartition partition) {
        return inside(() -> {
            PartitionPosition wanted = core.get(partition);
            long deadline = deadline(context.settings().requestTimeout());
            while (wanted.position() == null) {
                throwIfWoken();
                subscriptions.takeArrivals();
                long nextTurn = subscriptions.maintain(System.nanoTime());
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
                if (wanted.position() == null) {
                    subscriptions.await(Math.min(deadline, nextTurn) - now);
                }
            }
            return Objects.requireNonNull(wanted.position()).offset();
        });
    }

    @Override
    public ReadPosition readPosition(TopicPartition partition) {
        var unused = position(partition);
        Position read = inside(() -> Objects.requireNonNull(core.get(partition).position()));
        if (read.topicId().isEmpty()) {
            throw new IllegalStateException(
                    "the consumer has not read partition " + partition + " since its seek: poll first");
        }
        return read.in(partition);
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
            partitions.forEach(p -> subscriptions.cursor(p).paused = true);
            return null;
        });
    }

    @Override
    public void resume(Collection<TopicPartition> partitions) {
        inside(() -> {
            partitions.forEach(p -> subscriptions.cursor(p).paused = false);
            return null;
        });
    }

    @Override
    public Set<TopicPartition> paused() {
        return inside(() -> {
            Set<TopicPartition> paused = new HashSet<>();
            subscriptions.cursors().forEach(cursor -> {
                if (cursor.paused) {
                    paused.add(cursor.partition);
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
    public List<String> takeWarnings() {
        return subscriptions.takeWarnings();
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
            boolean interrupted =
                    Thread.interrupted(); // An interrupt usually asks for this close, and must not skip its commit.
            try {
                closeNow();
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    private void closeNow() {
        wakeup();
        takeOver();
        try {
            if (rebalances != null) {
                closer = Thread.currentThread();
                woken.set(false);
                iterated.forEach(IteratedRecords::finishIterated);
                rebalances.close();
            }
        } finally {
            closer = null;
            subscriptions.close();
            confinement.leave();
            context.closed(this);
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
