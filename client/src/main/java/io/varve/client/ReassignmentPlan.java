// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The reassignments that reach a {@link PlacementGoal}. <i>Immutable.</i>
 *
 * @param moves the reassignments, in the order in which they should start
 * @param nodes the load of each node before and after the reassignments, ordered by node id
 * @param problems one error for each partition that cannot be placed as the goal requires
 */
public record ReassignmentPlan(List<Move> moves, List<NodeShare> nodes, List<VarveException> problems) {
    public ReassignmentPlan {
        moves = List.copyOf(moves);
        nodes = List.copyOf(nodes);
        problems = List.copyOf(problems);
    }

    /** Returns the target replicas of each partition, in the form that {@link AdminPlacement#move} accepts. */
    public Map<TopicPartition, List<Integer>> replicas() {
        Map<TopicPartition, List<Integer>> replicas = new LinkedHashMap<>();
        moves.forEach(move -> replicas.put(move.partition(), move.to()));
        return replicas;
    }

    /**
     * The planned reassignment of one partition.
     *
     * @param from the node ids of the current replicas, with the preferred leader first
     * @param to the node ids of the target replicas, with the preferred leader first
     * @param bytes the total number of bytes to copy to the new replicas
     */
    public record Move(TopicPartition partition, List<Integer> from, List<Integer> to, long bytes) {
        public Move {
            from = List.copyOf(from);
            to = List.copyOf(to);
        }
    }

    /**
     * The load of one node before and after the plan is executed.
     *
     * @param rack the node's rack; empty if it has none
     */
    public record NodeShare(int nodeId, String rack, Share before, Share after) {}

    /**
     * The load of a node.
     *
     * @param replicas the number of replicas that the node hosts
     * @param preferredLeaders the number of partitions whose preferred leader is the node
     * @param bytes the total size of its replicas
     */
    public record Share(int replicas, int preferredLeaders, long bytes) {}
}
