// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.storage.Durability;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The replicas, the ISR and the leader of one partition. <i>Immutable.</i>
 *
 * <p>Invariants (I14), checked whenever a command changes one: {@code isr ∩ elr = ∅}, {@code isr ∪ elr ⊆ replicas}, {@code leader ∈ isr} unless there
 * is none, {@code |isr| ≥ min ⇒ elr = ∅}, no fenced node in {@code isr}.
 *
 * @param partitionEpoch increases with every change of this partition
 * @param minIsr the configured value, from which {@link #effectiveMinIsr} is derived
 * @param lastUncleanEpoch the leader epoch of the last unclean election, or 0 if there was none
 */
public record PartitionImage(
        int partition,
        Assignment assignment,
        InSync inSync,
        Leadership leadership,
        int partitionEpoch,
        int minIsr,
        Durability durability,
        int lastUncleanEpoch) {

    /** The leader id of a partition that has no leader. */
    public static final int NO_LEADER = 0;

    /**
     * @param replicas node ids, the preferred leader first
     * @param directories for each replica the directory that holds it
     * @param move the reassignment in progress, during which {@code replicas} has both the original and the target replicas (P43)
     * @param pinned whether an operator placed the replicas, so that healing leaves them alone (P59)
     */
    public record Assignment(List<Integer> replicas, List<UUID> directories, Optional<Move> move, boolean pinned) {
        public Assignment {
            replicas = List.copyOf(replicas);
            directories = List.copyOf(directories);
        }

        public Assignment(List<Integer> replicas, List<UUID> directories) {
            this(replicas, directories, Optional.empty(), false);
        }

        public Assignment(List<Integer> replicas, List<UUID> directories, Optional<Move> move) {
            this(replicas, directories, move, false);
        }

        public Assignment withPin(boolean next) {
            return new Assignment(replicas, directories, move, next);
        }
    }

    /**
     * @param from the original replicas
     * @param to the target replicas, the preferred leader first
     * @param bytesPerSecond the throttle, which all of a leader's reassigned partitions share; 0 for no limit
     * @param automatic whether healing started it
     */
    public record Move(List<Integer> from, List<Integer> to, long bytesPerSecond, boolean automatic) {
        public Move {
            from = List.copyOf(from);
            to = List.copyOf(to);
        }

        /** Creates an operator's reassignment. */
        public Move(List<Integer> from, List<Integer> to, long bytesPerSecond) {
            this(from, to, bytesPerSecond, false);
        }

        /** Returns the nodes that the reassignment adds, in the order of the target replicas. */
        public List<Integer> added() {
            return to.stream().filter(node -> !from.contains(node)).toList();
        }

        /** Returns the nodes that the reassignment removes when it completes. */
        public List<Integer> removed() {
            return from.stream().filter(node -> !to.contains(node)).toList();
        }
    }

    /**
     * @param isr the in-sync replicas, in replica order
     * @param elr the eligible leader replicas, which have every committed record although they left the ISR
     * @param lastKnownElr the replicas that were the last to have every committed record, but may have lost some
     */
    public record InSync(List<Integer> isr, List<Integer> elr, List<Integer> lastKnownElr) {
        public InSync {
            isr = List.copyOf(isr);
            elr = List.copyOf(elr);
            lastKnownElr = List.copyOf(lastKnownElr);
        }
    }

    /**
     * @param leader node id, or {@link #NO_LEADER}
     * @param leaderEpoch at least 1; grows with every election and every loss of a leader
     * @param chosen whether an operator chose this leader, so that leadership does not return to the preferred replica automatically
     */
    public record Leadership(int leader, int leaderEpoch, boolean chosen) {
        public Leadership(int leader, int leaderEpoch) {
            this(leader, leaderEpoch, false);
        }
    }

    public List<Integer> replicas() {
        return assignment.replicas();
    }

    /** Returns the target replicas of the reassignment in progress, or else the current replicas. */
    public List<Integer> wantedReplicas() {
        return assignment.move().map(Move::to).orElse(assignment.replicas());
    }

    public Optional<Move> move() {
        return assignment.move();
    }

    public boolean pinned() {
        return assignment.pinned();
    }

    /** Returns whether a reassignment that healing started is in progress. */
    public boolean isHealing() {
        return move().filter(Move::automatic).isPresent();
    }

    /**
     * Returns the replicas that a reassignment needs in the ISR: those that it adds. If it has not ended although they have all joined, it lacks
     * min ISR members, and also needs those that it keeps (P43).
     */
    public List<Integer> neededByMove() {
        return move().map(move -> isr().containsAll(move.added()) ? move.to() : move.added())
                .orElse(List.of());
    }

    public List<Integer> isr() {
        return inSync.isr();
    }

    public List<Integer> elr() {
        return inSync.elr();
    }

    public List<Integer> lastKnownElr() {
        return inSync.lastKnownElr();
    }

    /** Returns the replicas that are not in the ISR, except those that a reassignment is still adding. */
    public List<Integer> outOfSync() {
        return assignment.move().map(Move::from).orElse(replicas()).stream()
                .filter(node -> !isr().contains(node))
                .toList();
    }

    /** Returns the leader's node id, or {@link #NO_LEADER}. */
    public int leader() {
        return leadership.leader();
    }

    public boolean hasLeader() {
        return leader() != NO_LEADER;
    }

    public int leaderEpoch() {
        return leadership.leaderEpoch();
    }

    /**
     * Returns the ISR size that acks=all and the high watermark need: {@code min(minIsr, |replicas|)} (P25). During a reassignment, the smaller of
     * the original and the target replica counts applies, so writes never wait for new replicas.
     */
    public int effectiveMinIsr() {
        int replicas = assignment
                .move()
                .map(m -> Math.min(m.from().size(), m.to().size()))
                .orElse(replicas().size());
        return Math.min(minIsr, replicas);
    }

    /** Returns this partition with the given state, in the next partition epoch, which every change needs (P1). */
    public PartitionImage next(InSync nextInSync, Leadership nextLeadership) {
        return nextAssignment(assignment, nextInSync, nextLeadership, minIsr);
    }

    public PartitionImage nextUnclean(InSync nextInSync, Leadership nextLeadership) {
        return new PartitionImage(
                partition,
                assignment,
                nextInSync,
                nextLeadership,
                partitionEpoch + 1,
                minIsr,
                durability,
                nextLeadership.leaderEpoch());
    }

    public PartitionImage nextMinIsr(int nextMinIsr, InSync nextInSync) {
        return nextAssignment(assignment, nextInSync, leadership, nextMinIsr);
    }

    /** Returns this partition with another assignment, in the next partition epoch. */
    public PartitionImage nextAssignment(
            Assignment next, InSync nextInSync, Leadership nextLeadership, int nextMinIsr) {
        return new PartitionImage(
                partition,
                next,
                nextInSync,
                nextLeadership,
                partitionEpoch + 1,
                nextMinIsr,
                durability,
                lastUncleanEpoch);
    }

    /** Returns the same state in the next partition epoch, which invalidates all ISR proposals based on this one (P21). */
    public PartitionImage nextEpoch() {
        return next(inSync, leadership);
    }
}
