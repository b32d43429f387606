// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.MoveKind;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.PartitionResult;
import io.varve.metadata.image.CommandResult.Partitions;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Assignment;
import io.varve.metadata.image.PartitionImage.InSync;
import io.varve.metadata.image.PartitionImage.Leadership;
import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Reassignments of partitions (P43).
 *
 * <pre>
 * settled -> moving    the partition has the original and the target replicas; new ones catch up like any follower
 * moving  -> settled   all new replicas and enough target replicas are in the ISR: the others leave in the same entry
 * moving  -> settled   without new replicas, the controller must also report that a target replica has been scrubbed (H10)
 * moving  -> settled   cancelled: the new replicas leave
 * moving  -> moving    new target: the replicas that only the previous target added leave
 * </pre>
 *
 * <p>Removing a replica ends the leader epoch (P1). A replica is never removed if a committed record could be lost with it.
 */
final class MoveCommands {

    private MoveCommands() {}

    static CommandResult alter(Draft draft, AlterReassignments c) {
        var results = new ArrayList<PartitionResult>();
        var guard = new HealingGuard(draft.image());
        for (var one : c.partitions()) {
            var topic = draft.image().topic(one.topicId());
            var found = topic.flatMap(t -> t.partition(one.partition()));
            if (found.isEmpty()) {
                results.add(PartitionCommands.missing(draft, one.topicId(), one.partition()));
                continue;
            }
            var refusal = alter(draft, topic.get(), found.get(), one, guard);
            var now = draft.image().partition(one.topicId(), one.partition());
            results.add(new PartitionResult(one.topicId(), one.partition(), now, refusal));
        }
        return new Partitions(results);
    }

    /** Returns whether the command uses a kind of reassignment that needs {@link FeatureRange#HEALING}. */
    static boolean needsPins(AlterReassignments c) {
        return c.partitions().stream().anyMatch(one -> one.kind() != MoveKind.OPERATOR);
    }

    private static Optional<MetadataError> alter(
            Draft draft, TopicImage topic, PartitionImage p, PartitionToMove one, HealingGuard guard) {
        if (one.kind() == MoveKind.PIN || one.kind() == MoveKind.UNPIN) {
            setPin(draft, topic, p, one.kind() == MoveKind.PIN);
            return Optional.empty();
        }
        if (one.kind() == MoveKind.THROTTLE) {
            setThrottle(draft, topic, p, one.bytesPerSecond());
            return Optional.empty();
        }
        if (RepairWaits.reportsScrub(draft.image(), one)) {
            if (one.partitionEpoch() == p.partitionEpoch()) { // Otherwise the controller reports it again.
                completed(draft, topic, p).ifPresent(next -> emit(draft, topic.id(), next));
            }
            return Optional.empty();
        }
        var forbidden =
                one.kind() == MoveKind.HEALING ? guard.admit(p, one.partitionEpoch()) : Optional.<String>empty();
        if (forbidden.isPresent()) {
            return refuse(topic, p, ErrorReason.ERROR_REASON_POLICY_VIOLATION, forbidden.get());
        }
        // P59. A cancellation pins too, because healing would otherwise start the same reassignment again.
        boolean pinned =
                p.pinned() || (one.kind() == MoveKind.OPERATOR && draft.image().featureLevel() >= FeatureRange.HEALING);
        if (p.move().isEmpty() && p.replicas().equals(one.replicas())) {
            setPin(draft, topic, p, pinned); // Nothing moves, but the operator has chosen these replicas.
        }
        return one.replicas().isEmpty() ? cancel(draft, topic, p, pinned) : begin(draft, topic, p, one, pinned);
    }

    /** A reassignment in progress continues, and is the operator's from then on. */
    private static void setPin(Draft draft, TopicImage topic, PartitionImage p, boolean pinned) {
        if (p.pinned() != pinned) {
            var move = p.move().map(m -> new Move(m.from(), m.to(), m.bytesPerSecond()));
            var next = assignment(draft, p, p.replicas(), move).withPin(pinned);
            draft.emit(topic.id(), p.nextAssignment(next, p.inSync(), p.leadership(), p.minIsr()));
        }
    }

    private static void setThrottle(Draft draft, TopicImage topic, PartitionImage p, long bytesPerSecond) {
        if (p.move().isPresent()) {
            var move = p.move().map(m -> new Move(m.from(), m.to(), bytesPerSecond, m.automatic()));
            var next = assignment(draft, p, p.replicas(), move).withPin(p.pinned());
            draft.emit(topic.id(), p.nextAssignment(next, p.inSync(), p.leadership(), p.minIsr()));
        }
    }

    private static Optional<MetadataError> begin(
            Draft draft, TopicImage topic, PartitionImage p, PartitionToMove one, boolean pinned) {
        var problem = problem(draft, p, one.replicas());
        if (problem.isPresent()) {
            return refuse(topic, p, ErrorReason.ERROR_REASON_INVALID_REPLICA_ASSIGNMENT, problem.get());
        }
        var from = p.move().map(Move::from).orElse(p.replicas());
        var both = new LinkedHashSet<>(from);
        both.addAll(one.replicas());
        var move = new Move(from, one.replicas(), one.bytesPerSecond(), one.kind() == MoveKind.HEALING);
        var next = assignment(draft, p, List.copyOf(both), Optional.of(move)).withPin(pinned);
        var lost = lost(p, next, p.minIsr());
        if (lost.isPresent()) {
            return refuse(topic, p, ErrorReason.ERROR_REASON_INELIGIBLE_REPLICA, lost.get());
        }
        emit(draft, topic.id(), with(draft, p, next, p.minIsr()));
        return Optional.empty();
    }

    private static Optional<MetadataError> cancel(Draft draft, TopicImage topic, PartitionImage p, boolean pinned) {
        if (p.move().isEmpty()) {
            return refuse(
                    topic,
                    p,
                    ErrorReason.ERROR_REASON_NO_REASSIGNMENT_IN_PROGRESS,
                    "no reassignment is in progress; its replicas are " + p.replicas());
        }
        var next = assignment(draft, p, p.move().get().from(), Optional.empty()).withPin(pinned);
        var lost = lost(p, next, p.minIsr());
        if (lost.isPresent()) {
            return refuse(topic, p, ErrorReason.ERROR_REASON_INELIGIBLE_REPLICA, lost.get());
        }
        emit(draft, topic.id(), with(draft, p, next, p.minIsr()));
        return Optional.empty();
    }

    /** Emits the partition, and clears the damage of removed replicas, because a node that is added again gets a new replica (P34, P43). */
    private static void emit(Draft draft, UUID topicId, PartitionImage next) {
        var id = new ReplicaId(topicId, next.partition());
        var before =
                draft.image().topics().find(id).map(PartitionImage::replicas).orElse(List.of());
        draft.emit(topicId, next);
        for (int node : before) {
            if (!next.replicas().contains(node)) {
                draft.image()
                        .broker(node)
                        .filter(b -> b.isDamaged(id))
                        .ifPresent(b -> draft.emit(new BrokerRecord(b.withoutDamage(List.of(id)))));
            }
        }
    }

    private static Optional<String> problem(Draft draft, PartitionImage p, List<Integer> wanted) {
        if (new HashSet<>(wanted).size() != wanted.size()) {
            return Optional.of("the replica list " + wanted + " contains a node twice");
        }
        for (int node : wanted) {
            if (draft.image().broker(node).isEmpty()) {
                return Optional.of("node " + node + " is not registered");
            }
        }
        return p.move().isEmpty() && wanted.equals(p.replicas())
                ? Optional.of("its replicas are already " + wanted)
                : Optional.empty();
    }

    /** Completes, in the same entry, the reassignments that any command has made ready to complete. */
    static void settle(Draft draft) {
        int changes = draft.records().size();
        for (int i = 0; i < changes; i++) {
            if (draft.records().get(i) instanceof PartitionRecord changed
                    && changed.partition().move().isPresent()) {
                int number = changed.partition().partition();
                draft.image()
                        .topic(changed.topicId())
                        .ifPresent(topic -> topic.partition(number)
                                .filter(now -> !RepairWaits.needsScrub(draft.image(), now))
                                .flatMap(now -> completed(draft, topic, now))
                                .ifPresent(next -> emit(draft, topic.id(), next)));
            }
        }
    }

    /** Returns the partition with its target replicas, or empty if the reassignment cannot complete yet. */
    private static Optional<PartitionImage> completed(Draft draft, TopicImage topic, PartitionImage p) {
        if (p.move().isEmpty()) {
            return Optional.empty();
        }
        var move = p.move().get();
        for (int node : move.to()) {
            if (!move.from().contains(node) && !p.isr().contains(node)) {
                return Optional.empty();
            }
        }
        int minIsr = Optional.ofNullable(topic.configs().get(TopicConfigCatalog.MIN_INSYNC_REPLICAS))
                .map(Integer::parseInt)
                .orElseGet(() -> TopicConfigCatalog.defaultMinIsr(move.to().size()));
        var next = assignment(draft, p, move.to(), Optional.empty());
        return among(p.isr(), move.to()).size() < Math.min(minIsr, move.to().size())
                ? Optional.empty()
                : Optional.of(with(draft, p, next, minIsr));
    }

    /** Returns a problem if too few of the replicas in this assignment are known to have every committed record. */
    private static Optional<String> lost(PartitionImage p, Assignment next, int minIsr) {
        var staying = next.replicas();
        int enough = fewest(next, minIsr);
        boolean isUnknown =
                p.isr().isEmpty() && p.elr().isEmpty(); // An unclean election then needs the last known ELR (P31).
        if (among(p.isr(), staying).size() >= enough
                || (staying.containsAll(p.isr())
                        && staying.containsAll(p.elr())
                        && (!isUnknown || staying.containsAll(p.lastKnownElr()))
                        && enough == p.effectiveMinIsr())) {
            return Optional.empty();
        }
        return Optional.of("of the remaining nodes " + staying + ", only " + among(p.isr(), staying)
                + " are in sync, but " + enough + " are needed; the ISR is " + p.isr());
    }

    private static int fewest(Assignment a, int minIsr) {
        int replicas = a.move()
                .map(m -> Math.min(m.from().size(), m.to().size()))
                .orElse(a.replicas().size());
        return Math.min(minIsr, replicas);
    }

    private static PartitionImage with(Draft draft, PartitionImage p, Assignment next, int minIsr) {
        var staying = next.replicas();
        var isr = among(staying, p.isr());
        var inSync = isr.size() >= fewest(next, minIsr)
                ? new InSync(isr, List.of(), List.of())
                : new InSync(isr, among(staying, p.elr()), among(staying, p.lastKnownElr()));
        boolean someLeave = !staying.containsAll(p.replicas());
        var leadership = !someLeave
                ? p.leadership()
                : new Leadership(
                        staying.contains(p.leader()) ? p.leader() : PartitionImage.NO_LEADER, p.leaderEpoch() + 1);
        if (p.isHealing() && p.leadership().chosen() && staying.contains(p.leader())) { // P59
            leadership = new Leadership(p.leader(), leadership.leaderEpoch(), true);
        }
        var settled = p.nextAssignment(next, inSync, leadership, minIsr);
        if (settled.hasLeader() || !someLeave) {
            return settled;
        }
        // The leader epoch was already raised, so an election in the same entry does not raise it again.
        var leader = IsrTransitions.candidate(settled, draft.image()::isEligible);
        return leader.isEmpty() || !isr.contains(leader.getAsInt())
                ? settled
                : p.nextAssignment(next, inSync, new Leadership(leader.getAsInt(), p.leaderEpoch() + 1), minIsr);
    }

    private static Assignment assignment(Draft draft, PartitionImage p, List<Integer> replicas, Optional<Move> move) {
        var directories = new ArrayList<UUID>();
        for (int node : replicas) {
            int at = p.replicas().indexOf(node);
            directories.add(
                    at >= 0
                            ? p.assignment().directories().get(at)
                            : draft.image()
                                    .broker(node)
                                    .orElseThrow()
                                    .identity()
                                    .directoryId());
        }
        return new Assignment(replicas, directories, move, p.pinned());
    }

    private static List<Integer> among(List<Integer> order, List<Integer> nodes) {
        return order.stream().filter(nodes::contains).toList();
    }

    private static Optional<MetadataError> refuse(
            TopicImage topic, PartitionImage p, ErrorReason reason, String message) {
        return Optional.of(
                MetadataError.of(reason, "partition " + topic.name() + "-" + p.partition() + ": " + message));
    }
}
