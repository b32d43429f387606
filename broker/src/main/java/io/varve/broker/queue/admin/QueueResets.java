// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.admin.AdminErrors;
import io.varve.broker.admin.GroupConfigAdmin;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.data.ResetPositions;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.group.GroupUse;
import io.varve.metadata.command.CommandBody.AlterGroupConfigs;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.AdministerQueueLeaderRequest;
import io.varve.proto.internal.v1.QueueStarts;
import io.varve.proto.internal.v1.QueueStateKeys;
import io.varve.proto.internal.v1.QueueTopics;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.OffsetResetResult;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.ResetQueueRequest;
import io.varve.proto.v1.ResetQueueResponse;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.state.StateMessages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;

/** Resets and deletes queues that have no workers (Q21). Every step is safe to repeat. <i>Thread-safe.</i> */
record QueueResets(QueueCluster cluster, QueueDescriptions descriptions, GroupConfigAdmin configs) {
    /** @param mustExist false to give state to a queue that does not exist yet */
    CompletableFuture<ResetQueueResponse> reset(Caller caller, ResetQueueRequest request, boolean mustExist) {
        String queue = request.getQueue();
        Map<String, TopicImage> topics = new HashMap<>();
        var positions = new ResetPositions(
                "queue " + queue, request.getResetsList(), name -> topics.computeIfAbsent(name, cluster::topic));
        return (mustExist ? cluster.existing(caller, queue) : cluster.stored(caller, queue))
                .thenCompose(stored -> descriptions.partitions(caller, queue, stored))
                .thenCompose(before -> positions
                        .find(cluster.offsets(), firstUnfinished(before), QueueCluster.queryTimeout(caller))
                        .thenCombine(cluster.use(caller, queue), (results, use) -> response(before, results, use)))
                .thenCompose(response -> {
                    requireDistinct(queue, response.getResultsList());
                    return request.getDryRun()
                            ? CompletableFuture.completedFuture(response)
                            : store(caller, queue, topics, response.getResultsList())
                                    .thenApply(done -> response);
                });
    }

    private static ToLongFunction<OffsetReset> firstUnfinished(List<QueuePartitionDescription.Builder> partitions) {
        Map<String, Long> offsets = new HashMap<>();
        partitions.forEach(
                one -> offsets.put(one.getTopic() + ":" + one.getPartition(), one.getFirstUnfinishedOffset()));
        return reset -> offsets.getOrDefault(reset.getTopic() + ":" + reset.getPartition(), -1L);
    }

    private static ResetQueueResponse response(
            List<QueuePartitionDescription.Builder> before, List<OffsetResetResult> results, GroupUse use) {
        int workers = before.stream().mapToInt(one -> one.getWorkers()).max().orElse(0);
        return ResetQueueResponse.newBuilder()
                .addAllResults(results)
                .setWorkers(Math.max(workers, use.type() == GroupUse.Type.SHARE ? use.members() : 0))
                .build();
    }

    private static void requireDistinct(String queue, List<OffsetResetResult> sorted) {
        for (int i = 1; i < sorted.size(); i++) {
            OffsetResetResult one = sorted.get(i);
            if (one.getTopic().equals(sorted.get(i - 1).getTopic())
                    && one.getPartition() == sorted.get(i - 1).getPartition()) {
                throw AdminErrors.invalid("queue %s: the request resets %s:%d more than once"
                        .formatted(queue, one.getTopic(), one.getPartition()));
            }
        }
    }

    private CompletableFuture<Void> store(
            Caller caller, String queue, Map<String, TopicImage> topics, List<OffsetResetResult> results) {
        QueueStarts.Builder starts = QueueStarts.newBuilder().setQueue(queue).setReplace(true);
        List<QueuePartition> partitions = new ArrayList<>();
        for (OffsetResetResult one : results) {
            if (!one.hasError()) {
                TopicImage topic = Objects.requireNonNull(topics.get(one.getTopic()));
                starts.addPartitions(StartOffsets.start(topic, one.getPartition(), one.getNewOffset()));
                partitions.add(new QueuePartition(queue, topic.id(), one.getPartition()));
            }
        }
        return closeUnused(caller, queue, partitions)
                .thenCompose(closed ->
                        cluster.retrying(caller, () -> cluster.states().start(starts.build())));
    }

    /** Replaces the state of these partitions with their progress (Q24). */
    CompletableFuture<Void> replace(Caller caller, String queue, List<OffsetCopy.Change> changes) {
        QueueStarts.Builder starts = QueueStarts.newBuilder().setQueue(queue);
        List<QueuePartition> partitions = new ArrayList<>();
        for (OffsetCopy.Change change : changes) {
            int number = change.partition().partition();
            starts.addPartitions(
                    StartOffsets.start(cluster.topic(change.partition().topic()), number, change.offset()).toBuilder()
                            .setTopicId(Uuids.toBytes(change.topicId()))
                            .setProgress(change.progress().bytes()));
            partitions.add(new QueuePartition(queue, change.topicId(), number));
        }
        return closeUnused(caller, queue, partitions)
                .thenCompose(closed ->
                        cluster.retrying(caller, () -> cluster.states().replace(starts.build())));
    }

    /**
     * Deletes the state of these topics, or the whole queue if there are none. The configs go last: a queue that kept its state without them would
     * continue with Kafka's defaults, and discard records.
     */
    CompletableFuture<Void> delete(Caller caller, String queue, List<TopicImage> topics) {
        QueueTopics.Builder request = QueueTopics.newBuilder().setQueue(queue);
        topics.forEach(topic -> request.addTopicIds(Uuids.toBytes(topic.id())));
        CompletableFuture<Void> stateDeleted = cluster.existing(caller, queue)
                .thenCompose(stored -> requireNoMembers(caller, queue).thenApply(none -> stored))
                .thenCompose(stored -> closeUnused(
                        caller, queue, partitions(queue, topics.isEmpty() ? cluster.topics(stored) : topics)))
                .thenCompose(closed ->
                        cluster.retrying(caller, () -> cluster.states().delete(request.build())));
        if (!topics.isEmpty()) {
            return stateDeleted;
        }
        return stateDeleted
                .thenCompose(
                        done -> cluster.retrying(caller, () -> cluster.groups().deleteShareGroup(queue)))
                .thenCompose(done -> deleteConfigs(caller, queue));
    }

    /** A worker that has attached since the state was deleted has created state again, which must not be left without the configs. */
    private CompletableFuture<Void> deleteConfigs(Caller caller, String queue) {
        GroupConfig before = cluster.image().groupConfig(queue);
        return configs.delete(caller, queue)
                .thenCompose(none -> cluster.stored(caller, queue))
                .thenCompose(stored -> stored.isEmpty()
                        ? CompletableFuture.<Void>completedFuture(null)
                        : restore(caller, queue, before).thenRun(() -> {
                            throw new BrokerException(
                                    ErrorReason.ERROR_REASON_NON_EMPTY_GROUP,
                                    "queue " + queue
                                            + " has lost its progress but still exists, because a worker started during its deletion",
                                    "stop the queue's workers, and try again");
                        }));
    }

    /** Uses the cluster's permissions, because the caller may be allowed only to delete. */
    private CompletableFuture<Void> restore(Caller caller, String queue, GroupConfig config) {
        SortedMap<String, Optional<String>> values = new TreeMap<>();
        config.values().forEach((name, value) -> values.put(name, Optional.of(value)));
        var command = new AlterGroupConfigs(queue, AlterGroupConfigs.Mode.IF_ABSENT, values);
        return cluster.retrying(caller, () -> cluster.context().controller().alterGroupConfigs(command));
    }

    private static List<QueuePartition> partitions(String queue, List<TopicImage> topics) {
        return topics.stream()
                .flatMap(topic ->
                        topic.partitions().stream().map(one -> new QueuePartition(queue, topic.id(), one.partition())))
                .toList();
    }

    /** Fails with NON_EMPTY_GROUP if the queue has members, or one of the partitions has workers or locks. A partition without a leader has none. */
    private CompletableFuture<?> closeUnused(Caller caller, String queue, List<QueuePartition> partitions) {
        // Q24: a member cannot attach to a topic that is being restored.
        boolean isRestoring = !partitions.isEmpty()
                && partitions.stream()
                        .allMatch(one -> cluster.image()
                                .topic(one.topicId())
                                .filter(TopicImage::isRestoring)
                                .isPresent());
        return (isRestoring ? CompletableFuture.completedFuture(null) : requireNoMembers(caller, queue))
                .thenCompose(empty ->
                        Futures.all(cluster.router().byLeader(partitions, cluster::route).entrySet().stream()
                                .filter(led -> led.getKey().node() != 0)
                                .map(led -> cluster.askLeader(
                                        led.getKey(), closing(led.getValue()), QueueCluster.queryTimeout(caller)))
                                .toList()));
    }

    private CompletableFuture<Void> requireNoMembers(Caller caller, String queue) {
        return cluster.retrying(caller, () -> cluster.groups().requireNoShareMembers(queue));
    }

    private static AdministerQueueLeaderRequest.Builder closing(List<QueuePartition> partitions) {
        var keys = QueueStateKeys.newBuilder();
        partitions.forEach(one -> keys.addKeys(StateMessages.key(one)));
        return AdministerQueueLeaderRequest.newBuilder().setClose(keys);
    }
}
