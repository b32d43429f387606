// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The members, committed offsets and lag of a consumer group. <i>Immutable.</i>
 *
 * @param listing the group's id, state, type and coordinator
 * @param epoch the group epoch, which increases with every change of members, subscriptions or partitions
 * @param assignor the partition assignor; may be empty if the group has no members
 * @param positions the progress in each partition of the topics in which the group has a committed offset or a
 *     member, ordered by topic and partition
 * @param error present if the group could not be described, in which case only the group id is valid
 */
public record GroupDescription(
        GroupListing listing,
        int epoch,
        String assignor,
        List<Member> members,
        Map<TopicPartition, Position> positions,
        Optional<VarveException> error) {
    public GroupDescription {
        members = List.copyOf(members);
        positions = Collections.unmodifiableMap(new LinkedHashMap<>(positions));
    }

    /**
     * A member of the group.
     *
     * @param instanceId the instance id of a static member; otherwise empty
     * @param clientId the client id that the member reports
     * @param host the host from which the member connects
     * @param epoch the member epoch, which identifies the last assignment that the member accepted
     * @param topics the names of the subscribed topics
     * @param topicPattern the subscribed pattern; empty if there is none
     */
    public record Member(
            String memberId,
            String instanceId,
            String clientId,
            String host,
            int epoch,
            List<String> topics,
            String topicPattern,
            Assignment assignment) {
        public Member {
            topics = List.copyOf(topics);
        }
    }

    /**
     * The partitions of a member.
     *
     * @param current the partitions that the member consumes now
     * @param target the partitions that the member will consume when the rebalance is complete
     */
    public record Assignment(List<TopicPartition> current, List<TopicPartition> target) {
        public Assignment {
            current = List.copyOf(current);
            target = List.copyOf(target);
        }
    }

    /**
     * The progress of the group in one partition.
     *
     * @param committed the committed offset; empty if there is none
     * @param endOffset the partition's high watermark; empty if unknown
     * @param lag the number of records that the group has yet to consume; empty if unknown
     * @param lagTime the age of the next record to consume, or zero if there is no lag; empty if unknown
     * @param memberId the member to which the partition is assigned; empty if it is unassigned
     * @param error present if the lag was requested but could not be computed
     */
    public record Position(
            Optional<OffsetAndMetadata> committed,
            OptionalLong endOffset,
            OptionalLong lag,
            Optional<Duration> lagTime,
            String memberId,
            Optional<VarveException> error) {}
}
