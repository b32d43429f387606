// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.OffsetAndMetadata;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroup;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroupMember;
import org.jspecify.annotations.Nullable;

/**
 * Reads the newest contents of the maps in Kafka's state machine. The machine has no method that finds one member or one offset without building a
 * response, and a second index of all offsets would take nearly as much heap as they do. The fields are private, so every test of groups fails if a
 * Kafka release renames one. <i>Confined to the coordinator's loop.</i>
 */
final class KafkaState {
    private final Map<String, Group> groups;
    private final Map<String, Map<String, Map<Integer, OffsetAndMetadata>>> offsets;
    private final Map<Long, Object> pending;

    KafkaState(GroupCoordinatorShard shard) {
        Object offsetManager = field(shard, "offsetMetadataManager");
        this.groups = map(field(shard, "groupMetadataManager"), "groups");
        this.offsets = map(field(offsetManager, "offsets"), "offsetsByGroup");
        this.pending = map(offsetManager, "pendingTransactionalOffsets");
    }

    Map<String, Group> groups() {
        return groups;
    }

    /** Returns a member of a group that uses the consumer protocol, or null. */
    @Nullable
    ConsumerGroupMember member(String group, String memberId) {
        return groups.get(group) instanceof ConsumerGroup found
                ? found.members().get(memberId)
                : null;
    }

    /** Returns the committed offsets by group, topic and partition. */
    Map<String, Map<String, Map<Integer, OffsetAndMetadata>>> offsets() {
        return offsets;
    }

    /** Returns the offsets of a producer's open transaction, by group, topic and partition. */
    Map<String, Map<String, Map<Integer, OffsetAndMetadata>>> pendingOffsets(long producerId) {
        Object ofProducer = pending.get(producerId);
        return ofProducer == null ? Map.of() : map(ofProducer, "offsetsByGroup");
    }

    /** Returns the maps by partition in which a group has offsets for a topic, be they committed or part of an open transaction. */
    List<Map<Integer, OffsetAndMetadata>> allOffsets(String group, String topic) {
        return Stream.concat(Stream.of(offsets), pending.keySet().stream().map(this::pendingOffsets))
                .map(all -> all.getOrDefault(group, Map.of()).getOrDefault(topic, Map.of()))
                .toList();
    }

    Set<String> groupsWithPendingOffsets() {
        return pending.keySet().stream()
                .flatMap(producer -> pendingOffsets(producer).keySet().stream())
                .collect(Collectors.toSet());
    }

    @SuppressWarnings("unchecked")
    private static <K, V> Map<K, V> map(Object owner, String name) {
        return (Map<K, V>) field(owner, name);
    }

    private static Object field(Object owner, String name) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(owner);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(owner.getClass().getName() + " has no readable field " + name, e);
        }
    }
}
