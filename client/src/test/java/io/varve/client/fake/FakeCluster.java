// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ClusterMetadata;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NodeMetadata;
import io.varve.proto.v1.PartitionMetadata;
import io.varve.proto.v1.TopicMetadata;
import io.varve.proto.v1.WorkPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Fake nodes that share their logs, so a new leader has every record. All state, including the nodes', is guarded by {@code this}. */
public final class FakeCluster implements AutoCloseable {
    private final Map<Integer, FakeNode> nodes = new TreeMap<>();
    private final Map<Integer, Integer> ports = new TreeMap<>();
    private final Map<String, FakeTopic> topics = new LinkedHashMap<>();
    private final FakeCoordinator coordinator = new FakeCoordinator(this);
    private final FakeTransactions transactions = new FakeTransactions(this);
    private long index = 1;
    private int fenced;

    /** The {@code max.message.bytes} of all topics, which may be more than the nodes accept. */
    public volatile int maxMessageBytes = FakeNode.MAX_BATCH_BYTES;

    /** The one queue, whatever name a worker gives. */
    public final FakeQueue queue = new FakeQueue(p -> log(p).leader, p -> log(p).endOffset());

    private FakeLog log(WorkPartition partition) {
        return topic(Uuids.fromBytes(partition.getTopicId())).log(partition.getPartition());
    }

    /** Sends new records to the workers that have credit. */
    public synchronized void dispatch() {
        queue.dispatch();
    }

    /** Starts nodes 1 to {@code count}. */
    public static FakeCluster start(int count) {
        FakeCluster cluster = new FakeCluster();
        for (int id = 1; id <= count; id++) {
            cluster.startNode(id);
        }
        return cluster;
    }

    /** Starts a node, at the address that it had before if it had one. */
    public FakeNode startNode(int id) {
        int port;
        synchronized (this) {
            port = ports.getOrDefault(id, 0);
        }
        return FakeNode.start(this, id, port);
    }

    public FakeTransactions transactions() {
        return transactions;
    }

    void joined(FakeNode node) {
        synchronized (this) {
            nodes.put(node.id, node);
            ports.put(node.id, node.port());
            changed();
        }
    }

    public synchronized FakeNode node(int id) {
        FakeNode node = nodes.get(id);
        if (node == null) {
            throw new IllegalArgumentException("no node " + id);
        }
        return node;
    }

    /** Returns the bootstrap addresses of all nodes. */
    public synchronized String addresses() {
        return nodes.values().stream().map(FakeNode::address).collect(Collectors.joining(","));
    }

    /** Creates a topic whose leaders are assigned round-robin. */
    public synchronized FakeTopic createTopic(String name, int partitions) {
        FakeTopic topic = new FakeTopic(name, partitions);
        List<Integer> ids = List.copyOf(nodes.keySet());
        for (int i = 0; i < partitions; i++) {
            topic.log(i).leader = ids.get(i % ids.size());
        }
        topics.put(name, topic);
        changed();
        return topic;
    }

    /** Sets whether the metadata lists a topic as compacted. */
    public synchronized void compact(String name, boolean compacted) {
        FakeTopic topic = topics.get(name);
        if (topic == null) {
            throw new IllegalArgumentException("no topic " + name);
        }
        topic.compacted = compacted;
        changed();
    }

    /** Sets {@code delayed.delivery=true}. */
    public synchronized void allowDelays(FakeTopic topic) {
        topic.allowsDelays = true;
        changed();
    }

    public synchronized void deleteTopic(String name) {
        topics.remove(name);
        coordinator
                .groups
                .values()
                .forEach(group -> group.offsets
                        .keySet()
                        .removeIf(partition -> partition.topic().equals(name)));
        changed();
    }

    public synchronized @Nullable FakeTopic topic(String name) {
        return topics.get(name);
    }

    synchronized @Nullable FakeTopic topic(UUID id) {
        return topics.values().stream().filter(t -> t.id.equals(id)).findFirst().orElse(null);
    }

    synchronized List<FakeTopic> topics() {
        return List.copyOf(topics.values());
    }

    /** Elects a leader under the next epoch; 0 for none. */
    public synchronized void elect(String name, int partition, int leader) {
        FakeTopic topic = topics.get(name);
        if (topic == null) {
            throw new IllegalArgumentException("no topic " + name);
        }
        FakeLog log = topic.log(partition);
        log.leader = leader;
        log.leaderEpoch++;
        changed();
        nodes.values().forEach(n -> n.ledElsewhere(topic, partition));
        queue.leaderChanged(WorkPartition.newBuilder()
                .setTopicId(Uuids.toBytes(topic.id))
                .setPartition(partition)
                .build());
    }

    /** Sets the in-sync follower of partition 0; 0 for none. */
    public synchronized void follow(FakeTopic topic, int follower) {
        topic.log(0).follower = follower;
        changed();
    }

    /** Lists one node as fenced. Its roles stay until the test moves them. */
    public synchronized void fence(int node) {
        fenced = node;
        changed();
    }

    /** Returns the group coordinator. */
    public FakeCoordinator coordinator() {
        return coordinator;
    }

    private void changed() {
        index++;
        coordinator.pushAssignments();
        nodes.values().forEach(FakeNode::metadataChanged);
    }

    synchronized ClusterMetadata metadata() {
        ClusterMetadata.Builder metadata = ClusterMetadata.newBuilder()
                .setClusterId("fake-cluster")
                .setControllerId(1)
                .setMetadataIndex(index);
        ports.forEach((id, port) -> metadata.addNodes(NodeMetadata.newBuilder()
                .setId(id)
                .setHost("localhost")
                .setPort(port)
                .setFenced(id == fenced)));
        topics.values().forEach(topic -> metadata.addTopics(metadata(topic)));
        return metadata.build();
    }

    private TopicMetadata metadata(FakeTopic topic) {
        TopicMetadata.Builder b = TopicMetadata.newBuilder()
                .setName(topic.name)
                .setTopicId(Uuids.toBytes(topic.id))
                .setCompacted(topic.compacted)
                .setDelayedDelivery(topic.allowsDelays)
                .setRetentionMs(Duration.ofDays(7).toMillis())
                .setMaxMessageBytes(maxMessageBytes);
        for (int i = 0; i < topic.logs.size(); i++) {
            FakeLog log = topic.log(i);
            b.addPartitions(PartitionMetadata.newBuilder()
                    .setPartition(i)
                    .setLeader(log.leader)
                    .setLeaderEpoch(log.leaderEpoch)
                    .addReplicas(log.leader)
                    .addAllIsr(log.follower == 0 ? List.of(log.leader) : List.of(log.leader, log.follower)));
        }
        return b.build();
    }

    Error notLeader(FakeTopic topic, int partition) {
        FakeLog log = topic.log(partition);
        return ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER, "leader is node " + log.leader)
                .toBuilder()
                .putMetadata("topic", topic.name)
                .putMetadata("topicId", Uuids.toText(topic.id))
                .putMetadata("partition", Integer.toString(partition))
                .putMetadata("leader", Integer.toString(log.leader))
                .putMetadata("leaderEpoch", Integer.toString(log.leaderEpoch))
                .putMetadata("metadataIndex", Long.toString(index))
                .build();
    }

    @Override
    public void close() {
        List<FakeNode> all;
        synchronized (this) {
            all = List.copyOf(nodes.values());
        }
        all.forEach(FakeNode::close);
    }

    /** A topic: its id changes when it is created again. */
    public static final class FakeTopic {
        public final String name;
        public final UUID id = Uuids.random();
        public final List<FakeLog> logs = new ArrayList<>();
        private boolean compacted;
        private boolean allowsDelays;

        FakeTopic(String name, int partitions) {
            this.name = name;
            for (int i = 0; i < partitions; i++) {
                logs.add(new FakeLog());
            }
        }

        public FakeLog log(int partition) {
            return logs.get(partition);
        }
    }
}
