// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.OutOfRange;
import io.varve.client.Outcome;
import io.varve.client.Start;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Cluster;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.Errors;
import io.varve.client.internal.NodeAddress;
import io.varve.client.internal.OffsetLookup;
import io.varve.client.internal.TopicViews;
import io.varve.proto.v1.AddPartition;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.PartitionMetadata;
import io.varve.proto.v1.TopicMetadata;
import io.varve.record.InvalidBatchException;
import io.varve.transport.SubscribeBatches;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps every cursor resolved and subscribed at its leader, or at the follower that the leader names. Responses and batches arrive through the
 * inbox. <i>Confined to the consumer's thread</i>, except for the methods that post to the inbox.
 */
final class Subscriptions implements SubscribeCall.Events, Cluster.TopicListener {
    private static final Logger log = LoggerFactory.getLogger(Subscriptions.class);

    /** How long a leader may refuse a position's epoch before it counts as foreign: about twice the default lease. */
    private static final long EPOCH_WAIT_NANOS = 5_000_000_000L;

    /** A failover ends before a cursor has failed so often in a row. */
    private static final int FAILURES_PER_WARNING = 10;

    private final ClientContext context;
    private final ConsumerSettings settings;
    private final PositionFinder positions;
    private final ConsumerCounts counts;
    private final LinkedBlockingQueue<Runnable> inbox = new LinkedBlockingQueue<>();
    private final Map<Integer, SubscribeCall> streams = new HashMap<>();
    private final Set<String> changedTopics = ConcurrentHashMap.newKeySet(); // Any thread adds to it.
    private boolean hasDiscarded;
    private int lastSubscription;
    private Optional<String> newStorageError = Optional.empty();

    Subscriptions(ClientContext context, ConsumerSettings settings, OffsetLookup lookup, ConsumerCounts counts) {
        this.context = context;
        this.settings = settings;
        this.positions = new PositionFinder(context, settings, lookup, this, inbox::add);
        this.counts = counts;
        context.cluster().addListener(this);
    }

    // ---- any thread ----

    void wake() {
        inbox.add(() -> {});
    }

    @Override
    public void arrived(SubscribeCall stream, SubscribeBatches batches) {
        inbox.add(() -> take(stream, batches));
    }

    @Override
    public void ended(SubscribeCall stream, ErrorDetails error) {
        inbox.add(() -> lose(stream, error));
    }

    @Override
    public void changed(Set<String> topics) {
        if (changedTopics.addAll(topics)) { // The inbox of a consumer that does not poll must not grow.
            wake();
        }
    }

    // ---- the consumer's thread ----

    /** Handles everything that has arrived. */
    void takeArrivals() {
        for (Runnable event = inbox.poll(); event != null; event = inbox.poll()) {
            event.run();
        }
    }

    /** Waits for something to arrive, and handles it. */
    void await(long nanos) {
        try {
            Runnable event = inbox.poll(Math.max(0, nanos), TimeUnit.NANOSECONDS);
            if (event != null) {
                event.run();
            }
        } catch (InterruptedException e) {
            throw ClientContext.interrupted();
        }
    }

    /** Starts whatever each cursor lacks: a position, metadata, a subscription. */
    void maintain(Collection<PartitionCursor> cursors, long now) {
        if (hasDiscarded) {
            hasDiscarded = false;
            Set<String> used = new HashSet<>();
            cursors.forEach(cursor -> used.add(cursor.partition.topic()));
            context.cluster().unfollow(this, topic -> !used.contains(topic));
        }
        followLeaderChanges(cursors);
        cursors.forEach(PartitionCursor::giveCredit);
        List<PartitionCursor> toFind = new ArrayList<>();
        for (PartitionCursor cursor : cursors) {
            if (cursor.failure != null || cursor.requesting || now < cursor.retryAtNanos) {
                continue;
            }
            if (cursor.unresolved != null) {
                toFind.add(cursor);
            } else if (cursor.stream == null && !cursor.paused) {
                subscribe(cursor, cursors.size(), now);
            }
        }
        positions.find(toFind);
    }

    /** Follows leader changes in the metadata without waiting for an error from the old leader, which may be unresponsive. */
    private void followLeaderChanges(Collection<PartitionCursor> cursors) {
        if (changedTopics.isEmpty()) {
            return;
        }
        Set<String> changed = new HashSet<>(changedTopics);
        changedTopics.removeAll(changed);
        for (PartitionCursor cursor : cursors) {
            int leader = changed.contains(cursor.partition.topic()) ? leader(cursor) : 0;
            if (leader == 0) {
                continue;
            }
            if (cursor.follower != 0 && (cursor.follower == leader || !isInSync(cursor, cursor.follower))) {
                cursor.follower = 0; // A frozen follower would not say that it has left the ISR.
            }
            if (cursor.stream == null) {
                cursor.retryNow();
            } else if (cursor.stream.node != (cursor.follower == 0 ? leader : cursor.follower)) {
                cursor.unsubscribe();
                cursor.retryNow();
            }
        }
    }

    /** Returns the leader according to the cached metadata, or 0 if none is known. */
    private int leader(PartitionCursor cursor) {
        PartitionMetadata partition = known(cursor);
        return partition == null ? 0 : partition.getLeader();
    }

    private boolean isInSync(PartitionCursor cursor, int node) {
        PartitionMetadata partition = known(cursor);
        return partition != null && partition.getIsrList().contains(node);
    }

    private @Nullable PartitionMetadata known(PartitionCursor cursor) {
        TopicMetadata topic = context.cluster().known(cursor.partition.topic());
        return topic == null ? null : TopicViews.partition(topic, cursor.partition.partition());
    }

    /** Returns when the next backoff or throttle time ends, or {@code Long.MAX_VALUE} if there is none. */
    long nextRetry(Collection<PartitionCursor> cursors, long now) {
        long next = Long.MAX_VALUE;
        for (PartitionCursor cursor : cursors) {
            if (cursor.retryAtNanos > now && (cursor.stream == null || cursor.unresolved != null)) {
                next = Math.min(next, cursor.retryAtNanos);
            }
            SubscribeCall stream = cursor.stream;
            if (stream != null && stream.throttledUntilNanos() - now > 0) {
                next = Math.min(next, stream.throttledUntilNanos());
            }
        }
        return next;
    }

    void discard(PartitionCursor cursor) {
        hasDiscarded = true;
        cursor.generation++;
        cursor.unsubscribe();
        counts.buffered.add(-cursor.drop());
    }

    void close() {
        context.cluster().removeListener(this);
        streams.values().forEach(SubscribeCall::cancel);
        streams.clear();
        takeArrivals();
    }

    private void take(SubscribeCall stream, SubscribeBatches message) {
        PartitionCursor cursor = stream.cursor(message.subscription());
        int bytes = message.batches().readableBytes();
        counts.received.add(bytes);
        if (message.throttleMs() > 0) {
            stream.throttle(message.throttleMs() * 1_000_000L);
        }
        if (cursor == null || message.error() != null || bytes == 0) {
            message.release();
        }
        if (cursor == null) {
            // The message belongs to a subscription that has been removed.
            return;
        }
        if (message.error() != null) {
            stream.forget(message.subscription());
            cursor.lost();
            refused(cursor, stream.node, Errors.of(message.error()), System.nanoTime());
        } else if (bytes > 0) {
            counts.buffered.add(bytes);
            try {
                cursor.add(message.batches());
            } catch (InvalidBatchException e) {
                cursor.fail(
                        Errors.local(
                                ErrorCode.DATA_LOSS,
                                "CORRUPT_MESSAGE",
                                "partition " + cursor.partition + ": received damaged batches after offset "
                                        + cursor.fetchOffset + ": " + e.getMessage(),
                                "seek past the batches to continue"),
                        true);
                return;
            }
        }
        if (message.error() == null) {
            cursor.knownEpoch.accepted();
            cursor.isProvisional = false;
            cursor.skipTo(message.nextOffset());
        }
    }

    private void lose(SubscribeCall stream, ErrorDetails error) {
        if (!streams.remove(stream.node, stream)) {
            return;
        }
        long now = System.nanoTime();
        log.debug("the stream from node {} failed, and the consumer will reconnect: {}", stream.node, error.message());
        counts.reconnects.increment();
        if (stream.cursors().stream().anyMatch(cursor -> (cursor.failures + 1) % FAILURES_PER_WARNING == 0)) {
            ErrorDetails explained = context.cluster().explain(stream.node, error);
            log.warn("{}; the consumer keeps retrying", Errors.withHint(explained));
        }
        for (PartitionCursor cursor : stream.cursors()) {
            cursor.lost();
            cursor.stale = true;
            cursor.follower = 0;
            cursor.backOff(now);
            if (error.cause() instanceof LinkageError) { // A class path problem would fail the next stream too.
                cursor.fail(error, false);
            }
        }
    }

    Optional<String> takeStorageError() {
        Optional<String> taken = newStorageError;
        newStorageError = Optional.empty();
        return taken;
    }

    private void refused(PartitionCursor cursor, int node, ErrorDetails error, long now) {
        cursor.backOff(now);
        int preferred = preferredReplica(error);
        if (cursor.follower != 0 || preferred != 0) {
            reroute(cursor, preferred, error);
        } else if (error.reason().equals("OFFSET_OUT_OF_RANGE")) {
            if (!cursor.hasFetched()) {
                positions.findNearest(cursor, error);
            }
        } else if (error.reason().equals("LOG_TRUNCATED")) {
            if (!cursor.hasFetched()) {
                truncated(cursor, error);
            }
        } else if (error.retriable()) {
            if (error.reason().equals("KAFKA_STORAGE_ERROR") && !error.message().equals(cursor.storageError)) {
                cursor.storageError = error.message(); // A missing remote object lasts until an operator acts (O9).
                newStorageError = Optional.of(error.message());
                log.warn("{}; the consumer keeps retrying", error.message());
            }
            if (error.reason().equals("UNKNOWN_LEADER_EPOCH")) {
                epochRefused(cursor, node, now);
            }
            context.cluster().learnFrom(error);
            int leader = leader(cursor);
            if (leader != 0 && leader != node) {
                cursor.retryNow();
            } else {
                cursor.stale = true;
            }
        } else {
            cursor.fail(error, false);
        }
    }

    /** P32: this node's metadata may be stale, so the refresh asks the other nodes first. */
    private void epochRefused(PartitionCursor cursor, int node, long now) {
        long timeoutNanos = context.settings().requestTimeout().toNanos();
        cursor.knownEpoch.refused(now, Math.min(EPOCH_WAIT_NANOS, timeoutNanos / 2));
        NodeAddress address = context.cluster().address(node);
        if (address != null) {
            context.cluster().markUnreachable(address);
        }
    }

    /** Follows a redirect, or returns to the leader after any refusal of a follower. The leader limits how often it redirects (P56). */
    private void reroute(PartitionCursor cursor, int preferred, ErrorDetails error) {
        log.debug("changing the replica to read from: {}", error.message());
        context.cluster().learnFrom(error);
        cursor.follower = cursor.follower != 0 || preferred == leader(cursor) ? 0 : preferred;
        cursor.retryNow();
    }

    private static int preferredReplica(ErrorDetails error) {
        try {
            return Integer.parseInt(error.metadata().getOrDefault("preferredReadReplica", "0"));
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    /** Handles the truncation of records that were already read (P32). It always fails the cursor or logs a warning. */
    private void truncated(PartitionCursor cursor, ErrorDetails error) {
        if (settings.outOfRange() == OutOfRange.FAIL) {
            cursor.fail(error, true);
            return;
        }
        long end;
        try {
            end = Long.parseLong(error.metadata().getOrDefault("endOffset", ""));
        } catch (NumberFormatException e) {
            cursor.fail(error, true);
            return;
        }
        log.warn(
                "partition {}: the log was truncated, continuing at offset {} instead of {}: {}",
                cursor.partition,
                end,
                cursor.position,
                error.message());
        cursor.resolved(Math.min(end, cursor.position));
    }

    /** Handles a topic that was deleted and recreated, in which the old position is meaningless. */
    private void replaced(PartitionCursor cursor) {
        String what = "partition " + cursor.partition + ": the topic was deleted and recreated, and position "
                + cursor.position + " belongs to the old topic";
        if (settings.outOfRange() == OutOfRange.FAIL) {
            cursor.fail(
                    Errors.local(ErrorCode.NOT_FOUND, "UNKNOWN_TOPIC_ID", what, "seek to a position in the new topic"),
                    true);
            return;
        }
        log.warn("{}: continuing at the beginning of the new topic", what);
        counts.buffered.add(-cursor.seek(Start.EARLIEST));
        wake();
    }

    private void subscribe(PartitionCursor cursor, int share, long now) {
        Cluster cluster = context.cluster();
        cluster.follow(this, cursor.partition.topic());
        TopicMetadata topic = cluster.known(cursor.partition.topic());
        if (topic == null || cursor.stale) {
            refresh(cursor);
            return;
        }
        PartitionMetadata partition = TopicViews.partition(topic, cursor.partition.partition());
        if (partition == null) {
            cursor.stale = true;
            cursor.backOff(now);
            cursor.fail(noPartition(cursor, topic), false);
            return;
        }
        if (cursor.topicId != null && !cursor.topicId.equals(topic.getTopicId())) {
            if (!cursor.hasFetched()) {
                replaced(cursor);
            } // Otherwise the prefetched records of the old topic are returned first.
            return;
        }
        int node = cursor.follower == 0 ? partition.getLeader() : cursor.follower;
        NodeAddress address = cluster.address(node);
        if (address == null) {
            cursor.follower = 0;
            cursor.stale = true;
            cursor.backOff(now);
            return;
        }
        SubscribeCall stream = streams.get(node);
        if (stream == null) {
            stream = new SubscribeCall(node, address, this);
            streams.put(stream.node, stream);
            stream.open(context.connections());
        }
        if (stream.isThrottled()) {
            cursor.retryAtNanos = stream.throttledUntilNanos();
            return;
        }
        cursor.topicId = topic.getTopicId();
        int number = ++lastSubscription;
        long credit = cursor.subscribed(stream, number, Math.max(1, settings.prefetchBytes() / share));
        stream.add(
                cursor,
                AddPartition.newBuilder()
                        .setSubscription(number)
                        .setTopicId(topic.getTopicId())
                        .setPartition(cursor.partition.partition())
                        .setOffset(cursor.fetchOffset)
                        .setLastReadEpoch(cursor.lastFetchedEpoch)
                        .setCurrentLeaderEpoch(cursor.knownEpoch.choose(partition.getLeaderEpoch())) // P32
                        .setIsolation(
                                settings.readsCommitted()
                                        ? Isolation.ISOLATION_READ_COMMITTED
                                        : Isolation.ISOLATION_READ_UNCOMMITTED)
                        .setRack(context.settings().rack())
                        .setFollowsRedirects(true)
                        .setCreditBytes(credit)
                        .build());
    }

    private void refresh(PartitionCursor cursor) {
        cursor.requesting = true;
        int generation = cursor.generation;
        context.cluster()
                .refresh(cursor.partition.topic())
                .whenComplete((topic, failure) -> inbox.add(() -> {
                    if (cursor.generation != generation) {
                        return;
                    }
                    cursor.requesting = false;
                    long now = System.nanoTime();
                    if (topic == null) {
                        positions.failed(cursor, failure, now);
                    } else if (topic.hasError()) {
                        missing(cursor, Errors.of(topic.getError()), now);
                    } else {
                        cursor.stale = false;
                        cursor.missingSinceNanos = 0;
                    }
                }));
    }

    private void missing(PartitionCursor cursor, ErrorDetails error, long now) {
        cursor.backOff(now);
        if (cursor.missingSinceNanos == 0) {
            cursor.missingSinceNanos = now;
        }
        if (!error.retriable() || now - cursor.missingSinceNanos >= Cluster.UNKNOWN_TOPIC_GRACE.toNanos()) {
            cursor.fail(error, false);
        }
    }

    private static ErrorDetails noPartition(PartitionCursor cursor, TopicMetadata topic) {
        return new ErrorDetails(
                ErrorCode.NOT_FOUND,
                "UNKNOWN_TOPIC_OR_PARTITION",
                "partition " + cursor.partition + " does not exist: the topic has " + topic.getPartitionsCount()
                        + " partitions",
                "partitions are numbered from 0",
                true,
                Outcome.NOT_APPLIED,
                Map.of("topic", cursor.partition.topic(), "partition", Integer.toString(cursor.partition.partition())),
                null);
    }
}
