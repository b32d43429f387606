// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupCurrentMemberAssignmentKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupCurrentMemberAssignmentValue;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.jspecify.annotations.Nullable;

/** A decoded record of {@code __consumer_offsets}, for observers of the topic: a committed offset or a member's assignment. *Immutable.* */
public sealed interface GroupRecord {
    String group();

    /** A group's committed offset for one partition. {@code stored} is null for a tombstone. */
    record Position(
            String group,
            String topic,
            int partition,
            @Nullable Stored stored) implements GroupRecord {}

    /** The value of a committed offset. */
    record Stored(UUID topicId, long offset, String metadata) {}

    /**
     * A member's current assignment.
     *
     * @param epoch the member epoch; -1 if the member has left the group
     * @param leaving the partitions that the member still has to revoke
     */
    record Member(String group, String member, int epoch, Set<Part> assigned, Set<Part> leaving)
            implements GroupRecord {}

    /** A partition that a group consumes. */
    record Part(UUID topicId, int partition) implements Comparable<Part> {
        @Override
        public int compareTo(Part other) {
            int byTopic = topicId.compareTo(other.topicId);
            return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
        }
    }

    /** Decodes a record, or returns null if it is of another type. The buffers stay with the caller, and their positions do not change. */
    static @Nullable GroupRecord of(ByteBuffer key, @Nullable ByteBuffer value) {
        CoordinatorRecord record = KafkaEntry.SERDE.deserialize(key.slice(), value == null ? null : value.slice());
        ApiMessage said = record.value() == null ? null : record.value().message();
        if (record.key() instanceof OffsetCommitKey of) {
            Stored stored = said instanceof OffsetCommitValue at
                    ? new Stored(KafkaTopics.id(at.topicId()), at.offset(), at.metadata())
                    : null;
            return new Position(of.group(), of.topic(), of.partition(), stored);
        } else if (record.key() instanceof ConsumerGroupCurrentMemberAssignmentKey of) {
            return said instanceof ConsumerGroupCurrentMemberAssignmentValue has
                    ? new Member(
                            of.groupId(),
                            of.memberId(),
                            has.memberEpoch(),
                            parts(has.assignedPartitions()),
                            parts(has.partitionsPendingRevocation()))
                    : new Member(of.groupId(), of.memberId(), -1, Set.of(), Set.of());
        }
        return null;
    }

    private static Set<Part> parts(List<ConsumerGroupCurrentMemberAssignmentValue.TopicPartitions> topics) {
        Set<Part> parts = new TreeSet<>();
        topics.forEach(topic ->
                topic.partitions().forEach(p -> parts.add(new Part(KafkaTopics.id(topic.topicId()), p))));
        return parts;
    }
}
