// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import java.util.List;

/** Which followers of a partition are on slow nodes, and whether its ISR can do without them (P53, P54). <i>Immutable.</i> */
record SlowFollowers(List<Integer> nodes, boolean canBeSpared, List<Integer> drainedMembers) {
    static final SlowFollowers NONE = new SlowFollowers(List.of(), false, List.of());

    static SlowFollowers of(PartitionState state, NodeRegistry members) {
        List<Integer> slow = state.replicas().stream()
                .filter(node -> node != state.leader() && members.isSlow(node))
                .toList();
        if (slow.isEmpty()) {
            return NONE;
        }
        long dependable = state.isr().stream()
                .filter(node -> !members.isSlow(node) && !members.isDrained(node))
                .count();
        // A leader without a follower has no successor.
        boolean canBeSpared = dependable >= Math.max(2, state.minIsr());
        if (canBeSpared) {
            slow = slow.stream()
                    .filter(node -> !state.assignment().neededByMove().contains(node))
                    .toList();
        }
        return new SlowFollowers(
                slow,
                canBeSpared,
                state.isr().stream().filter(members::isDrained).toList());
    }

    boolean excludes(int node) {
        return canBeSpared && nodes.contains(node);
    }

    /** Returns whether the follower must replace a member that is about to stop, however slow it is. */
    boolean recalls(int node) {
        return !canBeSpared && nodes.contains(node) && drainedMembers.stream().anyMatch(member -> member != node);
    }
}
