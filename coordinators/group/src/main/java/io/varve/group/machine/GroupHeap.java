// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.Timers;
import io.varve.record.BatchHeader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.OffsetAndMetadata;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.classic.ClassicGroupMember;
import org.apache.kafka.coordinator.group.classic.ClassicGroupState;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupCurrentMemberAssignmentValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupRegularExpressionValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupCurrentMemberAssignmentValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupCurrentMemberAssignmentValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyValue;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.apache.kafka.timeline.TimelineHashMap;
import org.apache.kafka.timeline.TimelineLong;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap of one shard's groups. The estimate is part of the shard's snapshots, so a rollback restores it. The constants were measured
 * with compressed references. <i>Confined to the coordinator's loop.</i>
 */
final class GroupHeap {
    static final int GROUP_BYTES = 400;
    static final int MEMBER_BYTES = 1000;
    static final int SUBSCRIBED_TOPIC_BYTES = 200;

    /** A task of a Streams group is in two assignments and in the index of its owners. */
    static final int TASK_BYTES = 256;

    /** A topology is held as it was sent and as it was configured, each with several maps. */
    static final int TOPOLOGY_FACTOR = 24;

    private static final int MODERN_GROUP_BYTES = 1500;
    private static final int MAP_BYTES = 200;
    private static final int OFFSET_BYTES = 145;
    private static final int STRING_BYTES = 44;
    private static final int RECORD_BYTES = 220;
    private static final int PENDING_OFFSET_BYTES = 200;
    private static final int PENDING_MEMBER_BYTES = 400;

    /** A partition takes 4 bytes in the record of an assignment, and is an entry of two hash tables in the heap. */
    private static final int ASSIGNMENT_FACTOR = 16;

    private static final String JOINING_TIMER = "joining-members";
    private static final long JOINING_CHECK_MILLIS = 1000;

    private final KafkaState state;
    private final Timers timers;
    private final TimelineLong stored;
    /** The charge for each key that is not an offset's. */
    private final TimelineHashMap<ApiMessage, Long> byKey;
    /** The charge for the offsets of each open transaction. */
    private final TimelineHashMap<Long, Long> byProducer;
    /** The charge for the members of each classic group that are in no record yet, because the group is rebalancing. */
    private final Map<String, Long> joining = new HashMap<>();

    private long joiningBytes;

    GroupHeap(KafkaState state, SnapshotRegistry snapshots, Timers timers) {
        this.state = state;
        this.timers = timers;
        this.stored = new TimelineLong(snapshots);
        this.byKey = new TimelineHashMap<>(snapshots, 0);
        this.byProducer = new TimelineHashMap<>(snapshots, 0);
    }

    long bytes() {
        return stored.get() + joiningBytes + (long) state.groups().size() * GROUP_BYTES;
    }

    private void add(long bytes) {
        if (bytes != 0) {
            stored.set(stored.get() + bytes);
        }
    }

    // ---- offsets

    /** Runs the replay of a record, and charges the difference that it makes. */
    void replay(long producerId, CoordinatorRecord record, Runnable replay) {
        if (!(record.key() instanceof OffsetCommitKey key)) {
            replay.run();
            chargeGroupRecord(record);
            return;
        }
        long before = weigh(producerId, key);
        replay.run();
        long growth = weigh(producerId, key) - before;
        if (producerId != BatchHeader.NO_PRODUCER_ID && growth != 0) {
            byProducer.put(producerId, byProducer.getOrDefault(producerId, 0L) + growth);
        }
        add(growth);
    }

    /** Runs the replay of a marker, which drops the producer's pending offsets, and stores them if it is a commit. */
    void replayMarker(long producerId, Runnable replay) {
        var pending = state.pendingOffsets(producerId);
        long before = weighCommitted(pending);
        replay.run();
        Long released = byProducer.remove(producerId);
        add(weighCommitted(pending) - before - (released == null ? 0 : released));
    }

    /** Weighs one offset, and the maps that lead to it. */
    private long weigh(long producerId, OffsetCommitKey key) {
        boolean isPending = producerId != BatchHeader.NO_PRODUCER_ID;
        var topics = (isPending ? state.pendingOffsets(producerId) : state.offsets()).get(key.group());
        if (topics == null) {
            return 0;
        }
        var partitions = topics.get(key.topic());
        if (partitions == null) {
            return mapBytes(key.group());
        }
        OffsetAndMetadata offset = partitions.get(key.partition());
        long bytes = mapBytes(key.group()) + mapBytes(key.topic()) + weigh(offset);
        return isPending && offset != null ? bytes + PENDING_OFFSET_BYTES : bytes;
    }

    /** Weighs the committed offsets that have the keys of these ones. */
    private long weighCommitted(Map<String, Map<String, Map<Integer, OffsetAndMetadata>>> keys) {
        long bytes = 0;
        for (var group : keys.entrySet()) {
            var topics = state.offsets().get(group.getKey());
            if (topics == null) {
                continue;
            }
            bytes += mapBytes(group.getKey());
            for (var topic : group.getValue().entrySet()) {
                var partitions = topics.get(topic.getKey());
                if (partitions != null) {
                    bytes += mapBytes(topic.getKey());
                    for (int partition : topic.getValue().keySet()) {
                        bytes += weigh(partitions.get(partition));
                    }
                }
            }
        }
        return bytes;
    }

    /** Returns about what the deletion of a group without members frees. */
    long emptyGroupBytes(Group group) {
        var offsets = Map.of(group.groupId(), state.offsets().getOrDefault(group.groupId(), Map.of()));
        return GROUP_BYTES
                + RECORD_BYTES
                + (group instanceof ClassicGroup ? 0 : MODERN_GROUP_BYTES)
                + weighCommitted(offsets);
    }

    private static long weigh(@Nullable OffsetAndMetadata offset) {
        return offset == null ? 0 : offsetBytes(offset.metadata);
    }

    static long offsetBytes(@Nullable String metadata) {
        return OFFSET_BYTES + (metadata == null || metadata.isEmpty() ? 0 : STRING_BYTES + metadata.length());
    }

    private static long mapBytes(String name) {
        return MAP_BYTES + STRING_BYTES + name.length();
    }

    // ---- groups and members

    /** Charges a record that is not an offset's. Kafka's machine applies some of them without a replay. */
    void chargeGroupRecord(CoordinatorRecord record) {
        ApiMessageAndVersion value = record.value();
        long after = value == null ? 0 : RECORD_BYTES + 2L * size(record.key(), (short) 0) + weigh(value);
        Long before = value == null ? byKey.remove(record.key()) : byKey.put(record.key(), after);
        add(after - (before == null ? 0 : before));
    }

    private static long weigh(ApiMessageAndVersion versioned) {
        ApiMessage value = versioned.message();
        long size = size(value, versioned.version());
        return switch (value) {
            case GroupMetadataValue classic -> size + (long) classic.members().size() * MEMBER_BYTES;
            case ConsumerGroupMetadataValue _, ShareGroupMetadataValue _, StreamsGroupMetadataValue _ ->
                MODERN_GROUP_BYTES;
            case ConsumerGroupMemberMetadataValue member ->
                size + MEMBER_BYTES + topicBytes(member.subscribedTopicNames());
            case ShareGroupMemberMetadataValue member ->
                size + MEMBER_BYTES + topicBytes(member.subscribedTopicNames());
            case ConsumerGroupRegularExpressionValue pattern -> size + topicBytes(pattern.topics());
            case ConsumerGroupTargetAssignmentMemberValue _,
                    ConsumerGroupCurrentMemberAssignmentValue _,
                    ShareGroupTargetAssignmentMemberValue _,
                    ShareGroupCurrentMemberAssignmentValue _,
                    ShareGroupStatePartitionMetadataValue _ -> size * ASSIGNMENT_FACTOR;
            case StreamsGroupMemberMetadataValue _ -> 2 * (size + MEMBER_BYTES);
            case StreamsGroupTopologyValue _ -> size * TOPOLOGY_FACTOR;
            case StreamsGroupTargetAssignmentMemberValue _, StreamsGroupCurrentMemberAssignmentValue _ ->
                2 * size * ASSIGNMENT_FACTOR;
            default -> size;
        };
    }

    private static int size(ApiMessage message, short version) {
        return message.size(new ObjectSerializationCache(), version);
    }

    private static long topicBytes(List<String> topics) {
        return (long) topics.size() * SUBSCRIBED_TOPIC_BYTES;
    }

    static long classicMemberBytes(Iterable<JoinGroupRequestProtocol> protocols) {
        long bytes = MEMBER_BYTES;
        for (JoinGroupRequestProtocol protocol : protocols) {
            bytes += protocol.metadata().length;
        }
        return bytes;
    }

    /** Charges a new member of a classic group, until the record that ends the rebalance includes it. */
    void joined(String group, long bytes) {
        if (state.groups().get(group) instanceof ClassicGroup) {
            joining.merge(group, bytes, Long::sum);
            joiningBytes += bytes;
            if (!timers.isSet(JOINING_TIMER)) {
                timers.set(JOINING_TIMER, JOINING_CHECK_MILLIS, JOINING_CHECK_MILLIS, this::weighJoining);
            }
        }
    }

    private Step<Done> weighJoining() {
        joining.replaceAll((group, before) -> unrecordedBytes(group));
        joining.values().removeIf(bytes -> bytes <= 0);
        joiningBytes = joining.values().stream().mapToLong(Long::longValue).sum();
        if (!joining.isEmpty()) {
            timers.set(JOINING_TIMER, JOINING_CHECK_MILLIS, JOINING_CHECK_MILLIS, this::weighJoining);
        }
        return Step.of(List.of(), Done.DONE);
    }

    private long unrecordedBytes(String id) {
        if (!(state.groups().get(id) instanceof ClassicGroup group)) {
            return 0;
        }
        long members = 0;
        if (!group.isInState(ClassicGroupState.STABLE)) {
            for (ClassicGroupMember member : group.allMembers()) {
                members += classicMemberBytes(member.supportedProtocols());
            }
            members -= byKey.getOrDefault(new GroupMetadataKey().setGroup(id), 0L);
        }
        return Math.max(0, members) + (long) group.numPendingJoinMembers() * PENDING_MEMBER_BYTES;
    }
}
