// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.Set;

/**
 * The goal for which {@link AdminPlacement#plan} computes reassignments. Start with {@link #EVEN} and adjust it, for
 * example {@code EVEN.without(4)}. <i>Immutable.</i>
 *
 * @param topics the topics whose partitions may move; empty for all topics
 * @param leavingNodes the ids of the nodes from which all replicas are moved, in addition to nodes whose duty is
 *     {@link NodeDuty#LEAVE}
 * @param onlyLeaving true to move only the replicas that must leave a node
 * @param replicationFactor the target replication factor, or 0 to keep the current one
 */
public record PlacementGoal(
        List<String> topics, Set<Integer> leavingNodes, boolean onlyLeaving, int replicationFactor) {
    /** Balances replicas and leaders evenly across the nodes. */
    public static final PlacementGoal EVEN = new PlacementGoal(List.of(), Set.of(), false, 0);

    public PlacementGoal {
        topics = List.copyOf(topics);
        leavingNodes = Set.copyOf(leavingNodes);
    }

    /** Returns a copy that moves only partitions of the given topics. */
    public PlacementGoal ofTopics(String... names) {
        return new PlacementGoal(List.of(names), leavingNodes, onlyLeaving, replicationFactor);
    }

    /** Returns a copy that moves all replicas off the given nodes, and moves nothing else. */
    public PlacementGoal without(Integer... nodes) {
        return new PlacementGoal(topics, Set.of(nodes), true, replicationFactor);
    }

    /** Returns a copy with a target replication factor. */
    public PlacementGoal replicated(int factor) {
        return new PlacementGoal(topics, leavingNodes, onlyLeaving, factor);
    }
}
