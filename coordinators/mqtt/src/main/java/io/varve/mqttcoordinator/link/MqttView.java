// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.mqttcoordinator.route.Routes;
import io.varve.record.Murmur2;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * What the cores need of one metadata image. All parts come from the same image (M4). <i>Immutable.</i>
 *
 * @param shards the leaders of {@code __mqtt_state}, by partition number; empty if the topic does not exist
 * @param topics the leaders of every routed topic that exists, by partition number
 * @param packetBytes the largest packet that the cluster can store and deliver
 */
public record MqttView(
        List<Leader> shards, Routes routes, Map<UUID, List<Leader>> topics, int packetBytes, TopicOrigins origins) {

    /** The packet size that fits the default batch limit of a topic. */
    public static final int PACKET_BYTES_MIN = 1_000_000;

    /** What a batch needs besides a packet's bytes, in a data topic or as a retained message. */
    public static final int BATCH_OVERHEAD_BYTES = (1 << 20) - PACKET_BYTES_MIN;

    public static final MqttView EMPTY =
            new MqttView(List.of(), Routes.NONE, Map.of(), PACKET_BYTES_MIN, TopicOrigins.NONE);

    private static final int RECORD_OVERHEAD_BYTES = 20_000;

    /** Returns the size of the largest record that is delivered. */
    public int recordBytes() {
        return packetBytes + RECORD_OVERHEAD_BYTES;
    }

    /** @param nodeId -1 if the partition has no leader */
    public record Leader(int nodeId, int epoch) {
        public static final Leader NONE = new Leader(-1, -1);
    }

    /** Returns the shard of a client id, of a group, or of a retained message's name. */
    public int shardOf(String key) {
        return shards.isEmpty() ? 0 : Murmur2.partitionOf(key.getBytes(UTF_8), shards.size());
    }

    public Leader leader(int shard) {
        return shard >= 0 && shard < shards.size() ? shards.get(shard) : Leader.NONE;
    }

    public Leader leader(DataPartition partition) {
        List<Leader> leaders = topics.getOrDefault(partition.topicId(), List.of());
        return partition.partition() < leaders.size() ? leaders.get(partition.partition()) : Leader.NONE;
    }

    /** M13: a replaced leader with stale metadata still runs its shard, and must not compete with its successor. */
    public boolean isLedBy(int shard, PeerProcess process) {
        return leader(shard).nodeId() == process.nodeId();
    }

    /** Returns 0 if the topic does not exist or has no route. */
    public int partitionCount(UUID topicId) {
        return topics.getOrDefault(topicId, List.of()).size();
    }
}
