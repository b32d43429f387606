// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.group.StreamMembers;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OffsetToCommit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordHelpers;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroupMember;
import org.jspecify.annotations.Nullable;

/**
 * Frees each revoked partition of a {@code Consume} stream as soon as its member releases it (P73). Kafka's state machine frees them only together,
 * because its consumers revoke them together. <i>Confined to the coordinator's loop.</i>
 */
record PartialReleases(KafkaState state) {

    /** Extends the result of a heartbeat. If that result has records of its own, the member's next heartbeat frees the partitions. */
    CoordinatorResult<ConsumerGroupHeartbeatResponseData, CoordinatorRecord> apply(
            ConsumerGroupHeartbeatRequestData request,
            CoordinatorResult<ConsumerGroupHeartbeatResponseData, CoordinatorRecord> result) {
        ConsumerGroupMember member = revoking(request.groupId(), request.memberId());
        if (member == null
                || request.topicPartitions() == null
                || !result.records().isEmpty()) {
            return result;
        }
        Map<Uuid, Map<Integer, Integer>> pending = new HashMap<>();
        for (var topic : request.topicPartitions()) {
            for (int partition : topic.partitions()) {
                Integer epoch = member.pendingRevocationEpoch(topic.topicId(), partition);
                if (epoch != null) {
                    pending.computeIfAbsent(topic.topicId(), id -> new HashMap<>())
                            .put(partition, epoch);
                }
            }
        }
        if (pending.isEmpty() || pending.equals(member.partitionsPendingRevocation())) {
            return result;
        }
        var updated = new ConsumerGroupMember.Builder(member)
                .setPartitionsPendingRevocation(pending)
                .build();
        return new CoordinatorResult<>(
                List.of(GroupCoordinatorRecordHelpers.newConsumerGroupCurrentAssignmentRecord(
                        request.groupId(), updated)),
                result.response());
    }

    /** A partial release keeps the member's epoch, so the epoch alone does not stop a delayed commit from overwriting those of the next owner. */
    void checkOwnership(CommitOffsetsRequest request) {
        ConsumerGroupMember member = revoking(request.getGroup(), request.getMemberId());
        if (member == null) {
            return;
        }
        for (OffsetToCommit offset : request.getOffsetsList()) {
            if (!Uuids.isUuid(offset.getTopicId())) {
                continue;
            }
            Uuid topicId = KafkaTopics.id(Uuids.fromBytes(offset.getTopicId()));
            if (member.assignmentEpoch(topicId, offset.getPartition()) == null
                    && member.pendingRevocationEpoch(topicId, offset.getPartition()) == null) {
                throw new CoordinatorException(
                        ErrorReason.ERROR_REASON_STALE_MEMBER_EPOCH,
                        "group " + request.getGroup() + ": the member has released " + offset.getTopic() + "-"
                                + offset.getPartition());
            }
        }
    }

    private @Nullable ConsumerGroupMember revoking(String group, String memberId) {
        ConsumerGroupMember member = StreamMembers.isStream(memberId) ? state.member(group, memberId) : null;
        return member == null || member.partitionsPendingRevocation().isEmpty() ? null : member;
    }
}
