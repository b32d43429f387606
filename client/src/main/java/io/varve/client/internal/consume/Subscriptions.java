// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import com.google.protobuf.ByteString;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.TopicPartition;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Cluster;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.Errors;
import io.varve.client.internal.MembershipSettings;
import io.varve.client.internal.NodeAddress;
import io.varve.client.internal.OffsetLookup;
import io.varve.client.internal.TopicViews;
import io.varve.client.internal.consume.PartitionCursor.Idle;
import io.varve.client.internal.consume.PartitionCursor.Refreshing;
import io.varve.client.internal.consume.PartitionCursor.Subscribed;
import io.varve.client.internal.position.Commit;
import io.varve.client.internal.position.PartitionPosition;
import io.varve.client.internal.position.Position;
import io.varve.client.internal.position.ReaderCore;
import io.varve.proto.v1.AddPartition;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.PartitionMetadata;
import io.varve.proto.v1.TopicMetadata;
import io.varve.record.InvalidBatchException;
import io.varve.transport.SubscribeBatches;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps every partition of a {@link ReaderCore} subscribed at its leader, or at the follower that the leader names. Responses and batches arrive through the
 * inbox. <i>Confined to the consumer's thread</i>, except for the methods that post to the inbox.
 */
final class Subscriptions implements SubscribeCall.Events, Cluster.TopicListener {
    private static final Logger log = LoggerFactory.getLogger(Subscriptions.class);
    private static final int WARNINGS_MAX = 100;

    /** How long a leader may refuse a position's epoch before it counts as foreign: about twice the default lease. */
    private static final long EPOCH_WAIT_NANOS = 5_000_000_000L;

    /** A failover ends before a cursor has failed so often in a row. */
    private static final int FAILURES_PER_WARNING = 10;

    private final ClientContext context;
    private final ConsumerSettings settings;
    private final PositionFinder finder;
    private final ReaderCore core;
    private final Map<TopicPartition, PartitionCursor> cursors = new LinkedHashMap<>();
    private final ConsumerCounts counts;
    private final LinkedBlockingQueue<Runnable> inbox = new LinkedBlockingQueue<>();
    private final Map<Integer, SubscribeCall> streams = new HashMap<>();
    private final Set<String> changedTopics = ConcurrentHashMap.newKeySet(); // Any thread adds to it.
    private boolean hasDiscarded;
    private int lastSubscription;
    private final SequencedSet<String> warnings = new LinkedHashSet<>();

    Subscriptions(ClientContext context, ConsumerSettings settings, OffsetLookup lookup, ConsumerCounts counts) {
        this.context = context;
        this.settings = settings;
        this.finder = new PositionFinder(
                context,
                settings,
                lookup,
                this,
                inbox::add,
                partition -> cursor(partition).reset(),
                this::warn);
        MembershipSettings group = settings.group();
        this.core = new ReaderCore(
                new ReaderCore.Settings(group == null ? "" : group.id(), settings.start(), settings.outOfRange()),
                finder);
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

    ReaderCore core() {
        return core;
    }

    /** Sets how a group's start in a partition is committed. */
    void storeStartsWith(Function<Commit, CompletableFuture<Void>> committer) {
        finder.storeStartsWith(committer);
    }

    Collection<PartitionCursor> cursors() {
        return cursors.values();
    }

    /** @throws IllegalStateException if the partition is not assigned */
    PartitionCursor cursor(TopicPartition partition) {
        return Objects.requireNonNull(cursors.get(core.get(partition).partition()));
    }

    /** @param topicId the id with which the group has assigned the partition; null if the application has */
    void add(TopicPartition partition, @Nullable ByteString topicId) {
        cursors.put(partition, new PartitionCursor(core.assign(partition, topicId), counts));
    }

    /** Stops reading those of the partitions that are assigned. */
    void remove(Collection<TopicPartition> partitions) {
        for (TopicPartition partition : List.copyOf(partitions)) {
            PartitionCursor cursor = cursors.remove(partition);
            if (cursor != null) {
                hasDiscarded = true;
                cursor.reset();
                core.remove(partition);
            }
        }
    }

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

    /** Starts whatever each partition lacks: a position, metadata, a subscription. Returns when to call it again, or {@code Long.MAX_VALUE}. */
    long maintain(long now) {
        if (hasDiscarded) {
            hasDiscarded = false;
            Set<String> used = new HashSet<>();
            cursors.keySet().forEach(partition -> used.add(partition.topic()));
            context.cluster().unfollow(this, topic -> !used.contains(topic));
        }
        followLeaderChanges();
        long next = core.maintain(now);
        for (PartitionCursor cursor : cursors.values()) {
            cursor.giveCredit();
            if (cursor.link instanceof Idle idle && !cursor.paused && cursor.position.isReading()) {
                if (cursor.pause.isOver(now) && cursor.position.failure() == null) {
                    subscribe(cursor, idle.isStale(), now);
                }
                next = cursor.pause.isOver(now) ? next : Math.min(next, cursor.pause.endNanos());
            } else if (cursor.link instanceof Subscribed subscribed
                    && subscribed.stream().throttledUntilNanos() - now > 0) {
                next = Math.min(next, subscribed.stream().throttledUntilNanos());
            }
        }
        return next;
    }

    /** Follows leader changes in the metadata without waiting for an error from the old leader, which may be unresponsive. */
    private void followLeaderChanges() {
        if (changedTopics.isEmpty()) {
            return;
        }
        Set<String> changed = new HashSet<>(changedTopics);
        changedTopics.removeAll(changed);
        for (PartitionCursor cursor : cursors.values()) {
            int leader = changed.contains(cursor.partition.topic()) ? leader(cursor) : 0;
            if (leader == 0) {
                continue;
            }
            if (cursor.follower != 0 && (cursor.follower == leader || !isInSync(cursor, cursor.follower))) {
                cursor.follower = 0; // A frozen follower would not say that it has left the ISR.
            }
            SubscribeCall stream = cursor.stream();
            if (stream == null
                    || stream.node != (cursor.follower == 0 ? leader : cursor.follower)
                    || !isOfKnownTopic(cursor)) {
                cursor.unsubscribe();
                cursor.retryNow();
            }
        }
    }

    private boolean isOfKnownTopic(PartitionCursor cursor) {
        TopicMetadata topic = context.cluster().known(cursor.partition.topic());
        return topic == null || topic.getTopicId().equals(cursor.position.topicId());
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

    void close() {
        remove(cursors.keySet());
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
            cursor.link = new Idle(false);
            refused(cursor, stream.node, Errors.of(message.error()), System.nanoTime());
            return;
        }
        if (bytes > 0) {
            long from = cursor.prefetch.end().offset();
            try {
                cursor.prefetch.add(message.batches());
            } catch (InvalidBatchException e) {
                cursor.position.fail(Errors.local(
                        ErrorCode.DATA_LOSS,
                        "CORRUPT_MESSAGE",
                        "partition " + cursor.partition + ": received damaged batches after offset " + from + ": "
                                + e.getMessage(),
                        "seek past the batches to continue"));
                return;
            }
            cursor.pause.reset();
        }
        cursor.missingSinceNanos = 0;
        cursor.knownEpoch.accepted();
        cursor.prefetch.skipTo(message.nextOffset(), message.offsets().previousEpoch());
    }

    private void lose(SubscribeCall stream, ErrorDetails error) {
        if (!streams.remove(stream.node, stream)) {
            return;
        }
        long now = System.nanoTime();
        log.debug("the stream from node {} failed, and the consumer will reconnect: {}", stream.node, error.message());
        counts.reconnects.increment();
        if (stream.cursors().stream().anyMatch(cursor -> (cursor.pause.failures() + 1) % FAILURES_PER_WARNING == 0)) {
            ErrorDetails explained = context.cluster().explain(stream.node, error);
            log.warn("{}; the consumer keeps retrying", Errors.withHint(explained));
        }
        for (PartitionCursor cursor : stream.cursors()) {
            cursor.follower = 0;
            cursor.retryLater(now);
            if (error.cause() instanceof LinkageError) { // A class path problem would fail the next stream too.
                cursor.position.failOnce(error);
            }
        }
    }

    private void warn(String message) {
        log.warn("{}", message);
        if (warnings.add(message) && warnings.size() > WARNINGS_MAX) {
            warnings.removeFirst();
        }
    }

    List<String> takeWarnings() {
        List<String> taken = List.copyOf(warnings);
        warnings.clear();
        return taken;
    }

    private void refused(PartitionCursor cursor, int node, ErrorDetails error, long now) {
        cursor.pause.failed(now);
        int preferred = (int) number(error, "preferredReadReplica", 0);
        if (cursor.follower != 0 || preferred != 0) {
            reroute(cursor, preferred, error);
        } else if (error.reason().equals("OFFSET_OUT_OF_RANGE")) {
            if (cursor.prefetch.isEmpty()) { // Otherwise the prefetched records are returned first.
                cursor.position.outOfRange(error);
            }
        } else if (error.reason().equals("LOG_TRUNCATED")) {
            if (cursor.prefetch.isEmpty()) {
                truncated(cursor.position, error);
            }
        } else if (error.retriable()) {
            if (error.reason().equals("KAFKA_STORAGE_ERROR") && !error.message().equals(cursor.storageError)) {
                cursor.storageError = error.message(); // A missing remote object lasts until an operator acts (O9).
                warn(error.message() + "; retrying");
            }
            if (error.reason().equals("UNKNOWN_LEADER_EPOCH")) {
                epochRefused(cursor, node, now);
            }
            context.cluster().learnFrom(error);
            int leader = leader(cursor);
            if (leader != 0 && leader != node) {
                cursor.retryNow();
            } else {
                cursor.link = new Idle(true);
            }
        } else {
            cursor.position.failOnce(error);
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

    private static long number(ErrorDetails error, String key, long absent) {
        String text = error.metadata().getOrDefault(key, "");
        return text.matches("\\d{1,18}") ? Long.parseLong(text) : absent;
    }

    private static void truncated(PartitionPosition position, ErrorDetails error) {
        long end = number(error, "endOffset", -1);
        if (end < 0) {
            position.fail(error);
        } else {
            position.truncated(end, (int) number(error, "previousEpoch", 0), error);
        }
    }

    private void subscribe(PartitionCursor cursor, boolean isStale, long now) {
        Cluster cluster = context.cluster();
        cluster.follow(this, cursor.partition.topic());
        TopicMetadata topic = cluster.known(cursor.partition.topic());
        if (topic == null || isStale) {
            refresh(cursor);
            return;
        }
        if (!cursor.position.belongsTo(topic.getTopicId())) {
            cursor.retryLater(now);
            // The prefetched records of the old topic are returned first.
            if (cursor.prefetch.isEmpty() && cursor.position.topicReplaced()) {
                wake();
            }
            return;
        }
        PartitionMetadata partition = TopicViews.partition(topic, cursor.partition.partition());
        if (partition == null) {
            missing(cursor, noPartition(cursor, topic), now);
            return;
        }
        int node = cursor.follower == 0 ? partition.getLeader() : cursor.follower;
        NodeAddress address = cluster.address(node);
        if (address == null) {
            cursor.follower = 0;
            cursor.retryLater(now);
            return;
        }
        SubscribeCall stream = streams.get(node);
        if (stream == null) {
            stream = new SubscribeCall(node, address, this);
            streams.put(stream.node, stream);
            stream.open(context.connections());
        }
        if (stream.isThrottled()) {
            cursor.pause.extendTo(stream.throttledUntilNanos());
            return;
        }
        int number = ++lastSubscription;
        long credit = cursor.prefetch.initialCredit(Math.max(1, settings.prefetchBytes() / cursors.size()));
        Position from = cursor.prefetch.end();
        cursor.link = new Subscribed(stream, number);
        stream.add(
                cursor,
                AddPartition.newBuilder()
                        .setSubscription(number)
                        .setTopicId(topic.getTopicId())
                        .setPartition(cursor.partition.partition())
                        .setOffset(from.offset())
                        .setLastReadEpoch(from.leaderEpoch())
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
        cursor.link = new Refreshing();
        context.cluster()
                .refresh(cursor.partition.topic())
                .whenComplete((topic, failure) -> inbox.add(() -> {
                    long now = System.nanoTime();
                    if (topic == null) {
                        cursor.retryLater(now);
                        ErrorDetails thrown = finder.toThrow(cursor.partition, failure);
                        if (thrown != null) {
                            cursor.position.failOnce(thrown);
                        }
                    } else if (topic.hasError()) {
                        missing(cursor, Errors.of(topic.getError()), now);
                    } else {
                        cursor.link = new Idle(false);
                    }
                }));
    }

    /** A new topic or partition takes a moment to reach every node. */
    private void missing(PartitionCursor cursor, ErrorDetails error, long now) {
        cursor.retryLater(now);
        if (cursor.missingSinceNanos == 0) {
            cursor.missingSinceNanos = now;
        }
        if (!error.retriable() || now - cursor.missingSinceNanos >= Cluster.UNKNOWN_TOPIC_GRACE.toNanos()) {
            cursor.position.failOnce(error);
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
