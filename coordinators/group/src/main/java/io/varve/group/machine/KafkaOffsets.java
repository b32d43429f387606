// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.TopicsView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.jspecify.annotations.Nullable;

/** Positions and groups for those who speak Kafka's protocol, in its own classes. What is refused is in the answer. Stateless. */
public final class KafkaOffsets {
    private KafkaOffsets() {}

    // ---- positions

    public static Function<KafkaGroups, Step<OffsetCommitResponseData>> commit(
            KafkaCaller caller, OffsetCommitRequestData request, boolean withIds) {
        return groups -> {
            OffsetCommitRequestData storable = new OffsetCommitRequestData()
                    .setGroupId(request.groupId())
                    .setMemberId(request.memberId())
                    .setGroupInstanceId(request.groupInstanceId())
                    .setGenerationIdOrMemberEpoch(
                            request.generationIdOrMemberEpoch()); // A retention time in the request is ignored.
            List<OffsetCommitResponseTopic> refused = new ArrayList<>();
            for (OffsetCommitRequestTopic topic : request.topics()) {
                TopicsView.Topic known = find(groups.topics(), topic.name(), topic.topicId(), withIds);
                if (known == null) {
                    Errors error = withIds ? Errors.UNKNOWN_TOPIC_ID : Errors.UNKNOWN_TOPIC_OR_PARTITION;
                    refused.add(refused(topic, topic.partitions(), error));
                    continue;
                }
                List<OffsetCommitRequestPartition> there = new ArrayList<>();
                List<OffsetCommitRequestPartition> unknown = new ArrayList<>();
                for (OffsetCommitRequestPartition one : topic.partitions()) {
                    boolean exists = one.partitionIndex() >= 0 && one.partitionIndex() < known.partitions();
                    (exists ? there : unknown).add(one);
                }
                if (!unknown.isEmpty()) {
                    refused.add(refused(topic, unknown, Errors.UNKNOWN_TOPIC_OR_PARTITION));
                }
                if (!there.isEmpty()) {
                    storable.topics()
                            .add(new OffsetCommitRequestTopic()
                                    .setName(known.name())
                                    .setTopicId(KafkaTopics.id(known.id()))
                                    .setPartitions(there));
                }
            }
            Step<OffsetCommitResponseData> step = storable.topics().isEmpty()
                    ? Step.of(List.of(), new OffsetCommitResponseData())
                    : KafkaMembers.answered(
                            groups,
                            () -> groups.commit(caller, storable),
                            error -> OffsetCommitRequest.getErrorResponse(storable, error));
            step.answer().topics().forEach(topic -> named(topic, withIds));
            refused.forEach(topic -> add(step.answer().topics(), topic));
            return step;
        };
    }

    /** Commits the offsets for which there is memory. New ones are refused together, with POLICY_VIOLATION. */
    static CoordinatorResult<OffsetCommitResponseData, CoordinatorRecord> commitAdmitted(
            KafkaGroups groups, KafkaCaller caller, OffsetCommitRequestData request) {
        GroupAdmission admission = groups.admission();
        String group = request.groupId();
        long growth = 0;
        for (OffsetCommitRequestTopic topic : request.topics()) {
            for (OffsetCommitRequestPartition one : topic.partitions()) {
                growth += admission.growth(group, topic.name(), one.partitionIndex(), one.committedMetadata());
            }
        }
        if (admission.admitOffsets(group, growth)) {
            return groups.shard().commitOffset(caller, request);
        }
        OffsetCommitRequestData existing = request.duplicate();
        List<OffsetCommitResponseTopic> refused = new ArrayList<>();
        for (OffsetCommitRequestTopic topic : existing.topics()) {
            Map<Boolean, List<OffsetCommitRequestPartition>> byNew = topic.partitions().stream()
                    .collect(Collectors.partitioningBy(
                            one -> admission.growth(group, topic.name(), one.partitionIndex(), null) > 0));
            topic.setPartitions(byNew.getOrDefault(false, List.of()));
            refused.add(refused(topic, byNew.getOrDefault(true, List.of()), Errors.POLICY_VIOLATION));
        }
        existing.topics().removeIf(topic -> topic.partitions().isEmpty());
        CoordinatorResult<OffsetCommitResponseData, CoordinatorRecord> result =
                existing.topics().isEmpty()
                        ? new CoordinatorResult<>(List.of(), new OffsetCommitResponseData())
                        : groups.shard().commitOffset(caller, existing);
        refused.forEach(topic -> add(result.response().topics(), topic));
        return result;
    }

    static TopicsView.@Nullable Topic find(TopicsView topics, String name, Uuid id, boolean byId) {
        return byId ? topics.topic(KafkaTopics.id(id)) : topics.topic(name);
    }

    /** A message has the one or the other. */
    private static void named(OffsetCommitResponseTopic topic, boolean withIds) {
        if (withIds) {
            topic.setName("");
        } else {
            topic.setTopicId(Uuid.ZERO_UUID);
        }
    }

    /** A topic is answered once, also if only some of its partitions are refused. */
    private static void add(List<OffsetCommitResponseTopic> answers, OffsetCommitResponseTopic refused) {
        answers.stream()
                .filter(answer ->
                        answer.name().equals(refused.name()) && answer.topicId().equals(refused.topicId()))
                .findFirst()
                .ifPresentOrElse(
                        answer -> answer.partitions().addAll(refused.partitions()), () -> answers.add(refused));
    }

    /** The answer for partitions whose offsets are not committed. */
    public static OffsetCommitResponseTopic refused(
            OffsetCommitRequestTopic topic, List<OffsetCommitRequestPartition> partitions, Errors error) {
        OffsetCommitResponseTopic answer =
                new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
        partitions.forEach(partition -> answer.partitions()
                .add(new OffsetCommitResponsePartition()
                        .setPartitionIndex(partition.partitionIndex())
                        .setErrorCode(error.code())));
        return answer;
    }

    /** Of one group, as of a snapshot. */
    public static BiFunction<KafkaGroups, Long, OffsetFetchResponseGroup> fetch(
            OffsetFetchRequestGroup asked, int version, boolean withIds) {
        return (groups, offset) -> {
            Map<String, Uuid> ids = new HashMap<>();
            List<OffsetFetchResponseTopics> unknown = new ArrayList<>();
            OffsetFetchRequestGroup request = asked.duplicate();
            if (asked.memberId() == null && asked.memberEpoch() >= 0) {
                request.setMemberId(""); // Kafka's state machine would look the null up, and throw.
            }
            if (withIds && asked.topics() != null) {
                request.setTopics(new ArrayList<>());
                for (OffsetFetchRequestTopics topic : asked.topics()) {
                    TopicsView.Topic known = groups.topics().topic(KafkaTopics.id(topic.topicId()));
                    if (known == null) {
                        unknown.add(refused(topic, Errors.UNKNOWN_TOPIC_ID));
                    } else {
                        ids.put(known.name(), topic.topicId());
                        request.topics().add(topic.duplicate().setName(known.name()));
                    }
                }
            }
            try {
                OffsetFetchResponseGroup answer = groups.shard().fetchOffsets(request, offset);
                Set<String> gone = groups.gone();
                if (answer.topics().stream().anyMatch(topic -> gone.contains(topic.name()))
                        || groups.newPartitions().unsettled(answer) != null) {
                    // Their positions are about to be stored, or to be deleted as those of an older topic of that name.
                    return OffsetFetchResponse.groupError(asked, Errors.COORDINATOR_LOAD_IN_PROGRESS, version);
                }
                if (withIds) {
                    answer.topics().forEach(topic -> {
                        TopicsView.Topic known = groups.topics().topic(topic.name());
                        topic.setTopicId(ids.getOrDefault(
                                topic.name(), known == null ? Uuid.ZERO_UUID : KafkaTopics.id(known.id())));
                    });
                    // Kafka's list is immutable for a group that does not exist.
                    answer.setTopics(Stream.concat(
                                    answer.topics().stream()
                                            .filter(topic -> !topic.topicId().equals(Uuid.ZERO_UUID)),
                                    unknown.stream())
                            .toList());
                }
                return answer;
            } catch (ApiException e) {
                return OffsetFetchResponse.groupError(asked, Errors.forException(e), version);
            }
        };
    }

    /** The answer for a topic whose offsets are not returned. */
    public static OffsetFetchResponseTopics refused(OffsetFetchRequestTopics topic, Errors error) {
        OffsetFetchResponseTopics answer =
                new OffsetFetchResponseTopics().setName(topic.name()).setTopicId(topic.topicId());
        topic.partitionIndexes()
                .forEach(partition -> answer.partitions()
                        .add(new org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions()
                                .setPartitionIndex(partition)
                                .setCommittedOffset(-1)
                                .setErrorCode(error.code())));
        return answer;
    }

    public static Function<KafkaGroups, Step<OffsetDeleteResponseData>> deleteOffsets(
            KafkaCaller caller, OffsetDeleteRequestData request) {
        return groups -> KafkaMembers.answered(
                groups,
                () -> groups.shard().deleteOffsets(caller, request),
                error -> new OffsetDeleteResponseData().setErrorCode(error.code()));
    }

    // ---- groups

    public static BiFunction<KafkaGroups, Long, List<ListGroupsResponseData.ListedGroup>> list(
            ListGroupsRequestData request) {
        return (groups, offset) -> groups.shard().listGroups(request.statesFilter(), request.typesFilter(), offset);
    }

    public static BiFunction<KafkaGroups, Long, List<DescribeGroupsResponseData.DescribedGroup>> describe(
            KafkaCaller caller, List<String> ids) {
        return (groups, offset) -> groups.shard().describeGroups(caller, ids, offset);
    }

    public static BiFunction<KafkaGroups, Long, List<ConsumerGroupDescribeResponseData.DescribedGroup>> describeNew(
            List<String> ids) {
        return (groups, offset) -> groups.shard().consumerGroupDescribe(ids, offset);
    }

    /** The answer is empty, and nothing is deleted, if the group is a queue: its state must be deleted first (Q21). */
    public static Function<KafkaGroups, Step<Optional<DeletableGroupResult>>> delete(KafkaCaller caller, String group) {
        return groups -> {
            if (groups.shares().isQueue(group)) {
                return Step.of(List.of(), Optional.empty());
            }
            var result = groups.shard().deleteGroups(caller, List.of(group));
            return groups.step(result, Optional.of(result.response().find(group).duplicate()));
        };
    }
}
