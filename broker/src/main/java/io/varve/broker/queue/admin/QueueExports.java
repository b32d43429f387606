// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.checkpoint.GroupOffsets.Offset;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.StoredQueuePartition;
import io.varve.proto.v1.EpochStart;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.LeaderView;
import io.varve.queue.state.QueueProgress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** Reads the stored start offsets and progress of some queues, within one budget (Q24).  <i>Thread-safe.</i> */
record QueueExports(QueueCluster cluster, Caller caller) {
    /** It fits into a message between nodes. It is above what a link asks of its source, so that a copy can be read back whole. */
    private static final long QUEUE_BYTES_MAX = 5 << 20;

    /**
     * Reads all queues at once with equal shares. Those that need more then take what is left, in order, so that an unchanged state gives the same result.
     */
    Map<String, CompletableFuture<Map<NamedPartition, Offset>>> read(List<String> queues, long maxBytes) {
        long share = Math.min(QUEUE_BYTES_MAX, maxBytes / Math.max(1, queues.size()));
        Map<String, CompletableFuture<Map<NamedPartition, Offset>>> results = new TreeMap<>();
        queues.forEach(queue -> results.put(queue, readOne(queue, share)));
        CompletableFuture<Long> left = Futures.all(
                        results.values().stream().map(QueueExports::size).toList())
                .thenApply(sizes ->
                        maxBytes - sizes.stream().mapToLong(Long::longValue).sum());
        for (var entry : results.entrySet()) {
            var first = entry.getValue();
            CompletableFuture<Long> room = left.thenCombine(size(first), Long::sum);
            var second = room.thenCompose(bytes -> first.thenCompose(found -> share < Math.min(bytes, QUEUE_BYTES_MAX)
                            && found.values().stream()
                                    .anyMatch(one -> one.progress().isPartial())
                    ? readOne(entry.getKey(), Math.min(bytes, QUEUE_BYTES_MAX))
                    : first));
            var unused = entry.setValue(second);
            left = room.thenCombine(size(second), (bytes, used) -> bytes - used);
        }
        return results;
    }

    private static CompletableFuture<Long> size(CompletableFuture<Map<NamedPartition, Offset>> result) {
        return result.thenApply(found -> found.values().stream()
                        .mapToLong(one -> one.progress().bytes().size())
                        .sum())
                .exceptionally(failure -> 0L);
    }

    private CompletableFuture<Map<NamedPartition, Offset>> readOne(String queue, long maxBytes) {
        return cluster.retrying(caller, () -> cluster.states().export(queue, maxBytes))
                .thenCompose(this::offsets);
    }

    private CompletableFuture<Map<NamedPartition, Offset>> offsets(List<StoredQueuePartition> stored) {
        Map<NamedPartition, Offset> offsets = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> checks = new ArrayList<>();
        Set<UUID> seen = new HashSet<>();
        for (StoredQueuePartition one : stored) {
            var state = one.getDescription();
            TopicImage topic =
                    cluster.image().topic(Uuids.fromBytes(state.getTopicId())).orElse(null);
            if (topic == null || !caller.seesTopic(topic.name())) {
                continue;
            }
            if (seen.add(topic.id())) { // Q20: the copy cannot tell that these partitions were added.
                IntStream.range(one.getInitialPartitions(), topic.partitions().size())
                        .forEach(added -> offsets.put(new NamedPartition(topic.name(), added), new Offset(0, "")));
            }
            var name = new NamedPartition(topic.name(), state.getPartition());
            checks.add(offset(topic, one).thenAccept(offset -> offsets.put(name, offset)));
        }
        return CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new))
                .thenApply(checked -> offsets);
    }

    private CompletableFuture<Offset> offset(TopicImage topic, StoredQueuePartition stored) {
        long start = stored.getDescription().getFirstUnfinishedOffset();
        var progress = new QueueProgress(stored.getProgress());
        int checkedEpoch = stored.getCheckedEpoch();
        // Q18: until a core has checked the state, other records may have taken the offsets that it lists as done.
        return topic.partition(stored.getDescription().getPartition())
                .filter(partition -> checkedEpoch > 0 && checkedEpoch < partition.lastUncleanEpoch())
                .map(partition -> firstOffsetAtRisk(topic, partition, checkedEpoch)
                        .thenApply(atRisk -> atRisk < start
                                ? new Offset(atRisk, "", false, QueueProgress.unknown())
                                : new Offset(start, "", false, progress.within(0))))
                .orElseGet(() -> CompletableFuture.completedFuture(new Offset(start, "", false, progress)));
    }

    /** Q24: the notice is not enough, because an operator may have acknowledged it, or that of an earlier election. */
    private CompletableFuture<Long> firstOffsetAtRisk(TopicImage topic, PartitionImage partition, int checkedEpoch) {
        if (!partition.hasLeader()) {
            return CompletableFuture.failedFuture(new BrokerException(
                    ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
                    "partition " + topic.name() + ":" + partition.partition() + " has no leader"));
        }
        DataLoss notice = topic.dataLoss().get(partition.partition());
        long noticed = notice == null ? Long.MAX_VALUE : notice.loss().firstOffsetAtRisk();
        return cluster.context().nodes().partition(topic.id(), partition).thenApply(answer -> {
            BrokerException.throwIfSet(answer.getError());
            return Math.min(noticed, endOfEpoch(answer.getView(), checkedEpoch));
        });
    }

    /** Returns where the records of this epoch and of older ones end (P32), or the log start offset if the leader knows none of them. */
    private static long endOfEpoch(LeaderView log, int epoch) {
        if (log.getEpochsList().stream().allMatch(entry -> entry.getLeaderEpoch() > epoch)) {
            return log.getLogStartOffset();
        }
        return log.getEpochsList().stream()
                .filter(entry -> entry.getLeaderEpoch() > epoch)
                .mapToLong(EpochStart::getStartOffset)
                .findFirst()
                .orElse(log.getLogEndOffset());
    }
}
