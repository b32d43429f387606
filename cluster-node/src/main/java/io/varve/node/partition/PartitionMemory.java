// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.PartitionCosts;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/** Charges this node's replicas and the cluster's metadata to the state memory, and computes the limit that the controller enforces. <i>Thread-safe.</i> */
public final class PartitionMemory {
    /** How often {@link #update} is to be called. It visits every replica, which is too slow for each change of the metadata. */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    /** @param bytes the memory computed from {@code topic}, which is replaced whenever one of its partitions changes */
    private record Charge(StateMemory.Account account, TopicImage topic, long bytes) {}

    private final int nodeId;
    private final StateMemory pool;
    private Map<UUID, Charge> charges = Map.of(); // guarded by this
    private volatile long otherBytes; // volatile: written under the lock, read for heartbeats

    public PartitionMemory(int nodeId, StateMemory pool) {
        this.nodeId = nodeId;
        this.pool = pool;
    }

    /** Charges what the image assigns to this node, whether or not those replicas are open yet, and the segments of the logs. */
    public synchronized void update(MetadataImage image, PartitionTable table) {
        Map<UUID, Long> segments = new HashMap<>();
        table.all().forEach(hosted -> {
            int further = hosted.log().segmentCount() - 1;
            if (further > 0) {
                segments.merge(hosted.partition().id().topicId(), further * PartitionCosts.SEGMENT_BYTES, Long::sum);
            }
        });
        Map<UUID, Charge> next = new HashMap<>();
        for (TopicImage topic : image.topics().all()) {
            Charge charge = charge(topic);
            charge.account().set(charge.bytes() + segments.getOrDefault(topic.id(), 0L));
            next.put(topic.id(), charge);
        }
        charges.forEach((id, charge) -> {
            if (!next.containsKey(id)) {
                charge.account().close();
            }
        });
        charges = next;
        otherBytes = pool.usedBytes(StateShare.PARTITIONS)
                - next.values().stream().mapToLong(Charge::bytes).sum();
    }

    @SuppressWarnings("ReferenceEquality") // Comparing the contents would take as long as counting again.
    private Charge charge(TopicImage topic) {
        Charge before = charges.get(topic.id());
        if (before != null && before.topic() == topic) {
            return before;
        }
        var account = before == null ? pool.open(StateShare.PARTITIONS, topic.name()) : before.account();
        return new Charge(account, topic, PartitionCosts.onNode(topic, nodeId));
    }

    /** Returns what the topics in the metadata may take on this node. The controller does not know the segments or the share's other holders, such as links, so they are subtracted. */
    public long limitBytes() {
        return Math.max(0, pool.limitBytes(StateShare.PARTITIONS) - otherBytes);
    }

    /** The controller has refused this growth. Idle producers make way for a second attempt, or else the refusal is counted. */
    public void refused(long bytes) {
        if (bytes - pool.freeBytes(StateShare.PARTITIONS) <= pool.usedBytes(StateShare.PRODUCERS)) {
            var unused = pool.admit(StateShare.PARTITIONS, bytes);
        } else {
            pool.countRefusal(StateShare.PARTITIONS);
        }
    }
}
