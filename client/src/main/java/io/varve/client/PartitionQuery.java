// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.Set;

/**
 * A filter for {@link AdminCluster#findPartitions}. Start with {@link #ALL} and narrow it, for example
 * {@code ALL.ofTopics("orders").where(OFFLINE)}. <i>Immutable.</i>
 *
 * @param topics the topic names; empty for all topics
 * @param conditions the conditions, of which a partition must meet at least one; empty for no restriction
 * @param leader the id of the node that must lead the partition, or 0 for any node
 * @param replica the id of a node that must host a replica, or 0 for any node
 * @param includeInternal true to include internal topics such as {@code __consumer_offsets}
 */
public record PartitionQuery(
        List<String> topics, Set<Condition> conditions, int leader, int replica, boolean includeInternal) {
    /** Matches every partition, except those of internal topics. */
    public static final PartitionQuery ALL = new PartitionQuery(List.of(), Set.of(), 0, 0, false);

    /** A condition by which partitions can be filtered. */
    public enum Condition {
        /** At least one replica is outside the ISR. */
        UNDER_REPLICATED,
        /** The ISR is smaller than {@code min.insync.replicas}. */
        UNDER_MIN_ISR,
        /**
         * The ISR has exactly {@code min.insync.replicas} members, although the partition has more replicas. Losing one
         * more in-sync replica stops writes with {@link Acks#ALL}.
         */
        AT_MIN_ISR,
        /** The partition has no leader. */
        OFFLINE,
        /** The leader is not the first replica. */
        NOT_PREFERRED_LEADER
    }

    public PartitionQuery {
        topics = List.copyOf(topics);
        conditions = Set.copyOf(conditions);
    }

    /** Returns a copy that matches only partitions of the given topics. */
    public PartitionQuery ofTopics(String... names) {
        return new PartitionQuery(List.of(names), conditions, leader, replica, includeInternal);
    }

    /** Returns a copy that matches only partitions that meet at least one of the conditions. */
    public PartitionQuery where(Condition... any) {
        return new PartitionQuery(topics, Set.of(any), leader, replica, includeInternal);
    }

    /** Returns a copy that matches only partitions that the given node leads. */
    public PartitionQuery ledBy(int nodeId) {
        return new PartitionQuery(topics, conditions, nodeId, replica, includeInternal);
    }

    /** Returns a copy that matches only partitions with a replica on the given node. */
    public PartitionQuery heldBy(int nodeId) {
        return new PartitionQuery(topics, conditions, leader, nodeId, includeInternal);
    }

    /** Returns a copy that also matches partitions of internal topics. */
    public PartitionQuery withInternal() {
        return new PartitionQuery(topics, conditions, leader, replica, true);
    }
}
