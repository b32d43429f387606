// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.balance.Goal;
import io.varve.metadata.balance.Plan;
import io.varve.metadata.balance.Plan.PlannedMove;
import io.varve.metadata.balance.PlanTask;
import io.varve.metadata.command.CommandBody.MoveKind;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** One plan of healing, and what remains of it. <i>Confined to the controller's loop.</i> */
final class HealingRound {

    private final boolean replaces;
    private final String nodes;
    private final PlanTask task;
    private final List<PlannedMove> remaining = new LinkedList<>();
    private boolean isPlanned;
    private boolean isOutdated;
    private String problem = "";

    private HealingRound(boolean replaces, PlanTask task) {
        this.replaces = replaces;
        this.nodes = BalancedNodes.digest(task.image());
        this.task = task;
    }

    /** Moves only the replicas of a dead node. */
    static HealingRound replacing(MetadataImage image, int dead, Set<Integer> nearlyFull) {
        var goal = new Goal(Set.of(), Set.of(dead), true, 0);
        Predicate<PartitionImage> movable = p -> isUnplaced(p) && p.replicas().contains(dead);
        return new HealingRound(true, new PlanTask(image, goal, movable, nearlyFull));
    }

    /** Balances the nodes that are up. A partition whose leader an operator chose counts as placed. */
    static HealingRound rebalancing(MetadataImage image, int down) {
        var goal = new Goal(Set.of(), Set.of(down), false, 0);
        Predicate<PartitionImage> movable =
                p -> isUnplaced(p) && !p.leadership().chosen() && !p.replicas().contains(down);
        return new HealingRound(false, new PlanTask(image, goal, movable, Set.of()));
    }

    private static boolean isUnplaced(PartitionImage p) {
        return !p.pinned() && p.move().isEmpty(); // P59
    }

    PlanTask task() {
        return task;
    }

    /** Returns whether this round has that purpose, and was planned for the nodes that are up now. */
    boolean serves(boolean replacing, MetadataImage image) {
        return replaces == replacing && nodes.equals(BalancedNodes.digest(image));
    }

    void planned(Plan plan) {
        isPlanned = true;
        plan.moves().stream()
                .filter(move -> Collections.disjoint(move.to(), task.goal().leaving()))
                .forEach(remaining::add);
        problem =
                plan.problems().stream().findFirst().map(MetadataError::message).orElse("");
    }

    boolean isPlanned() {
        return isPlanned;
    }

    /** Returns whether a part of the plan was dropped, because its partition has changed. */
    boolean isOutdated() {
        return isOutdated;
    }

    int remaining() {
        return remaining.size();
    }

    /** Returns why a partition is missing from the plan, or an empty text. */
    String problem() {
        return problem;
    }

    /** Returns the next reassignments that can start. Each remains in the plan until the metadata shows it, because a command may be lost. */
    List<PartitionToMove> next(MetadataImage image, int most, Set<Integer> nearlyFull, long bytesPerSecond) {
        List<PartitionToMove> next = new ArrayList<>();
        for (var moves = remaining.iterator(); moves.hasNext() && next.size() < most; ) {
            PlannedMove move = moves.next();
            Optional<TopicImage> topic = image.topic(move.topic());
            PartitionImage p = topic.flatMap(t -> t.partition(move.partition())).orElse(null);
            if (p != null && p.wantedReplicas().equals(move.to())) {
                moves.remove();
            } else if (p == null || !task.movable().test(p) || !p.replicas().equals(move.from())) {
                moves.remove();
                isOutdated = true;
            } else if (canStart(p, move, nearlyFull)) {
                next.add(new PartitionToMove(
                        topic.orElseThrow().id(),
                        p.partition(),
                        move.to(),
                        bytesPerSecond,
                        MoveKind.HEALING,
                        p.partitionEpoch()));
            } else if (replaces) {
                moves.remove(); // The next plan finds another node, or reports that there is none.
            }
        }
        return next;
    }

    private boolean canStart(PartitionImage p, PlannedMove move, Set<Integer> nearlyFull) {
        return p.hasLeader()
                && (replaces || p.outOfSync().isEmpty())
                && move.to().stream()
                        .noneMatch(node ->
                                nearlyFull.contains(node) && !move.from().contains(node));
    }
}
