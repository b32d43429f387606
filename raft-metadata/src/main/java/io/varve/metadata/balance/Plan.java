// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import io.varve.metadata.image.MetadataError;
import java.util.List;

/**
 * A reassignment plan. <i>Immutable.</i>
 *
 * @param moves the moves in execution order
 * @param nodes all registered nodes, sorted by id
 * @param problems an error for each partition that cannot be placed
 */
public record Plan(List<PlannedMove> moves, List<NodeShares> nodes, List<MetadataError> problems) {

    public Plan {
        moves = List.copyOf(moves);
        nodes = List.copyOf(nodes);
        problems = List.copyOf(problems);
    }

    /**
     * A change of a partition's replicas, or only of their order.
     *
     * @param from the current node ids, the preferred leader first
     * @param to the target node ids, the preferred leader first
     * @param bytes the total to copy to all new replicas
     */
    public record PlannedMove(String topic, int partition, List<Integer> from, List<Integer> to, long bytes) {
        public PlannedMove {
            from = List.copyOf(from);
            to = List.copyOf(to);
        }
    }

    /** @param rack empty for none */
    public record NodeShares(int node, String rack, Share before, Share after) {}

    /** One node's load. Reassignments in flight count as completed. */
    public record Share(int replicas, int preferredLeaders, long bytes) {}
}
