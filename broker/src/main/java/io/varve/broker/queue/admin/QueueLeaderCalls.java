// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.coordinator.core.Reply;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.AdministerQueueLeaderRequest;
import io.varve.proto.internal.v1.AdministerQueueLeaderResponse;
import io.varve.proto.internal.v1.RedriveOffsets;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.QueueCounts;
import io.varve.proto.v1.QueueLock;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.QueueStall;
import io.varve.proto.v1.QueueTotals;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueStatus;
import io.varve.queue.leader.LeaderCores;
import io.varve.queue.state.StateMessages;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Serves the leader's part of administrative calls, for this node and for others. It checks no ACLs, and never blocks. <i>Thread-safe.</i> */
public record QueueLeaderCalls(List<LeaderCores> loops, Function<String, LeaderCores> byQueue) {
    /** Returns the status of the selected cores that this node has open. */
    public CompletableFuture<Map<QueuePartition, QueueStatus>> statuses(Predicate<QueuePartition> selected) {
        return onAllLoops(cores -> cores.statuses(selected)).thenApply(found -> {
            Map<QueuePartition, QueueStatus> all = new LinkedHashMap<>();
            found.forEach(all::putAll);
            return all;
        });
    }

    /** See {@link LeaderCores#closeAll}. */
    public CompletableFuture<?> closeAll(Error why) {
        return onAllLoops(cores -> {
            cores.closeAll(why);
            return true;
        });
    }

    private <T> CompletableFuture<List<T>> onAllLoops(Function<LeaderCores, T> task) {
        return Futures.all(loops.stream()
                .map(cores -> CompletableFuture.supplyAsync(() -> task.apply(cores), cores.loop()::post))
                .toList());
    }

    /** The future fails with a {@link BrokerException}. */
    public CompletableFuture<AdministerQueueLeaderResponse> administer(AdministerQueueLeaderRequest request) {
        var response = AdministerQueueLeaderResponse.newBuilder();
        CompletableFuture<Void> done = switch (request.getOperationCase()) {
            case DESCRIBE ->
                statuses(partition -> partition.queue().equals(request.getDescribe()))
                        .thenAccept(open -> open.forEach(
                                (partition, status) -> response.addPartitions(describe(partition, status))));
            case CLOSE ->
                closeUnused(request.getClose().getKeysList().stream()
                        .map(StateMessages::partition)
                        .collect(Collectors.toSet())::contains);
            case REDRIVE -> redrive(request.getRedrive()).thenAccept(response::addAllGoneOffsets);
            case OPERATION_NOT_SET ->
                CompletableFuture.failedFuture(new BrokerException(
                        ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION,
                        "a partition's leader does not know this operation on a queue",
                        "upgrade all nodes"));
        };
        return done.thenApply(any -> response.build());
    }

    /** If one of a queue's cores has workers or locks, it closes none of them and fails with NON_EMPTY_GROUP (Q21). */
    public CompletableFuture<Void> closeUnused(Predicate<QueuePartition> selected) {
        return onAllLoops(cores -> Optional.ofNullable(cores.closeUnused(selected)))
                .thenAccept(refusals -> refusals.forEach(refusal -> refusal.ifPresent(BrokerException::throwIfSet)));
    }

    /** Opens the core if necessary, and makes the records available again. The future has the offsets that the log no longer has (Q13). */
    private CompletableFuture<List<Long>> redrive(RedriveOffsets request) {
        QueuePartition partition = StateMessages.partition(request.getKey());
        CompletableFuture<List<Long>> gone = new CompletableFuture<>();
        Reply<List<Long>> reply =
                Reply.of(gone::complete, error -> gone.completeExceptionally(new BrokerException(error)));
        LeaderCores cores = byQueue.apply(partition.queue());
        cores.loop().post(() -> cores.redrive(partition, request.getOffsetsList(), reply));
        return gone;
    }

    private static QueuePartitionDescription describe(QueuePartition partition, QueueStatus status) {
        QueueStatus.Counts counts = status.records();
        QueueStatus.Totals totals = status.totals();
        var description = QueuePartitionDescription.newBuilder()
                .setTopicId(Uuids.toBytes(partition.topicId()))
                .setPartition(partition.partition())
                .setOpen(true)
                .setFirstUnfinishedOffset(status.firstUnfinishedOffset())
                .setEndOffset(status.endOffset())
                .setWorkers(status.workers())
                .setStall(stall(status.stall().cause()))
                .setStallKeyOffset(status.stall().keyOffset())
                .setRecords(QueueCounts.newBuilder()
                        .setAvailable(counts.available())
                        .setAcquired(counts.acquired())
                        .setDelayed(counts.delayed())
                        .setBlocked(counts.blocked())
                        .setDead(counts.dead()))
                .setTotals(QueueTotals.newBuilder()
                        .setDiscarded(totals.discarded())
                        .setExpired(totals.expired())
                        .setDeliveries(totals.deliveries())
                        .setExpiredLocks(totals.expiredLocks()));
        for (QueueStatus.Lock lock : status.oldestLocks()) {
            description.addOldestLocks(QueueLock.newBuilder()
                    .setFirstOffset(lock.firstOffset())
                    .setLastOffset(lock.lastOffset())
                    .setDeliveryCount(lock.deliveryCount())
                    .setRemainingMs(lock.remainingMillis()));
        }
        Error error = status.error();
        return (error == null ? description : description.setError(error)).build();
    }

    private static QueueStall stall(QueueStatus.Cause cause) {
        return switch (cause) {
            case NONE -> QueueStall.QUEUE_STALL_UNSPECIFIED;
            case OPENING -> QueueStall.QUEUE_STALL_OPENING;
            case LOCK_LIMIT -> QueueStall.QUEUE_STALL_LOCK_LIMIT;
            case PENDING_LIMIT -> QueueStall.QUEUE_STALL_PENDING_LIMIT;
            case NODE_LIMIT -> QueueStall.QUEUE_STALL_NODE_LIMIT;
        };
    }
}
