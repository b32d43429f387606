// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.ConsumerGroupMetadata;
import io.varve.client.ErrorDetails;
import io.varve.client.RebalanceListener;
import io.varve.client.TopicPartition;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.MembershipSettings;
import io.varve.client.internal.group.PartitionChanges;
import io.varve.client.internal.position.PartitionPosition;
import io.varve.client.internal.position.ReaderCore;
import io.varve.proto.Uuids;
import io.varve.proto.v1.GroupSubscription;
import java.time.Duration;
import java.util.ArrayList;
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

/** Applies the group's assignments and revocations. <i>Confined to the consumer's thread</i>, except for {@link #abandon}. */
final class Rebalances {
    private static final Logger log = LoggerFactory.getLogger(Rebalances.class);

    /** Limits a commit that delays a rebalance or a close. If it times out, the only harm is that records are read twice. */
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(4);

    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(2);

    private final ClientContext context;
    private final MembershipSettings group;
    private final Subscriptions subscriptions;
    private final ReaderCore core;
    private final GroupMembership membership;
    private final GroupOffsets offsets;

    /** Null while the consumer is not subscribed. */
    private @Nullable RebalanceListener listener;

    /** What the listener has passed to {@link #releaseAfter} during the current revocation. */
    private @Nullable CompletableFuture<Void> lastCalls;

    /** The commits that follow such calls. Another thread requests them, so they may not be pending yet. */
    private final List<CompletableFuture<Void>> lastCommits = new ArrayList<>();

    private boolean inListener;
    private boolean losing;
    private @Nullable RuntimeException listenerFailure;

    Rebalances(
            ClientContext context, ConsumerSettings settings, MembershipSettings group, Subscriptions subscriptions) {
        this.context = context;
        this.group = group;
        this.subscriptions = subscriptions;
        this.core = subscriptions.core();
        this.membership = new GroupMembership(context, group, subscriptions::wake);
        this.offsets = new GroupOffsets(context, group, settings.readsCommitted(), membership, core);
        subscriptions.storeStartsWith(offsets::send);
    }

    GroupOffsets offsets() {
        return offsets;
    }

    boolean isSubscribed() {
        return listener != null;
    }

    void subscribe(GroupSubscription wanted, RebalanceListener newListener) {
        forbidInListener();
        if (!isSubscribed() && !core.assignment().isEmpty()) {
            throw new IllegalStateException("partitions " + core.assignment()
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

    /** Applies pending assignment changes, and returns the time by which poll must call it again. */
    long follow() {
        if (!isSubscribed()) {
            return offsets.autoCommit(System.nanoTime());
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
                subscriptions.add(partition, membership.topicId(partition));
            }
            callListener(l -> l.onAssigned(changes.assigned()));
        }
        rethrowListenerFailure();
        ErrorDetails failure = changes.failure();
        if (failure != null) {
            throw Exceptions.of(failure);
        }
        long now = System.nanoTime();
        return Math.min(offsets.autoCommit(now), now + group.maxPollInterval().toNanos() / 2);
    }

    boolean reportProgress() {
        return membership.progressed();
    }

    void releaseAfter(CompletableFuture<Void> calls) {
        lastCalls = calls;
    }

    private void lose(Set<TopicPartition> partitions) {
        subscriptions.remove(partitions);
        if (!partitions.isEmpty()) {
            losing = true;
            callListener(l -> l.onLost(partitions));
            losing = false;
        }
    }

    /** Releases partitions only after their pending commits, which could undo the next owner's. Other partitions are read meanwhile. */
    private void revoke(Set<TopicPartition> partitions) {
        String owner = membership.identity().memberId();
        List<PartitionPosition> positions = partitions.stream().map(core::get).toList();
        if (group.commitEvery() != null) {
            var unused = offsets.commitLast(owner, positions, COMMIT_TIMEOUT);
        }
        callListener(l -> l.onRevoked(partitions));
        subscriptions.remove(partitions);
        String member = membership.givenUp(partitions);
        var pending = lastCalls;
        lastCalls = null;
        if (pending == null) {
            release(member, partitions);
        } else {
            var committed = pending.thenCompose(ended ->
                    offsets.commitLast(owner, positions, context.settings().requestTimeout()));
            lastCommits.removeIf(CompletableFuture::isDone);
            lastCommits.add(committed);
            var unused = committed.thenRun(() -> release(member, partitions));
        }
    }

    /** <i>Thread-safe.</i> */
    private void release(String member, Set<TopicPartition> partitions) {
        CompletableFuture<Void> arrived = offsets.pendingCommits();
        if (!arrived.isDone()) {
            context.timer().after(COMMIT_TIMEOUT.toNanos(), () -> arrived.complete(null));
        }
        var released = arrived.thenRun(() -> membership.released(member, partitions));
    }

    private void giveUpAll() {
        if (!isSubscribed()) {
            return;
        }
        Set<TopicPartition> all = Set.copyOf(core.assignment());
        if (membership.refusal(all) != null) {
            lose(all);
        } else if (!all.isEmpty()) {
            revoke(all);
        }
        lastCommits.add(offsets.pendingCommits());
        await(CompletableFuture.allOf(lastCommits.toArray(CompletableFuture<?>[]::new)), COMMIT_TIMEOUT);
        lastCommits.clear();
        listener = null;
        var unused = membership.leave();
    }

    /** Unsubscribes, and waits a bounded time for pending commits and for the request to leave the group. */
    void close() {
        boolean member = isSubscribed();
        if (!member && group.commitEvery() != null) {
            var unused = offsets.commitLast("", core.partitions(), COMMIT_TIMEOUT);
        }
        giveUpAll();
        await(offsets.pendingCommits(), COMMIT_TIMEOUT);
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

    ConsumerGroupMetadata metadata() {
        GroupMembership.Identity now = membership.identity();
        // The membership may have been replaced in the background, and its successor has not read the polled records.
        // The identity is read first: if the loss comes after this check, the coordinator refuses that identity (T22).
        boolean lost = losing || membership.refusal(core.assignment()) != null;
        context.noteGroupCoordinator(group.id(), now.coordinator());
        Map<TopicPartition, String> topicIds = new HashMap<>();
        for (PartitionPosition partition : core.partitions()) {
            if (Uuids.isUuid(partition.topicId())) {
                topicIds.put(partition.partition(), Uuids.toText(Uuids.fromBytes(partition.topicId())));
            }
        }
        return new ConsumerGroupMetadata(
                group.id(), now.memberId(), lost ? -1 : now.epoch(), group.instanceId(), topicIds);
    }

    private void await(CompletableFuture<?> answer, Duration timeout) {
        try {
            answer.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            log.warn("group {}: the consumer did not leave cleanly", group.id(), e);
        } catch (TimeoutException e) {
            log.warn(
                    "group {}: the coordinator did not respond within {} ms, so records may be read twice",
                    group.id(),
                    timeout.toMillis());
        }
    }
}
