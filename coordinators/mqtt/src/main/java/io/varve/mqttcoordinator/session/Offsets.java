// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.TopicOffsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** An offset for each partition; 0 by default. */
final class Offsets {
    private final Map<UUID, long[]> byTopic = new TreeMap<>();

    static Offsets of(List<TopicOffsets> stored) {
        Offsets offsets = new Offsets();
        stored.forEach(offsets::load);
        return offsets;
    }

    void load(TopicOffsets topic) {
        byTopic.put(
                Uuids.fromBytes(topic.getTopicId()),
                topic.getOffsetsList().stream().mapToLong(Long::longValue).toArray());
    }

    boolean has(UUID topicId) {
        return byTopic.containsKey(topicId);
    }

    int size() {
        return byTopic.values().stream().mapToInt(offsets -> offsets.length).sum();
    }

    long get(DataPartition partition) {
        long[] offsets = byTopic.get(partition.topicId());
        return offsets == null || partition.partition() >= offsets.length ? 0 : offsets[partition.partition()];
    }

    void set(DataPartition partition, long offset) {
        long[] offsets = byTopic.getOrDefault(partition.topicId(), new long[0]);
        if (partition.partition() >= offsets.length) {
            offsets = Arrays.copyOf(offsets, partition.partition() + 1);
            byTopic.put(partition.topicId(), offsets);
        }
        offsets[partition.partition()] = offset;
    }

    List<TopicOffsets> encode() {
        List<TopicOffsets> topics = new ArrayList<>();
        byTopic.forEach((id, offsets) -> {
            TopicOffsets.Builder topic = TopicOffsets.newBuilder().setTopicId(Uuids.toBytes(id));
            Arrays.stream(offsets).forEach(topic::addOffsets);
            topics.add(topic.build());
        });
        return topics;
    }
}
