// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.Set;

/**
 * Which partitions are wanted: {@link #ALL}, or fewer, as in {@code ALL.ofTopics("orders").where(OFFLINE)}.
 * <i>Immutable.</i>
 *
 * @param topics names; none for all topics
 * @param conditions at least one of them holds; none for any partition
 * @param leader id of the node that leads them; 0 for any
 * @param replica id of a node that holds them; 0 for any
 * @param includeInternal also those of internal topics, such as {@code __consumer_offsets}
 */
public record PartitionQuery(
        List<String> topics, Set<Condition> conditions, int leader, int replica, boolean includeInternal) {
    /** Every partition of users' topics. */
    public static final PartitionQuery ALL = new PartitionQuery(List.of(), Set.of(), 0, 0, false);

    /** What a partition may be looked for by. */
    public enum Condition {
        /** Fewer replicas in sync than there are. */
        UNDER_REPLICATED,
        /** Fewer replicas in sync than {@code min.insync.replicas}. */
        UNDER_MIN_ISR,
        /** Exactly {@code min.insync.replicas} in sync, of more replicas: the next one that is lost stops writes. */
        AT_MIN_ISR,
        /** No leader. */
        OFFLINE,
        /** Led by another node than the first replica. */
        NOT_PREFERRED_LEADER
    }

    public PartitionQuery {
        topics = List.copyOf(topics);
        conditions = Set.copyOf(conditions);
    }

    /** Only those of these topics. */
    public PartitionQuery ofTopics(String... names) {
        return new PartitionQuery(List.of(names), conditions, leader, replica, includeInternal);
    }

    /** Only those that at least one of these holds for. */
    public PartitionQuery where(Condition... any) {
        return new PartitionQuery(topics, Set.of(any), leader, replica, includeInternal);
    }

    /** Only those that this node leads. */
    public PartitionQuery ledBy(int nodeId) {
        return new PartitionQuery(topics, conditions, nodeId, replica, includeInternal);
    }

    /** Only those that this node holds. */
    public PartitionQuery heldBy(int nodeId) {
        return new PartitionQuery(topics, conditions, leader, nodeId, includeInternal);
    }

    /** Also those of the cluster's own topics. */
    public PartitionQuery withInternal() {
        return new PartitionQuery(topics, conditions, leader, replica, true);
    }
}
