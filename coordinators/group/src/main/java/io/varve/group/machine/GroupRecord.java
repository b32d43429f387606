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

/** What a record of the internal topic says, for those who only look on: where groups are, and who has which partitions. *Immutable.* */
public sealed interface GroupRecord {
    String group();

    /** Where a group goes on reading. */
    record Position(
            String group,
            String topic,
            int partition,
            @Nullable Stored stored) implements GroupRecord {}

    /** What a position holds; without one it was forgotten. */
    record Stored(UUID topicId, long offset, String metadata) {}

    /**
     * What a member reads.
     *
     * @param epoch -1 when it is no member any more
     * @param leaving what it still has to give up
     */
    record Member(String group, String member, int epoch, Set<Part> assigned, Set<Part> leaving)
            implements GroupRecord {}

    /** A partition of a topic that groups read. */
    record Part(UUID topicId, int partition) implements Comparable<Part> {
        @Override
        public int compareTo(Part other) {
            int byTopic = topicId.compareTo(other.topicId);
            return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
        }
    }

    /** Null for a record about something else. */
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
