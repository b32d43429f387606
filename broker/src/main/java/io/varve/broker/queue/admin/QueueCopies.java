// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.admin.GroupConfigAdmin;
import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.OffsetResetResult;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.ResetQueueRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Reads and writes the queues of a checkpoint through their administration, as the node itself (X18). Unless stated, futures never fail. <i>Thread-safe.</i> */
public final class QueueCopies {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final QueueAdmin admin;
    private final QueueCluster cluster;
    private final GroupConfigAdmin groupConfigs;
    private final QueueCreation creation;
    private final QueueResets resets;

    QueueCopies(
            QueueAdmin admin,
            QueueCluster cluster,
            GroupConfigAdmin groupConfigs,
            QueueCreation creation,
            QueueResets resets) {
        this.admin = admin;
        this.cluster = cluster;
        this.groupConfigs = groupConfigs;
        this.creation = creation;
        this.resets = resets;
    }

    private static Caller node() {
        return Caller.cluster().during("MirrorCheckpoint", "", TIMEOUT);
    }

    public CompletableFuture<GroupOffsets> read(String queue) {
        return readAll(List.of(queue)).thenApply(found -> found.get(0));
    }

    /** Returns one result for each queue, in the same order. The budget exceeds that of a checkpoint, so that its copies can be read back whole. */
    public CompletableFuture<List<GroupOffsets>> readAll(List<String> queues) {
        var stored = admin.export(node(), queues, GroupOffsets.PROGRESS_BYTES_MAX * 5 / 4);
        return Futures.all(queues.stream()
                .map(queue -> describe(queue, Objects.requireNonNull(stored.get(queue))))
                .toList());
    }

    private CompletableFuture<GroupOffsets> describe(
            String queue, CompletableFuture<Map<NamedPartition, GroupOffsets.Offset>> stored) {
        var request = DescribeQueuesRequest.newBuilder()
                .addQueues(queue)
                .setSkipAge(true)
                .build();
        return admin.describeQueues(node(), request)
                .thenCombine(stored, (response, state) -> offsets(response.getQueues(0), state))
                .exceptionally(failure -> GroupOffsets.unreadable(
                        queue, true, BrokerException.errorOf(failure).getMessage()));
    }

    private GroupOffsets offsets(QueueDescription queue, Map<NamedPartition, GroupOffsets.Offset> stored) {
        String name = queue.getQueue();
        if (queue.hasError() && queue.getError().getReason() != ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND) {
            return GroupOffsets.unreadable(name, true, queue.getError().getMessage());
        }
        SortedMap<NamedPartition, GroupOffsets.Offset> starts = new TreeMap<>();
        boolean hasWorkers = false;
        for (QueuePartitionDescription one : queue.getPartitionsList()) {
            // The error of an open core, such as a dead-letter topic that refuses writes, does not hide its state.
            if (one.hasError() && !(one.getOpen() && one.getLogStartOffset() >= 0)) {
                return GroupOffsets.unreadable(name, true, one.getError().getMessage());
            }
            hasWorkers |= one.getWorkers() > 0;
            var partition = new NamedPartition(one.getTopic(), one.getPartition());
            var state = stored.getOrDefault(partition, new GroupOffsets.Offset(one.getFirstUnfinishedOffset(), ""));
            long start = state.offset();
            if (start >= 0) {
                starts.put(
                        partition,
                        new GroupOffsets.Offset(start, "", start <= one.getLogStartOffset(), state.progress()));
            }
        }
        GroupConfig config = cluster.image().groupConfig(name).withDefaultsOf(cluster.image());
        SortedMap<String, String> configs = new TreeMap<>();
        GroupConfigCatalog.namesAt(cluster.image().featureLevel()).forEach(key -> configs.put(key, config.value(key)));
        return new GroupOffsets(name, true, hasWorkers, starts, configs, "");
    }

    /**
     * X17: workers may have run while the checkpoint waited. A reset has no condition, so this reads the queue again just before it. A rewind in between
     * would deliver records again, and lose none.
     */
    public CompletableFuture<String> commit(OffsetCopy copy) {
        return read(copy.group()).thenCompose(now -> {
            if (!now.problem().isEmpty()) {
                return CompletableFuture.completedFuture(now.problem());
            }
            for (OffsetCopy.Change change : copy.changes()) {
                GroupOffsets.Offset start = now.offsets().get(change.partition());
                if (start != null && !start.isLogStart() && start.offset() != change.expected()) {
                    return CompletableFuture.completedFuture("its start offset in " + change.partition()
                            + " has changed in this cluster since it was read as " + change.expected());
                }
                if (start != null
                        && !start.progress().equals(change.expectedProgress())
                        && !change.expectedProgress().isPartial()) {
                    return CompletableFuture.completedFuture(
                            "its state in " + change.partition() + " has changed in this cluster since it was read");
                }
            }
            return write(copy);
        });
    }

    /** Creates a dead-letter topic as for a new queue. The future has false if the topic exists, and fails if it cannot be created. */
    public CompletableFuture<Boolean> createDeadLetterTopic(String name) {
        return creation.createDeadLetterTopic(node(), name, Map.of());
    }

    /** The configs come first, so that no record is delivered under the defaults. */
    private CompletableFuture<String> write(OffsetCopy copy) {
        String queue = copy.group();
        Map<String, String> configs = new TreeMap<>(copy.configs());
        configs.keySet()
                .retainAll(GroupConfigCatalog.namesAt(
                        cluster.image().featureLevel())); // The source may be at a higher level.
        CompletableFuture<?> configured = configs.isEmpty()
                ? cluster.groups().requireNoConsumerGroup(queue)
                : groupConfigs.alter(node(), queue, configs, List.of(), false);

        var byProgress = copy.changes().stream()
                .collect(Collectors.partitioningBy(change -> !change.progress().isEmpty()));
        List<OffsetCopy.Change> states = byProgress.getOrDefault(true, List.of());
        List<OffsetCopy.Change> starts = byProgress.getOrDefault(false, List.of());
        return (states.isEmpty() ? configured : configured.thenCompose(done -> resets.replace(node(), queue, states)))
                .thenCompose(done -> starts.isEmpty() ? CompletableFuture.completedFuture("") : start(queue, starts))
                .exceptionally(failure -> BrokerException.errorOf(failure).getMessage());
    }

    /** A reset is refused while the queue has workers or members. */
    private CompletableFuture<String> start(String queue, List<OffsetCopy.Change> changes) {
        var request = ResetQueueRequest.newBuilder().setQueue(queue);
        changes.forEach(change -> request.addResets(OffsetReset.newBuilder()
                .setTopic(change.partition().topic())
                .setPartition(change.partition().partition())
                .setOffset(change.offset())));
        return admin.resetOrCreateQueue(node(), request.build())
                .thenApply(response -> response.getResultsList().stream()
                        .filter(OffsetResetResult::hasError)
                        .map(refused -> refused.getError().getMessage())
                        .findFirst()
                        .orElse(""));
    }
}
