// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.ConsumerGroupMetadata;
import io.varve.client.ErrorDetails;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.RebalanceListener;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.MembershipSettings;
import io.varve.client.internal.group.PartitionChanges;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.TopicMetadata;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the group's assignments and revocations, and commits offsets. <i>Confined to the consumer's thread</i>, except for {@link #abandon}. */
final class Rebalances {
    private static final Logger log = LoggerFactory.getLogger(Rebalances.class);
    private static final long AUTO_COMMIT_INTERVAL_NANOS = 1_000_000_000;

    /** Limits a commit that delays a rebalance or a close. If it times out, the only harm is that records are read twice. */
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(4);

    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(2);

    private final ClientContext context;
    private final ConsumerSettings settings;
    private final MembershipSettings group;
    private final Map<TopicPartition, PartitionCursor> cursors;
    private final Consumer<PartitionCursor> discard;
    private final GroupMembership membership;
    private final Commits commits;
    private final StoredOffsets stored;

    /** Null while the consumer is not subscribed. */
    private @Nullable RebalanceListener listener;

    /** What the listener has passed to {@link #releaseAfter} during the current revocation. */
    private @Nullable CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> lastOffsets;

    private boolean inListener;
    private boolean losing;
    private @Nullable RuntimeException listenerFailure;
    private Map<TopicPartition, OffsetAndMetadata> autoCommitted = Map.of();
    private CompletableFuture<Void> autoCommitting = CompletableFuture.completedFuture(null);
    private long autoCommitAtNanos = System.nanoTime();

    /**
     * @param cursors the consumer's cursors, which this class modifies
     * @param discard stops reading for a cursor that was removed
     * @param wake wakes the polling thread
     */
    Rebalances(
            ClientContext context,
            ConsumerSettings settings,
            MembershipSettings group,
            Map<TopicPartition, PartitionCursor> cursors,
            Consumer<PartitionCursor> discard,
            Runnable wake) {
        this.context = context;
        this.settings = settings;
        this.group = group;
        this.cursors = cursors;
        this.discard = discard;
        this.membership = new GroupMembership(context, group, wake);
        this.commits = new Commits(context, group.id(), membership);
        this.stored = new StoredOffsets(context, group.id(), settings.readsCommitted());
    }

    boolean isSubscribed() {
        return listener != null;
    }

    void subscribe(GroupSubscription wanted, RebalanceListener newListener) {
        forbidInListener();
        if (!isSubscribed() && !cursors.isEmpty()) {
            throw new IllegalStateException("partitions " + cursors.keySet()
                    + " are manually assigned to this consumer: call assign(List.of()) before subscribe");
        }
        listener = newListener;
        membership.subscribe(wanted);
    }

    void unsubscribe() {
        forbidInListener();
        giveUpAll();
        rethrowListenerFailure();
    }

    /** Commits the positions of earlier polls, if an automatic commit is due. */
    void beginPoll() {
        forbidInListener();
        long now = System.nanoTime();
        if (!group.autoCommit()
                || now - autoCommitAtNanos < 0
                || !commits.pendingCommits().isDone()) {
            return;
        }
        if (autoCommitting.isCompletedExceptionally()) {
            autoCommitted = Map.of(); // Otherwise the commit is not retried until another record is read.
        }
        Map<TopicPartition, OffsetAndMetadata> positions = positions(cursors.keySet());
        if (!positions.equals(autoCommitted) && membership.refusal(positions.keySet()) == null) {
            autoCommitAtNanos = now + AUTO_COMMIT_INTERVAL_NANOS;
            autoCommitted = positions;
            autoCommitting = commits.commit(positions, context.settings().requestTimeout());
            var unused = autoCommitting.exceptionally(this::warnOfCommit);
        }
    }

    /** Applies pending assignment changes, and returns the time by which poll must call it again. */
    long follow() {
        if (!isSubscribed()) {
            return Long.MAX_VALUE;
        }
        PartitionChanges changes = membership.polled();
        if (!changes.lossReason().isEmpty()) {
            log.warn(
                    "{}; the consumer lost {} partitions and is rejoining the group",
                    changes.lossReason(),
                    changes.lost().size());
            lose(changes.lost());
        }
        if (!changes.revoked().isEmpty()) {
            revoke(changes.revoked());
        }
        if (!changes.assigned().isEmpty()) {
            for (TopicPartition partition : changes.assigned()) {
                cursors.put(partition, new PartitionCursor(partition, settings.start(), true));
            }
            callListener(l -> l.onAssigned(changes.assigned()));
        }
        rethrowListenerFailure();
        ErrorDetails failure = changes.failure();
        if (failure != null) {
            throw Exceptions.of(failure);
        }
        return System.nanoTime() + group.maxPollInterval().toNanos() / 2;
    }

    boolean reportProgress() {
        return membership.progressed();
    }

    void releaseAfter(CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> offsets) {
        lastOffsets = offsets;
    }

    private void lose(Set<TopicPartition> partitions) {
        drop(partitions);
        if (!partitions.isEmpty()) {
            losing = true;
            callListener(l -> l.onLost(partitions));
            losing = false;
        }
    }

    /** Releases partitions only after their pending commits, which could undo the next owner's. Other partitions are read meanwhile. */
    private void revoke(Set<TopicPartition> partitions) {
        if (group.autoCommit()) {
            var unused = commits.commit(positions(partitions), COMMIT_TIMEOUT).exceptionally(this::warnOfCommit);
        }
        String owner = membership.identity().memberId();
        callListener(l -> l.onRevoked(partitions));
        drop(partitions);
        String member = membership.givenUp(partitions);
        var pending = lastOffsets;
        lastOffsets = null;
        if (pending == null) {
            release(member, partitions);
        } else {
            var unused = pending.thenCompose(offsets ->
                            commits.commit(owner, offsets, context.settings().requestTimeout()))
                    .exceptionally(this::warnOfCommit)
                    .thenRun(() -> release(member, partitions));
        }
    }

    /** <i>Thread-safe.</i> */
    private void release(String member, Set<TopicPartition> partitions) {
        CompletableFuture<Void> arrived = commits.pendingCommits();
        if (!arrived.isDone()) {
            context.timer().after(COMMIT_TIMEOUT.toNanos(), () -> arrived.complete(null));
        }
        var released = arrived.thenRun(() -> membership.released(member, partitions));
    }

    private void drop(Set<TopicPartition> partitions) {
        for (TopicPartition partition : partitions) {
            PartitionCursor cursor = cursors.remove(partition);
            if (cursor != null) {
                discard.accept(cursor);
            }
        }
    }

    private void giveUpAll() {
        if (!isSubscribed()) {
            return;
        }
        Set<TopicPartition> all = Set.copyOf(cursors.keySet());
        if (membership.refusal(all) != null) {
            lose(all);
        } else if (!all.isEmpty()) {
            revoke(all);
        }
        await(commits.pendingCommits(), COMMIT_TIMEOUT);
        listener = null;
        var unused = membership.leave();
    }

    /** Unsubscribes, and waits a bounded time for pending commits and for the request to leave the group. */
    void close() {
        boolean member = isSubscribed();
        if (!member && group.autoCommit()) {
            commitWithin(COMMIT_TIMEOUT, cursors.keySet());
        }
        giveUpAll();
        await(commits.pendingCommits(), COMMIT_TIMEOUT);
        if (member) {
            await(membership.leave(), LEAVE_TIMEOUT);
        }
        context.noteGroupCoordinator(group.id(), 0);
        rethrowListenerFailure();
    }

    /** Leaves the group without calling the listener, because an application thread is still inside the consumer. <i>Thread-safe.</i> */
    void abandon() {
        await(membership.leave(), LEAVE_TIMEOUT);
    }

    /** Calls the listener. An exception is thrown only later, so that the rebalance still completes. */
    private void callListener(Consumer<RebalanceListener> what) {
        RebalanceListener current = listener;
        if (current == null) {
            return;
        }
        inListener = true;
        try {
            what.accept(current);
        } catch (RuntimeException e) {
            if (listenerFailure == null) {
                listenerFailure = e;
            } else {
                listenerFailure.addSuppressed(e);
            }
        } finally {
            inListener = false;
        }
    }

    private void rethrowListenerFailure() {
        RuntimeException first = listenerFailure;
        listenerFailure = null;
        if (first != null) {
            throw first;
        }
    }

    void forbidInListener() {
        if (inListener) {
            throw new IllegalStateException("a RebalanceListener must not poll the consumer, close it or change its"
                    + " subscription: do that after poll has returned");
        }
    }

    // ---- positions ----

    CompletableFuture<Void> commit() {
        return commit(cursors.keySet(), positions(cursors.keySet()));
    }

    CompletableFuture<Void> commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        return commit(offsets.keySet(), offsets);
    }

    private CompletableFuture<Void> commit(
            Collection<TopicPartition> partitions, Map<TopicPartition, OffsetAndMetadata> offsets) {
        ErrorDetails refused = membership.refusal(partitions);
        return refused != null
                ? CompletableFuture.failedFuture(Exceptions.of(refused))
                : commits.commit(offsets, context.settings().requestTimeout());
    }

    CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> committed(Collection<TopicPartition> partitions) {
        return stored.find(partitions);
    }

    ConsumerGroupMetadata metadata() {
        GroupMembership.Identity now = membership.identity();
        // The membership may have been replaced in the background, and its successor has not read the polled records.
        // The identity is read first: if the loss comes after this check, the coordinator refuses that identity (T22).
        boolean lost = losing || membership.refusal(cursors.keySet()) != null;
        context.noteGroupCoordinator(group.id(), now.coordinator());
        return new ConsumerGroupMetadata(group.id(), now.memberId(), lost ? -1 : now.epoch(), group.instanceId());
    }

    /** Returns the resolved positions, except those in a topic that has since been deleted and recreated. */
    Map<TopicPartition, OffsetAndMetadata> positions(Collection<TopicPartition> partitions) {
        Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
        for (TopicPartition partition : partitions) {
            PartitionCursor cursor = cursors.get(partition);
            TopicMetadata topic = context.cluster().known(partition.topic());
            boolean replaced = cursor != null
                    && cursor.topicId != null
                    && topic != null
                    && !topic.getTopicId().equals(cursor.topicId);
            if (cursor != null && cursor.unresolved == null && !replaced) {
                positions.put(partition, new OffsetAndMetadata(cursor.position, cursor.lastReadEpoch, ""));
            }
        }
        return positions;
    }

    private void commitWithin(Duration timeout, Collection<TopicPartition> partitions) {
        await(commits.commit(positions(List.copyOf(partitions)), timeout), timeout);
    }

    private void await(CompletableFuture<?> answer, Duration timeout) {
        try {
            answer.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            warnOfCommit(e);
        } catch (TimeoutException e) {
            log.warn(
                    "group {}: the coordinator did not respond within {} ms, so records may be read twice",
                    group.id(),
                    timeout.toMillis());
        }
    }

    private @Nullable Void warnOfCommit(Throwable failure) {
        VarveException error = ClientContext.asVarveException(failure);
        log.warn(
                "group {}: the offset commit failed, so records may be read twice: {}", group.id(), error.getMessage());
        return null;
    }
}
