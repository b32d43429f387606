// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.Entry;
import io.varve.record.BatchHeader;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupCurrentMemberAssignmentKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMetadataKey;
import org.jspecify.annotations.Nullable;

/** A record as Kafka's state machine makes and takes it, with its bytes. *Immutable.* */
final class KafkaEntry implements Entry {
    static final GroupCoordinatorRecordSerde SERDE = new GroupCoordinatorRecordSerde();

    final CoordinatorRecord record;
    private final byte[] key;
    private final byte @Nullable [] value;

    private final long producerId;
    private final short producerEpoch;

    KafkaEntry(CoordinatorRecord record) {
        this(record, BatchHeader.NO_PRODUCER_ID, BatchHeader.NO_PRODUCER_EPOCH);
    }

    /** A record in this producer's transaction. */
    KafkaEntry(CoordinatorRecord record, long producerId, short producerEpoch) {
        this.producerId = producerId;
        this.producerEpoch = producerEpoch;
        this.record = record;
        this.key = SERDE.serializeKey(record);
        this.value = SERDE.serializeValue(record);
    }

    @Override
    public byte[] key() {
        return key;
    }

    @Override
    public byte @Nullable [] value() {
        return value;
    }

    @Override
    public long producerId() {
        return producerId;
    }

    @Override
    public short producerEpoch() {
        return producerEpoch;
    }

    /** Returns the group whose assignments this record may change, or null. */
    @Nullable
    String group() {
        return switch (record.key()) {
            case ConsumerGroupCurrentMemberAssignmentKey assigned -> assigned.groupId();
            case ConsumerGroupTargetAssignmentMemberKey target -> target.groupId();
            case ConsumerGroupTargetAssignmentMetadataKey targets -> targets.groupId();
            case ConsumerGroupMetadataKey epoch -> epoch.groupId();
            default -> null;
        };
    }
}
