// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.broker.Broker;
import io.varve.broker.admin.MetadataQueries;
import io.varve.broker.checkpoint.GroupOffsets.Offset;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.proto.Uuids;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.queue.state.QueueProgress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;

/**
 * Reports the first unfinished offset of a queue in each partition, and from version 1 its lag. As in Kafka, a group or partition that is
 * unknown has no offset, and no error either. A link also asks for the progress above each offset, with a tagged field (Q24).
 */
public record DescribeShareGroupOffsets(Broker broker) implements Handler<DescribeShareGroupOffsetsRequestData> {
    private static final long NO_OFFSET = -1;

    /** Half of the memory that a link has for a response (X25). */
    private static final long PROGRESS_BYTES_MAX = 4 << 20;

    @Override
    public void handle(Call call, DescribeShareGroupOffsetsRequestData request) {
        boolean wantsProgress =
                request.unknownTaggedFields().stream().anyMatch(field -> field.tag() == QueueProgress.KAFKA_TAG);
        List<String> names =
                request.groups().stream().map(group -> group.groupId()).toList();
        var stored = new HashMap<>(
                broker.queues().admin().export(call.caller(), wantsProgress ? names : List.of(), PROGRESS_BYTES_MAX));
        // Each state is removed when it is used, so that repeating a name cannot multiply the response.
        call.answer(Futures.all(request.groups().stream()
                        .map(group -> describe(call, group, stored.remove(group.groupId())))
                        .toList())
                .thenApply(groups -> new DescribeShareGroupOffsetsResponseData().setGroups(groups)));
    }

    private CompletableFuture<DescribeShareGroupOffsetsResponseGroup> describe(
            Call call,
            DescribeShareGroupOffsetsRequestGroup wanted,
            @Nullable CompletableFuture<Map<NamedPartition, Offset>> stored) {
        var group = new DescribeShareGroupOffsetsResponseGroup().setGroupId(wanted.groupId());
        DescribeQueuesRequest request = DescribeQueuesRequest.newBuilder()
                .addQueues(wanted.groupId())
                .setSkipAge(true)
                .build();
        return broker.queues()
                .admin()
                .describeQueues(call.caller(), request)
                .thenApply(response -> byTopic(response.getQueues(0)))
                .thenApply(known -> group.setTopics(
                        wanted.topics() == null
                                ? known.values().stream()
                                        .map(DescribeShareGroupOffsets::whole)
                                        .toList()
                                : wanted.topics().stream()
                                        .map(topic -> named(call, topic, known))
                                        .toList()))
                .thenCompose(done -> stored == null
                        ? CompletableFuture.completedFuture(group)
                        : stored.thenApply(state -> addProgress(group, new HashMap<>(state))))
                .exceptionally(failure -> {
                    Throwable why = OffsetErrors.ofGroup(failure);
                    return group.setErrorCode(Codes.error(why).code()).setErrorMessage(why.getMessage());
                });
    }

    private static DescribeShareGroupOffsetsResponseGroup addProgress(
            DescribeShareGroupOffsetsResponseGroup group, Map<NamedPartition, Offset> unsent) {
        group.topics()
                .forEach(topic -> topic.partitions().forEach(partition -> {
                    Offset state = unsent.remove(new NamedPartition(topic.topicName(), partition.partitionIndex()));
                    if (state != null) {
                        byte[] progress = state.progress().bytes().toByteArray();
                        partition
                                .setStartOffset(state.offset())
                                .unknownTaggedFields()
                                .add(new RawTaggedField(QueueProgress.KAFKA_TAG, progress));
                    }
                }));
        return group;
    }

    private static Map<String, Map<Integer, QueuePartitionDescription>> byTopic(QueueDescription queue) {
        if (queue.hasError() && queue.getError().getReason() != ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND) {
            throw new BrokerException(queue.getError());
        }
        Map<String, Map<Integer, QueuePartitionDescription>> topics = new LinkedHashMap<>();
        queue.getPartitionsList()
                .forEach(one -> topics.computeIfAbsent(one.getTopic(), name -> new LinkedHashMap<>())
                        .put(one.getPartition(), one));
        return topics;
    }

    private static DescribeShareGroupOffsetsResponseTopic whole(Map<Integer, QueuePartitionDescription> partitions) {
        List<QueuePartitionDescription> all = List.copyOf(partitions.values());
        return new DescribeShareGroupOffsetsResponseTopic()
                .setTopicName(all.get(0).getTopic())
                .setTopicId(Ids.kafka(Uuids.fromBytes(all.get(0).getTopicId())))
                .setPartitions(
                        all.stream().map(DescribeShareGroupOffsets::encode).toList());
    }

    private DescribeShareGroupOffsetsResponseTopic named(
            Call call,
            DescribeShareGroupOffsetsRequestTopic wanted,
            Map<String, Map<Integer, QueuePartitionDescription>> known) {
        var topic = new DescribeShareGroupOffsetsResponseTopic().setTopicName(wanted.topicName());
        if (!MetadataQueries.mayDescribe(call.caller(), wanted.topicName())) {
            return topic.setPartitions(wanted.partitions().stream()
                    .map(index -> unknown(index).setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()))
                    .toList());
        }
        broker.image().get().topic(wanted.topicName()).ifPresent(image -> topic.setTopicId(Ids.kafka(image.id())));
        Map<Integer, QueuePartitionDescription> partitions = known.getOrDefault(wanted.topicName(), Map.of());
        for (int index : wanted.partitions()) {
            QueuePartitionDescription found = partitions.get(index);
            topic.partitions().add(found == null ? unknown(index) : encode(found));
        }
        return topic;
    }

    private static DescribeShareGroupOffsetsResponsePartition encode(QueuePartitionDescription partition) {
        return unknown(partition.getPartition())
                .setStartOffset(partition.getFirstUnfinishedOffset())
                .setLeaderEpoch(partition.getLeaderEpoch())
                .setLag(partition.getLag());
    }

    private static DescribeShareGroupOffsetsResponsePartition unknown(int index) {
        return new DescribeShareGroupOffsetsResponsePartition()
                .setPartitionIndex(index)
                .setStartOffset(NO_OFFSET)
                .setLeaderEpoch(-1);
    }
}
