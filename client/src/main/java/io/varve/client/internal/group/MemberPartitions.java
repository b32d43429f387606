// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.group;

import com.google.protobuf.ByteString;
import io.varve.client.TopicPartition;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.TopicPartitions;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Tracks a member's partitions: the group assigns them, the application takes them, and after a revocation they are returning until the last
 * commits complete. Each is stored with its topic id, because the topic may be recreated. <i>Confined.</i>
 */
final class MemberPartitions {
    /** The group's latest assignment. */
    private Map<TopicPartition, ByteString> assigned = Map.of();

    /** The partitions that the application has taken and not given up. */
    private final Map<TopicPartition, ByteString> taken = new LinkedHashMap<>();

    /** The partitions that the application has given up, but that are not released yet. */
    private final Map<TopicPartition, ByteString> returning = new HashMap<>();

    /** The partitions that heartbeats report. A partition is included from its assignment on, even before a poll takes it. */
    private Map<TopicPartition, ByteString> owned = Map.of();

    /** Returns whether the application may read the partition and commit its offset. */
    boolean has(TopicPartition partition) {
        return taken.containsKey(partition);
    }

    /** Returns whether the partition has not been released yet, so that a pending commit may still be stored. */
    boolean holds(TopicPartition partition) {
        return taken.containsKey(partition) || returning.containsKey(partition);
    }

    /** Returns the topic id with which the partition was assigned, or an empty id if the member does not hold it. */
    ByteString topicId(TopicPartition partition) {
        return taken.getOrDefault(partition, returning.getOrDefault(partition, ByteString.EMPTY));
    }

    Map<TopicPartition, ByteString> owned() {
        return owned;
    }

    void assign(GroupPartitions message) {
        Map<TopicPartition, ByteString> partitions = new LinkedHashMap<>();
        for (TopicPartitions topic : message.getTopicsList()) {
            for (int partition : topic.getPartitionsList()) {
                partitions.put(new TopicPartition(topic.getTopic(), partition), topic.getTopicId());
            }
        }
        assigned = partitions;
        count();
    }

    /** Returns whether the application has partitions to take or to give up. */
    boolean hasChanges() {
        return !taken.equals(returning.isEmpty() ? assigned : takeable());
    }

    /** Returns the partitions that the application must give up, including those whose topic was recreated. */
    Set<TopicPartition> revoked() {
        Set<TopicPartition> revoked = new LinkedHashSet<>();
        taken.forEach((partition, topicId) -> {
            if (!topicId.equals(assigned.get(partition))) {
                revoked.add(partition);
            }
        });
        return revoked;
    }

    /** Returns the newly assigned partitions, which the application owns from now on. */
    Set<TopicPartition> take() {
        Map<TopicPartition, ByteString> fresh = takeable();
        fresh.keySet().removeAll(taken.keySet());
        taken.putAll(fresh);
        return fresh.keySet();
    }

    /** Returns the assigned partitions, except those that must first be released from an earlier assignment. */
    private Map<TopicPartition, ByteString> takeable() {
        Map<TopicPartition, ByteString> takeable = new LinkedHashMap<>(assigned);
        takeable.keySet().removeAll(returning.keySet());
        return takeable;
    }

    void giveUp(Set<TopicPartition> partitions) {
        for (TopicPartition partition : partitions) {
            ByteString topicId = taken.remove(partition);
            if (topicId != null) {
                returning.put(partition, topicId);
            }
        }
    }

    void release(Set<TopicPartition> partitions) {
        returning.keySet().removeAll(partitions);
        count();
    }

    /** Forgets all partitions, and returns those that the application still owned. */
    Set<TopicPartition> clear() {
        Set<TopicPartition> had = new LinkedHashSet<>(taken.keySet());
        taken.clear();
        returning.clear();
        assigned = Map.of();
        count();
        return had;
    }

    private void count() {
        Map<TopicPartition, ByteString> all = new LinkedHashMap<>(assigned);
        all.putAll(returning);
        all.putAll(taken);
        owned = all;
    }

    static GroupPartitions message(Map<TopicPartition, ByteString> partitions) {
        Map<ByteString, TopicPartitions.Builder> topics = new LinkedHashMap<>();
        partitions.forEach((partition, topicId) -> topics.computeIfAbsent(
                        topicId,
                        id -> TopicPartitions.newBuilder().setTopicId(id).setTopic(partition.topic()))
                .addPartitions(partition.partition()));
        GroupPartitions.Builder message = GroupPartitions.newBuilder();
        topics.values().forEach(message::addTopics);
        return message.build();
    }
}
