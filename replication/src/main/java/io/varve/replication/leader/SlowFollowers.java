// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import java.util.List;

/**
 * Which followers of a partition are on slow nodes, and whether its ISR can do without them (P53, P54). <i>Immutable.</i>
 *
 * @param nodes the slow followers that are not stalled
 * @param stalled the stalled followers, unless the ISR needs one of them for its minimum
 */
record SlowFollowers(List<Integer> nodes, boolean canBeExcluded, List<Integer> drainedMembers, List<Integer> stalled) {
    static final SlowFollowers NONE = new SlowFollowers(List.of(), false, List.of(), List.of());

    static SlowFollowers of(PartitionState state, NodeRegistry members) {
        List<Integer> slow = state.replicas().stream()
                .filter(node -> node != state.leader() && members.isSlow(node))
                .toList();
        if (slow.isEmpty()) {
            return NONE;
        }
        // P66: a stalled member would stop all commits, so neither a drain nor a reassignment recalls one.
        long working =
                state.isr().stream().filter(node -> !members.isStalled(node)).count();
        List<Integer> stalled = working >= state.minIsr()
                ? slow.stream().filter(members::isStalled).toList()
                : List.of();
        slow = slow.stream().filter(node -> !members.isStalled(node)).toList();
        long dependable = state.isr().stream()
                .filter(node -> !members.isSlow(node) && !members.isDrained(node))
                .count();
        // A leader without a follower has no successor.
        boolean canBeExcluded = dependable >= Math.max(2, state.minIsr());
        if (canBeExcluded) {
            slow = slow.stream()
                    .filter(node -> !state.assignment().neededByMove().contains(node))
                    .toList();
        }
        return new SlowFollowers(
                slow,
                canBeExcluded,
                state.isr().stream().filter(members::isDrained).toList(),
                stalled);
    }

    boolean excludes(int node) {
        return stalled.contains(node) || (canBeExcluded && nodes.contains(node));
    }

    /** Returns whether the follower must replace a member that is about to stop, however slow it is. */
    boolean isNeededInIsr(int node) {
        return !canBeExcluded && nodes.contains(node) && drainedMembers.stream().anyMatch(member -> member != node);
    }
}
