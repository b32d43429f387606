// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.command.CommandBody.MoveKind;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.image.TopicsImage;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** What one pass over all partitions tells healing. <i>Confined to the controller's loop.</i> */
final class HealingSurvey {

    /** In place of a node id: no node is down. */
    static final int NO_NODE = 0;

    private record Moving(UUID topicId, PartitionImage partition) {}

    final int down;
    /** The partitions that are to keep a replica on the node that is down, by what can be done about it. */
    int replaceable;

    int pinned;
    int offline;
    /** The partitions that have no leader, although they have no replica on the node that is down. */
    int otherOffline;

    int operatorMoves;

    private final TopicsImage topics;
    private final List<Moving> moving = new ArrayList<>();

    HealingSurvey(MetadataImage image, int down) {
        this.topics = image.topics();
        this.down = down;
        topics.all().forEach(topic -> topic.partitions().forEach(p -> count(topic.id(), p)));
    }

    @SuppressWarnings("ReferenceEquality") // Comparing the contents would cost as much as another survey.
    boolean describes(MetadataImage image, int downNow) {
        return image.topics() == topics && down == downNow;
    }

    private void count(UUID topicId, PartitionImage p) {
        if (p.isHealing()) {
            moving.add(new Moving(topicId, p));
        } else if (p.move().isPresent()) {
            operatorMoves++;
        } else if (!p.replicas().contains(down)) {
            otherOffline += p.hasLeader() || p.pinned() ? 0 : 1;
        } else if (p.pinned()) {
            pinned++;
        } else if (p.hasLeader()) {
            replaceable++;
        } else {
            offline++;
        }
    }

    int inFlight() {
        return moving.size();
    }

    /** Returns whether the return of the node that is down would matter to any partition. */
    boolean dependsOnDownNode() {
        return replaceable + pinned + offline > 0
                || moving.stream()
                        .anyMatch(one -> one.partition().wantedReplicas().contains(down));
    }

    /** Returns the changes to healing's own reassignments: a new throttle, and a way out for those that wait for a dead node. */
    List<PartitionToMove> corrections(boolean isDead, long bytesPerSecond) {
        List<PartitionToMove> changes = new ArrayList<>();
        for (Moving one : moving) {
            PartitionImage p = one.partition();
            Move move = p.move().orElseThrow();
            List<Integer> to = isDead ? withoutDeadNode(p, move) : move.to();
            if (!to.equals(move.to()) || move.bytesPerSecond() != bytesPerSecond) {
                changes.add(new PartitionToMove(
                        one.topicId(), p.partition(), to, bytesPerSecond, MoveKind.HEALING, p.partitionEpoch()));
            }
        }
        return changes;
    }

    /** Returns the replicas with which a reassignment can end, or none to cancel it. */
    private List<Integer> withoutDeadNode(PartitionImage p, Move move) {
        if (move.added().contains(down)) {
            return List.of();
        }
        // P43: it may lack min ISR members without the dead node. A replica that was to leave then stays in its place.
        boolean isStuck = move.to().contains(down)
                && p.isr().containsAll(move.added())
                && !move.removed().isEmpty();
        return isStuck
                ? move.to().stream()
                        .map(node -> node == down ? move.removed().get(0) : node)
                        .toList()
                : move.to();
    }
}
