// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import com.google.protobuf.ByteString;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.TopicsView;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.RemoveMemberResult;
import io.varve.proto.v1.TopicPartitions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A member's heartbeats in both spellings. */
final class MemberMessages {
    private static final int GROUP_ID_MAX = 255;
    private static final int NOT_CHANGED = -1;
    private static final List<String> ASSIGNORS = List.of("uniform", "range");

    private MemberMessages() {}

    static void checkGroup(String group) {
        if (group.isBlank()) {
            throw badGroup("a group id must not be empty");
        }
        if (group.length() > GROUP_ID_MAX) {
            throw badGroup("the group id has " + group.length() + " characters, and the limit is " + GROUP_ID_MAX);
        }
    }

    private static CoordinatorException badGroup(String message) {
        return new CoordinatorException(ErrorReasons.error(
                ErrorReason.ERROR_REASON_INVALID_GROUP_ID,
                message,
                "give the group a name of 1 to " + GROUP_ID_MAX + " characters, such as billing",
                Outcome.OUTCOME_NOT_APPLIED,
                Map.of()));
    }

    static ConsumerGroupHeartbeatRequestData request(HeartbeatRequest in) {
        checkGroup(in.getGroup());
        check(in);
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(in.getGroup())
                .setMemberId(in.getMemberId())
                .setMemberEpoch(in.getMemberEpoch())
                .setInstanceId(orNull(in.getInstanceId()))
                .setRackId(orNull(in.getRack()))
                .setRebalanceTimeoutMs(in.getRebalanceTimeoutMs() == 0 ? NOT_CHANGED : in.getRebalanceTimeoutMs())
                .setSubscribedTopicNames(
                        in.hasSubscription() ? List.copyOf(in.getSubscription().getTopicsList()) : null)
                .setSubscribedTopicRegex(
                        in.hasSubscription() ? in.getSubscription().getTopicPattern() : null)
                .setServerAssignor(orNull(in.getAssignor()))
                .setTopicPartitions(in.hasOwned() ? partitions(in.getOwned()) : null);
    }

    private static void check(HeartbeatRequest in) {
        String member = "group " + in.getGroup() + ": ";
        if (in.getMemberId().isEmpty()) {
            throw refused(member + "member_id is missing; the client must choose one, such as a random UUID");
        }
        if (in.getMemberEpoch() < -2
                || (in.getMemberEpoch() == -2 && in.getInstanceId().isEmpty())) {
            throw refused(member + "member_epoch " + in.getMemberEpoch()
                    + " is invalid: use 0 to join, -1 to leave, or -2 for a static member that will return");
        }
        if (!in.getAssignor().isEmpty() && !ASSIGNORS.contains(in.getAssignor())) {
            throw new CoordinatorException(
                    ErrorReason.ERROR_REASON_UNSUPPORTED_ASSIGNOR,
                    member + "the assignor " + in.getAssignor() + " is unknown; the supported assignors are "
                            + String.join(" and ", ASSIGNORS));
        }
        if (in.getMemberEpoch() != 0) {
            return;
        }
        if (in.getRebalanceTimeoutMs() <= 0) {
            throw refused(member + "a member that joins needs rebalance_timeout_ms above 0, not "
                    + in.getRebalanceTimeoutMs());
        }
        if (!in.hasSubscription()) {
            throw refused(member + "a member that joins needs a subscription");
        }
        if (in.getOwned().getTopicsCount() > 0) {
            throw refused(member + "a member that joins owns no partitions yet, so `owned` must be empty");
        }
    }

    private static CoordinatorException refused(String message) {
        return new CoordinatorException(ErrorReason.ERROR_REASON_INVALID_REQUEST, message);
    }

    private static @Nullable String orNull(String text) {
        return text.isEmpty() ? null : text;
    }

    private static List<ConsumerGroupHeartbeatRequestData.TopicPartitions> partitions(GroupPartitions in) {
        List<ConsumerGroupHeartbeatRequestData.TopicPartitions> out = new ArrayList<>(in.getTopicsCount());
        for (TopicPartitions topic : in.getTopicsList()) {
            if (!Uuids.isUuid(topic.getTopicId())) {
                throw refused(
                        "topic_id has " + topic.getTopicId().size() + " bytes, but must have " + Uuids.SIZE_BYTES);
            }
            out.add(new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                    .setTopicId(KafkaTopics.id(Uuids.fromBytes(topic.getTopicId())))
                    .setPartitions(topic.getPartitionsList()));
        }
        return out;
    }

    static HeartbeatResponse response(ConsumerGroupHeartbeatResponseData out, TopicsView topics) {
        HeartbeatResponse.Builder response = HeartbeatResponse.newBuilder()
                .setMemberId(out.memberId())
                .setMemberEpoch(out.memberEpoch())
                .setHeartbeatIntervalMs(out.heartbeatIntervalMs());
        if (out.assignment() != null) {
            GroupPartitions.Builder assigned = GroupPartitions.newBuilder();
            for (ConsumerGroupHeartbeatResponseData.TopicPartitions topic :
                    out.assignment().topicPartitions()) {
                TopicsView.Topic known = topics.topic(KafkaTopics.id(topic.topicId()));
                if (known != null) { // else deleted a moment ago
                    assigned.addTopics(TopicPartitions.newBuilder()
                            .setTopicId(bytes(known))
                            .setTopic(known.name())
                            .addAllPartitions(topic.partitions().stream()
                                    .sorted(Comparator.naturalOrder())
                                    .toList()));
                }
            }
            response.setAssignment(assigned);
        }
        return response.build();
    }

    /** How each member is named when it is to go: a static one by its instance id. */
    static List<String> ids(GroupDescription.Builder group) {
        return group.getMembersList().stream()
                .map(member -> member.getInstanceId().isEmpty() ? member.getMemberId() : member.getInstanceId())
                .toList();
    }

    static RemoveMemberResult removed(String group, LeaveGroupResponseData.MemberResponse member) {
        RemoveMemberResult.Builder result = RemoveMemberResult.newBuilder()
                .setMember(member.groupInstanceId() == null ? member.memberId() : member.groupInstanceId());
        if (member.errorCode() != Errors.NONE.code()) {
            result.setError(KafkaErrors.error(group, member.errorCode()));
        }
        return result.build();
    }

    private static ByteString bytes(TopicsView.Topic topic) {
        return Uuids.toBytes(topic.id());
    }
}
