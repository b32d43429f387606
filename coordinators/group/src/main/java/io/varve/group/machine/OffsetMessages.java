// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.TopicsView;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PartitionName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Positions in both spellings. */
final class OffsetMessages {
    private static final int UNKNOWN_EPOCH = -1;

    private OffsetMessages() {}

    /** Why this position cannot be stored; null if nothing speaks against it. */
    static @Nullable Error problem(OffsetToCommit offset, TopicsView topics) {
        TopicsView.Topic topic = topics.topic(offset.getTopic());
        Error missing = missing(offset.getTopic(), offset.getPartition(), topic);
        if (missing != null) {
            return missing;
        }
        String of = offset.getTopic() + "-" + offset.getPartition();
        if (topic != null
                && !offset.getTopicId().isEmpty()
                && !offset.getTopicId().equals(Uuids.toBytes(topic.id()))) {
            return ErrorReasons.error(
                    ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID,
                    of + ": the topic that was consumed has been deleted, and a new topic has its name");
        }
        return offset.getOffset() < 0
                ? ErrorReasons.error(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST, of + ": offset " + offset.getOffset() + " is below 0")
                : null;
    }

    static @Nullable Error missing(String name, int partition, TopicsView.@Nullable Topic topic) {
        if (topic == null) {
            return ErrorReasons.error(
                    ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                    "there is no topic " + name,
                    "",
                    Outcome.OUTCOME_NOT_APPLIED,
                    Map.of("topic", name));
        }
        return partition < 0 || partition >= topic.partitions()
                ? ErrorReasons.error(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        "topic " + name + " has partitions 0 to " + (topic.partitions() - 1) + ", not " + partition)
                : null;
    }

    /** Only those offsets that can be stored. */
    static OffsetCommitRequestData commit(CommitOffsetsRequest in, TopicsView topics) {
        Map<String, OffsetCommitRequestData.OffsetCommitRequestTopic> byTopic = new LinkedHashMap<>();
        for (OffsetToCommit offset : in.getOffsetsList()) {
            TopicsView.Topic topic = topics.topic(offset.getTopic());
            if (topic != null && problem(offset, topics) == null) {
                byTopic.computeIfAbsent(
                                topic.name(),
                                name -> new OffsetCommitRequestData.OffsetCommitRequestTopic()
                                        .setName(name)
                                        .setTopicId(KafkaTopics.id(topic.id())))
                        .partitions()
                        .add(new OffsetCommitRequestData.OffsetCommitRequestPartition()
                                .setPartitionIndex(offset.getPartition())
                                .setCommittedOffset(offset.getOffset())
                                .setCommittedLeaderEpoch(
                                        offset.getLeaderEpoch() == 0 ? UNKNOWN_EPOCH : offset.getLeaderEpoch())
                                .setCommittedMetadata(offset.getMetadata()));
            }
        }
        boolean member = !in.getMemberId().isEmpty();
        return new OffsetCommitRequestData()
                .setGroupId(in.getGroup())
                .setMemberId(in.getMemberId())
                .setGenerationIdOrMemberEpoch(member ? in.getMemberEpoch() : -1)
                .setTopics(List.copyOf(byTopic.values()));
    }

    static CommitOffsetsResponse committed(
            CommitOffsetsRequest in, @Nullable OffsetCommitResponseData out, TopicsView topics) {
        Map<PartitionName, Short> codes = new HashMap<>();
        if (out != null) {
            out.topics()
                    .forEach(topic -> topic.partitions()
                            .forEach(p -> codes.put(name(topic.name(), p.partitionIndex()), p.errorCode())));
        }
        return results(in, codes, topics);
    }

    /** @param codes Kafka's error code for each partition that was passed to its state machine */
    static CommitOffsetsResponse results(CommitOffsetsRequest in, Map<PartitionName, Short> codes, TopicsView topics) {
        CommitOffsetsResponse.Builder response = CommitOffsetsResponse.newBuilder();
        for (OffsetToCommit offset : in.getOffsetsList()) {
            CommittedOffset.Builder result = CommittedOffset.newBuilder()
                    .setTopic(offset.getTopic())
                    .setPartition(offset.getPartition())
                    .setOffset(offset.getOffset())
                    .setLeaderEpoch(offset.getLeaderEpoch())
                    .setMetadata(offset.getMetadata());
            Error problem = problem(offset, topics);
            short code = codes.getOrDefault(name(offset.getTopic(), offset.getPartition()), Errors.NONE.code());
            if (problem != null) {
                result.setError(problem);
            } else if (code != Errors.NONE.code()) {
                result.setError(KafkaErrors.error(in.getGroup(), code));
            }
            response.addResults(result);
        }
        return response.build();
    }

    static PartitionName name(String topic, int partition) {
        return PartitionName.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .build();
    }

    /** @param partitions none for all */
    static OffsetFetchRequestData.OffsetFetchRequestGroup fetch(String group, List<PartitionName> partitions) {
        Map<String, OffsetFetchRequestData.OffsetFetchRequestTopics> byTopic = new LinkedHashMap<>();
        for (PartitionName partition : partitions) {
            byTopic.computeIfAbsent(
                            partition.getTopic(),
                            name -> new OffsetFetchRequestData.OffsetFetchRequestTopics().setName(name))
                    .partitionIndexes()
                    .add(partition.getPartition());
        }
        return new OffsetFetchRequestData.OffsetFetchRequestGroup()
                .setGroupId(group)
                .setTopics(partitions.isEmpty() ? null : new ArrayList<>(byTopic.values()));
    }

    static List<CommittedOffset> fetched(
            String group, OffsetFetchResponseData.OffsetFetchResponseGroup out, TopicsView topics) {
        List<CommittedOffset> offsets = new ArrayList<>();
        for (OffsetFetchResponseData.OffsetFetchResponseTopics topic : out.topics()) {
            for (OffsetFetchResponseData.OffsetFetchResponsePartitions p : topic.partitions()) {
                CommittedOffset.Builder offset = CommittedOffset.newBuilder()
                        .setTopic(topic.name())
                        .setPartition(p.partitionIndex())
                        .setOffset(p.committedOffset())
                        .setLeaderEpoch(Math.max(0, p.committedLeaderEpoch()))
                        .setMetadata(p.metadata() == null ? "" : p.metadata());
                TopicsView.Topic known = topics.topic(topic.name());
                if (known != null && p.partitionIndex() < known.partitions()) {
                    offset.setTopicId(Uuids.toBytes(known.id()));
                }
                if (p.errorCode() != Errors.NONE.code()) {
                    offset.setError(KafkaErrors.error(group, p.errorCode()));
                }
                offsets.add(offset.build());
            }
        }
        return offsets;
    }

    static OffsetDeleteRequestData delete(String group, List<PartitionName> partitions) {
        Map<String, OffsetDeleteRequestData.OffsetDeleteRequestTopic> byTopic = new LinkedHashMap<>();
        for (PartitionName partition : partitions) {
            byTopic.computeIfAbsent(
                            partition.getTopic(),
                            name -> new OffsetDeleteRequestData.OffsetDeleteRequestTopic().setName(name))
                    .partitions()
                    .add(new OffsetDeleteRequestData.OffsetDeleteRequestPartition()
                            .setPartitionIndex(partition.getPartition()));
        }
        OffsetDeleteRequestData.OffsetDeleteRequestTopicCollection topics =
                new OffsetDeleteRequestData.OffsetDeleteRequestTopicCollection();
        topics.addAll(byTopic.values());
        return new OffsetDeleteRequestData().setGroupId(group).setTopics(topics);
    }

    /** Returns one result for each partition, in the same order. */
    static List<CommittedOffset> deleted(
            String group, List<PartitionName> partitions, OffsetDeleteResponseData response) {
        List<CommittedOffset> results = new ArrayList<>();
        for (PartitionName partition : partitions) {
            CommittedOffset.Builder one = CommittedOffset.newBuilder()
                    .setTopic(partition.getTopic())
                    .setPartition(partition.getPartition())
                    .setOffset(-1);
            short code = code(response, partition);
            if (code != Errors.NONE.code()) {
                one.setError(KafkaErrors.error(group, code));
            }
            results.add(one.build());
        }
        return results;
    }

    private static short code(OffsetDeleteResponseData response, PartitionName partition) {
        var topic = response.topics().find(partition.getTopic());
        var one = topic == null ? null : topic.partitions().find(partition.getPartition());
        return one == null ? response.errorCode() : one.errorCode();
    }
}
