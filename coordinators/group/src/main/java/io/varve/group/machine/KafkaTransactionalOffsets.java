// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.TopicsView;
import io.varve.group.GroupClient;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.PartitionName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.IllegalGenerationException;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordHelpers;

/** Commits offsets in a transaction, in the classes of Kafka's protocol (T22). Stateless. */
public final class KafkaTransactionalOffsets {
    /** From this version on, a request names its topics by id. */
    public static final short WITH_IDS = 6;

    private static final String TRANSACTIONS_TOPIC = "__transactions";

    /** It comes with epoch -1, which no member has. */
    private static final String NO_MEMBER = "(none)";

    /** The tombstone of an offset that cannot exist, which every release and every reader of the topic can parse. */
    private static final List<KafkaEntry> NO_CHANGE =
            List.of(new KafkaEntry(GroupCoordinatorRecordHelpers.newOffsetCommitTombstoneRecord("", "", -1)));

    private KafkaTransactionalOffsets() {}

    /** Returns whether a producer has ever asked this cluster for a transaction coordinator, which creates their topic. */
    public static boolean areInUse(KafkaGroups groups) {
        return groups.topics().topic(TRANSACTIONS_TOPIC) != null;
    }

    /** Returns a step that changes nothing, but has a record, which a deposed coordinator cannot commit. */
    public static <A> Step<A> confirmLeadership(A answer) {
        return Step.of(NO_CHANGE, answer);
    }

    /** The producer must have been admitted (T10). A refusal is part of the answer. */
    public static Function<KafkaGroups, Step<TxnOffsetCommitResponseData>> commit(
            KafkaCaller caller, TxnOffsetCommitRequestData request) {
        return groups -> {
            try {
                return store(groups, caller, request);
            } catch (ApiException e) {
                return Step.of(List.of(), TxnOffsetCommitRequest.getErrorResponse(request, Errors.forException(e)));
            }
        };
    }

    /** The same for a native request, whose member is refused with the errors of a plain commit. */
    public static Function<KafkaGroups, Step<CommitOffsetsResponse>> commit(
            GroupClient caller, CommitOffsetsRequest request) {
        return groups -> {
            MemberMessages.checkGroup(request.getGroup());
            Step<TxnOffsetCommitResponseData> step = KafkaErrors.orRefusal(request.getGroup(), () -> {
                try {
                    return store(
                            groups,
                            new KafkaCaller(caller, ApiKeys.TXN_OFFSET_COMMIT, (short) (WITH_IDS - 1)),
                            toKafka(request, groups.topics()));
                } catch (IllegalGenerationException e) {
                    throw groups.epochOf(request.getGroup(), request.getMemberId()) < 0
                            ? Errors.UNKNOWN_MEMBER_ID.exception()
                            : Errors.STALE_MEMBER_EPOCH.exception(
                                    "member epoch " + request.getMemberEpoch() + " is not the member's current one");
                }
            });
            Map<PartitionName, Short> codes = new HashMap<>();
            step.answer()
                    .topics()
                    .forEach(topic -> topic.partitions()
                            .forEach(one -> codes.put(
                                    OffsetMessages.name(topic.name(), one.partitionIndex()), one.errorCode())));
            CommitOffsetsResponse response = OffsetMessages.results(request, codes, groups.topics());
            return Step.of(step.entries(), groups.admission().explain(request.getGroup(), response));
        };
    }

    private static TxnOffsetCommitRequestData toKafka(CommitOffsetsRequest request, TopicsView topics) {
        OffsetCommitRequestData plain = OffsetMessages.commit(request, topics);
        // I37: Kafka skips the member check for a negative epoch if the group is empty, and in a transaction also if
        // the member id is empty. A native commit skips it only without a member id, and only if the group is empty.
        boolean isMember = !request.getMemberId().isEmpty();
        TxnOffsetCommitRequestData converted = new TxnOffsetCommitRequestData()
                .setGroupId(plain.groupId())
                .setMemberId(isMember ? request.getMemberId() : NO_MEMBER)
                .setGenerationIdOrMemberEpoch(isMember ? Math.max(0, request.getMemberEpoch()) : -1)
                .setProducerId(request.getProducerId())
                .setProducerEpoch((short) request.getProducerEpoch());
        plain.topics()
                .forEach(topic -> converted
                        .topics()
                        .add(new TxnOffsetCommitRequestTopic()
                                .setName(topic.name())
                                .setPartitions(topic.partitions().stream()
                                        .map(one -> new TxnOffsetCommitRequestPartition()
                                                .setPartitionIndex(one.partitionIndex())
                                                .setCommittedOffset(one.committedOffset())
                                                .setCommittedLeaderEpoch(one.committedLeaderEpoch())
                                                .setCommittedMetadata(one.committedMetadata()))
                                        .toList())));
        return converted;
    }

    private static Step<TxnOffsetCommitResponseData> store(
            KafkaGroups groups, KafkaCaller caller, TxnOffsetCommitRequestData request) {
        TxnOffsetCommitRequestData storable = request.duplicate().setTopics(new ArrayList<>());
        List<TxnOffsetCommitResponseTopic> unknown = new ArrayList<>();
        boolean withIds = caller.version() >= WITH_IDS;
        for (TxnOffsetCommitRequestTopic topic : request.topics()) {
            TopicsView.Topic known = KafkaOffsets.find(groups.topics(), topic.name(), topic.topicId(), withIds);
            if (known == null) {
                Errors error = withIds ? Errors.UNKNOWN_TOPIC_ID : Errors.UNKNOWN_TOPIC_OR_PARTITION;
                unknown.add(refused(topic, topic.partitions(), error));
                continue;
            }
            // The id is stored, or the offset would outlive its topic and apply to a new topic of that name.
            var found = new TxnOffsetCommitRequestTopic().setName(known.name()).setTopicId(KafkaTopics.id(known.id()));
            List<TxnOffsetCommitRequestPartition> existing = new ArrayList<>();
            List<TxnOffsetCommitRequestPartition> missing = new ArrayList<>();
            for (TxnOffsetCommitRequestPartition one : topic.partitions()) {
                boolean exists = one.partitionIndex() >= 0 && one.partitionIndex() < known.partitions();
                (exists ? existing : missing).add(one);
            }
            if (!existing.isEmpty()) {
                storable.topics().add(found.setPartitions(existing));
            }
            if (!missing.isEmpty()) {
                unknown.add(refused(found, missing, Errors.UNKNOWN_TOPIC_OR_PARTITION));
            }
        }
        dropUnadmitted(groups.admission(), storable).forEach(topic -> add(unknown, topic));
        if (storable.topics().isEmpty()) {
            return Step.of(List.of(), new TxnOffsetCommitResponseData().setTopics(unknown));
        }
        groups.shares().requireNoQueue(request.groupId());
        var result = groups.shard().commitTransactionalOffset(caller, storable);
        unknown.forEach(topic -> add(result.response().topics(), topic));
        return Step.of(
                result.records().stream()
                        .map(record -> new KafkaEntry(record, request.producerId(), request.producerEpoch()))
                        .toList(),
                result.response());
    }

    /** Removes the new offsets from a request if there is no memory for them, and returns their answers. */
    private static List<TxnOffsetCommitResponseTopic> dropUnadmitted(
            GroupAdmission admission, TxnOffsetCommitRequestData request) {
        String group = request.groupId();
        long growth = 0;
        for (TxnOffsetCommitRequestTopic topic : request.topics()) {
            for (TxnOffsetCommitRequestPartition one : topic.partitions()) {
                growth += admission.growth(group, topic.name(), one.partitionIndex(), one.committedMetadata());
            }
        }
        if (admission.admitOffsets(group, growth)) {
            return List.of();
        }
        List<TxnOffsetCommitResponseTopic> refused = new ArrayList<>();
        for (TxnOffsetCommitRequestTopic topic : request.topics()) {
            Map<Boolean, List<TxnOffsetCommitRequestPartition>> byNew = topic.partitions().stream()
                    .collect(Collectors.partitioningBy(
                            one -> admission.growth(group, topic.name(), one.partitionIndex(), null) > 0));
            topic.setPartitions(byNew.getOrDefault(false, List.of()));
            refused.add(refused(topic, byNew.getOrDefault(true, List.of()), Errors.POLICY_VIOLATION));
        }
        request.topics().removeIf(topic -> topic.partitions().isEmpty());
        return refused;
    }

    /** A topic is answered once, also if only some of its partitions are refused. */
    private static void add(List<TxnOffsetCommitResponseTopic> answers, TxnOffsetCommitResponseTopic refused) {
        answers.stream()
                .filter(answer ->
                        answer.name().equals(refused.name()) && answer.topicId().equals(refused.topicId()))
                .findFirst()
                .ifPresentOrElse(
                        answer -> answer.partitions().addAll(refused.partitions()), () -> answers.add(refused));
    }

    /** Returns the answer for partitions whose offsets are not committed. */
    public static TxnOffsetCommitResponseTopic refused(
            TxnOffsetCommitRequestTopic topic, List<TxnOffsetCommitRequestPartition> partitions, Errors error) {
        TxnOffsetCommitResponseTopic answer =
                new TxnOffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
        partitions.forEach(one -> answer.partitions()
                .add(new TxnOffsetCommitResponsePartition()
                        .setPartitionIndex(one.partitionIndex())
                        .setErrorCode(error.code())));
        return answer;
    }

    /** Returns whether no offset in a fetch's answer is part of an open transaction. */
    public static boolean isStable(OffsetFetchResponseGroup answer) {
        return answer.topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .noneMatch(one -> one.errorCode() == Errors.UNSTABLE_OFFSET_COMMIT.code());
    }
}
