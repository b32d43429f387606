// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import static io.varve.metadata.balance.Layout.NONE;

import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.v1.ErrorReason;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Plans the moves that are required regardless of balance: emptying decommissioned nodes, changing the replication factor, and spreading replicas
 * over racks. It also marks the partitions that later steps may move. <i>Confined to one thread.</i>
 */
final class NecessaryMoves {

    private final Layout layout;
    private final NodeTable nodes;
    private final Goal goal;
    private final Map<Integer, MetadataError> problems = new HashMap<>();

    private NecessaryMoves(Layout layout, Goal goal) {
        this.layout = layout;
        this.nodes = layout.nodes();
        this.goal = goal;
    }

    /** Applies the moves to the layout, and returns an error for each partition that cannot be placed. */
    static List<MetadataError> make(Layout layout, Goal goal, Predicate<PartitionImage> movable) {
        var moves = new NecessaryMoves(layout, goal);
        for (int i = 0; i < layout.partitions(); i++) {
            int p = layout.mixed(i);
            if (goal.includes(layout.origin(p).topic())
                    && movable.test(layout.origin(p).partition())) {
                moves.settle(p);
            }
        }
        return moves.problems.entrySet().stream()
                .sorted(Comparator.comparing((Map.Entry<Integer, MetadataError> e) ->
                                layout.origin(e.getKey()).topic().name())
                        .thenComparingInt(
                                e -> layout.origin(e.getKey()).partition().partition()))
                .map(Map.Entry::getValue)
                .toList();
    }

    private void settle(int p) {
        int now = layout.replicas(p).length;
        int wanted = goal.replicationFactor() == 0 ? now : goal.replicationFactor();
        boolean must = wanted != now || Arrays.stream(layout.replicas(p)).anyMatch(nodes::leaves);
        var partition = layout.origin(p).partition();
        if (partition.move().isPresent()) {
            if (must) {
                problem(
                        p,
                        "is being reassigned to nodes " + partition.wantedReplicas() + " and is left out of the plan",
                        "plan again when that reassignment has completed");
            }
            return;
        }
        if (!partition.hasLeader()) {
            if (must) {
                problems.put(
                        p,
                        MetadataError.of(
                                ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
                                "partition " + layout.origin(p).name() + " has no leader, so it cannot be copied",
                                "see which replicas are missing with varve partition state "
                                        + layout.origin(p).topic().name()));
            }
            return;
        }
        layout.release(p);
        if (must) {
            resize(p, wanted);
        }
        if (!goal.onlyLeaving()) {
            separate(p);
        }
        if (layout.placeOf(p, nodes.number(partition.replicas().get(0))) == NONE || nodes.leaves(layout.leader(p))) {
            Arrays.stream(layout.replicas(p))
                    .filter(nodes::takes)
                    .boxed()
                    .min(Comparator.comparingInt(layout::led))
                    .ifPresent(node -> layout.lead(p, node));
        }
    }

    private void resize(int p, int wanted) {
        while (layout.replicas(p).length > wanted) {
            layout.drop(p, leastUseful(p));
        }
        for (int node : layout.replicas(p).clone()) {
            if (nodes.leaves(node)) {
                int to = best(p, node);
                if (to == NONE) {
                    cannot(p, "cannot be moved off node " + nodes.node(node).id());
                } else {
                    layout.pass(p, node, to);
                }
            }
        }
        while (layout.replicas(p).length < wanted) {
            int to = best(p, NONE);
            if (to == NONE) {
                cannot(p, "can have only " + layout.replicas(p).length + " replicas instead of " + wanted);
                return;
            }
            layout.add(p, to);
        }
    }

    private void cannot(int p, String what) {
        String away = nodes.keeping();
        problem(
                p,
                what + ": every node that accepts replicas already hosts one"
                        + (away.isEmpty() ? "" : ", except for nodes that are down, stalled or nearly full: " + away),
                "add a node, or ask for fewer replicas");
    }

    private void problem(int p, String what, String hint) {
        problems.put(
                p,
                MetadataError.of(
                        ErrorReason.ERROR_REASON_INVALID_REPLICA_ASSIGNMENT,
                        "partition " + layout.origin(p).name() + " " + what,
                        hint));
    }

    /** Moves replicas out of racks that have more than their share of the partition. */
    private void separate(int p) {
        for (int from = crowded(p); from != NONE; from = crowded(p)) {
            int to = best(p, from);
            if (to == NONE || layout.crowding(p, from, to) > 0) {
                return;
            }
            layout.pass(p, from, to);
        }
    }

    private int crowded(int p) {
        int most = nodes.mostInRack(layout.replicas(p).length);
        int found = NONE;
        for (int node : layout.replicas(p)) {
            if (nodes.takes(node)
                    && layout.inRack(p, nodes.rack(node)) > most
                    && (found == NONE || layout.held(node) > layout.held(found))) {
                found = node;
            }
        }
        return found;
    }

    /** Returns the best target node, comparing rack spread, replica count, leader count (for a leader) and bytes, in that order. */
    private int best(int p, int instead) {
        boolean leads = instead == layout.leader(p);
        int found = NONE;
        int foundCrowding = 0;
        for (int node : nodes.taking()) {
            if (found != NONE && foundCrowding == 0 && !isEmptier(node, found, leads)) {
                continue; // This cheap check rules out most nodes.
            }
            if (layout.holds(node, p)) {
                continue;
            }
            int crowding = layout.crowding(p, instead, node);
            if (found == NONE
                    || crowding < foundCrowding
                    || (crowding == foundCrowding && isEmptier(node, found, leads))) {
                found = node;
                foundCrowding = crowding;
            }
        }
        return found;
    }

    private boolean isEmptier(int node, int other, boolean leads) {
        int held = Integer.compare(layout.held(node), layout.held(other));
        int led = leads ? Integer.compare(layout.led(node), layout.led(other)) : 0;
        return held < 0
                || (held == 0 && led < 0)
                || (held == 0 && led == 0 && layout.bytes(node) < layout.bytes(other));
    }

    /** Returns the node whose replica should be removed when the partition has too many. */
    private int leastUseful(int p) {
        return Arrays.stream(layout.replicas(p))
                .boxed()
                .max(Comparator.<Integer>comparingInt(node -> uselessness(p, node))
                        .thenComparingInt(layout::held))
                .orElseThrow();
    }

    private int uselessness(int p, int node) {
        int most = nodes.mostInRack(layout.replicas(p).length - 1);
        return (nodes.leaves(node) ? 8 : 0)
                + (layout.origin(p).partition().isr().contains(nodes.node(node).id()) ? 0 : 4)
                + (layout.inRack(p, nodes.rack(node)) > most ? 2 : 0)
                + (layout.leader(p) == node ? 0 : 1);
    }
}
