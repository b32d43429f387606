// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.proto.Uuids;
import io.varve.proto.v1.ClusterMetadata;
import io.varve.proto.v1.NodeMetadata;
import io.varve.proto.v1.PartitionMetadata;
import io.varve.proto.v1.TopicMetadata;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The metadata cache, merged from the responses of all nodes. It never reverts to an older leader epoch within one topic id, nor to a
 * state from before the metadata index at which a topic was created, deleted or recreated. <i>Thread-safe.</i>
 */
final class Routes {
    private final Map<String, Known> topics = new HashMap<>(); // guarded by this
    private String clusterId = ""; // guarded by this
    private long nodesIndex; // guarded by this: a hint raises only the other index
    private boolean hasController; // guarded by this
    private volatile long index;
    private volatile Map<Integer, NodeMetadata> nodes = Map.of();

    /**
     * The newest known state of a topic.
     *
     * @param topic null if the topic does not exist
     * @param index the metadata index of the newest response about the topic
     */
    private record Known(@Nullable TopicMetadata topic, long index) {}

    /** Returns the highest metadata index that any node has reported. */
    long index() {
        return index;
    }

    boolean areKnown() {
        return !nodes.isEmpty();
    }

    @Nullable
    NodeAddress address(int node) {
        NodeMetadata known = nodes.get(node);
        return known == null ? null : addressOf(known);
    }

    /** Returns the id of the node at this address, or -1 if none is known there. A fenced node may have left its address to another. */
    int nodeAt(NodeAddress address) {
        return nodes.entrySet().stream()
                .filter(node -> addressOf(node.getValue()).equals(address))
                .min(Comparator.comparing(node -> node.getValue().getFenced()))
                .map(Map.Entry::getKey)
                .orElse(-1);
    }

    /** Returns whether the cluster considers a node alive. That needs a controller, without which even a dead node is not fenced. */
    synchronized boolean isAlive(int node) {
        return hasController && !isFenced(node);
    }

    boolean isFenced(int node) {
        NodeMetadata known = nodes.get(node);
        return known != null && known.getFenced();
    }

    /** Returns the addresses of the unfenced nodes, rotated by the given distance, followed by those of the fenced nodes. */
    List<NodeAddress> addresses(int rotation) {
        List<NodeAddress> all = new ArrayList<>();
        List<NodeAddress> fenced = new ArrayList<>();
        nodes.values().forEach(n -> (n.getFenced() ? fenced : all).add(addressOf(n)));
        if (!all.isEmpty()) {
            Collections.rotate(all, -(rotation % all.size()));
        }
        all.addAll(fenced);
        return all;
    }

    /** Returns the metadata of a topic, or null if there is none or the topic does not exist. */
    synchronized @Nullable TopicMetadata topic(String name) {
        Known known = topics.get(name);
        return known == null ? null : known.topic;
    }

    synchronized int topicCount() {
        return topics.size();
    }

    /** Forgets all other topics. */
    synchronized void retain(Set<String> names) {
        topics.keySet().retainAll(names);
    }

    /** Merges a response into the cache, and returns the names of the topics whose metadata has changed. */
    synchronized Set<String> learn(ClusterMetadata answer) {
        if (!answer.getClusterId().equals(clusterId)) {
            // The address now belongs to another cluster, whose indexes and epochs are unrelated to the cached ones.
            clusterId = answer.getClusterId();
            topics.clear();
            index = 0;
            nodesIndex = 0;
        }
        index = Math.max(index, answer.getMetadataIndex());
        if (answer.getMetadataIndex() >= nodesIndex) {
            nodesIndex = answer.getMetadataIndex();
            hasController = answer.getControllerId() != 0;
            Map<Integer, NodeMetadata> now = new TreeMap<>();
            answer.getNodesList().forEach(n -> now.put(n.getId(), n));
            nodes = now;
        }
        Set<String> changed = new HashSet<>();
        for (TopicMetadata topic : answer.getTopicsList()) {
            if (learn(topic, answer.getMetadataIndex())) {
                changed.add(topic.getName());
            }
        }
        return changed;
    }

    private boolean learn(TopicMetadata topic, long at) {
        Known before = topics.get(topic.getName());
        if (before == null) {
            topics.put(topic.getName(), new Known(topic.hasError() ? null : topic, at));
            return true;
        }
        TopicMetadata old = before.topic;
        if (topic.hasError() || old == null || !old.getTopicId().equals(topic.getTopicId())) {
            if (at < before.index) {
                return false;
            }
            topics.put(topic.getName(), new Known(topic.hasError() ? null : topic, at));
            return !topic.hasError() || old != null;
        }
        TopicMetadata merged = at >= before.index ? merge(topic, old) : merge(old, topic);
        topics.put(topic.getName(), new Known(merged, Math.max(at, before.index)));
        return !merged.equals(old);
    }

    /** Returns the newer metadata, but keeps the partitions to which a leader hint gave a higher epoch in the older one. */
    private static TopicMetadata merge(TopicMetadata newer, TopicMetadata older) {
        Map<Integer, PartitionMetadata> others = new HashMap<>();
        older.getPartitionsList().forEach(p -> others.put(p.getPartition(), p));
        TopicMetadata.Builder merged = newer.toBuilder();
        for (int i = 0; i < newer.getPartitionsCount(); i++) {
            PartitionMetadata other = others.get(newer.getPartitions(i).getPartition());
            if (other != null && other.getLeaderEpoch() > newer.getPartitions(i).getLeaderEpoch()) {
                merged.setPartitions(i, other);
            }
        }
        return merged.build();
    }

    /**
     * Applies a leader hint from an error, and returns whether the partition's metadata has changed.
     *
     * @param metadataIndex the index that the responding node has reached; 0 if unknown
     */
    synchronized boolean hint(
            String name, String topicId, int partition, int leader, int leaderEpoch, long metadataIndex) {
        index = Math.max(index, metadataIndex);
        Known known = topics.get(name);
        TopicMetadata topic = known == null ? null : known.topic;
        if (known == null
                || topic == null
                || leader == 0
                || !nodes.containsKey(leader)
                || !Uuids.isUuid(topic.getTopicId())
                || !Uuids.toText(Uuids.fromBytes(topic.getTopicId())).equals(topicId)) {
            return false;
        }
        for (int i = 0; i < topic.getPartitionsCount(); i++) {
            PartitionMetadata p = topic.getPartitions(i);
            if (p.getPartition() == partition && p.getLeaderEpoch() < leaderEpoch) {
                topics.put(
                        name,
                        new Known(
                                topic.toBuilder()
                                        .setPartitions(
                                                i,
                                                p.toBuilder().setLeader(leader).setLeaderEpoch(leaderEpoch))
                                        .build(),
                                known.index));
                return true;
            }
        }
        return false;
    }

    static NodeAddress addressOf(NodeMetadata node) {
        return new NodeAddress(node.getHost(), node.getPort());
    }
}
