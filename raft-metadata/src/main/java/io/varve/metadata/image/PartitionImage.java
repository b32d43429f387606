// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.storage.Durability;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * One partition: who holds it, who is in sync, who leads. *Immutable.*
 *
 * <p>Invariants (I14), checked whenever a command changes one: {@code isr ∩ elr = ∅}, {@code isr ∪ elr ⊆ replicas},
 * {@code leader ∈ isr} unless there is none, {@code |isr| ≥ min ⇒ elr = ∅}, no fenced node in {@code isr}.
 *
 * @param partitionEpoch grows with every change of anything here
 * @param minIsr as configured; {@link #effectiveMinIsr} is what counts
 * @param lastUncleanEpoch the leader epoch that began by an unclean election, 0 for never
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

    /** In place of a node id: nobody leads. */
    public static final int NO_LEADER = 0;

    /**
     * @param replicas node ids, the preferred leader first
     * @param directories for each replica the directory that holds it
     * @param move where they are on their way to; meanwhile {@code replicas} has those of both sides (P43)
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
     * @param from the replicas as they were
     * @param to the replicas as they will be, the preferred leader first
     * @param bytesPerSecond how fast a leader sends what its moving partitions lack, over all of them; 0 for no limit
     * @param automatic whether healing started it
     */
    public record Move(List<Integer> from, List<Integer> to, long bytesPerSecond, boolean automatic) {
        public Move {
            from = List.copyOf(from);
            to = List.copyOf(to);
        }

        /** An operator's reassignment. */
        public Move(List<Integer> from, List<Integer> to, long bytesPerSecond) {
            this(from, to, bytesPerSecond, false);
        }

        /** Node ids that it brings, in the order of its goal. */
        public List<Integer> added() {
            return to.stream().filter(node -> !from.contains(node)).toList();
        }

        /** Node ids that leave when it is over. */
        public List<Integer> removed() {
            return from.stream().filter(node -> !to.contains(node)).toList();
        }
    }

    /**
     * @param isr node ids in sync, in the order of the replicas
     * @param elr node ids that hold every committed record although they left the isr
     * @param lastKnownElr node ids that were the last to hold everything, but may have lost some of it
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
     * @param chosen whether somebody wanted this leader, which then does not change for the sake of the preferred one
     */
    public record Leadership(int leader, int leaderEpoch, boolean chosen) {
        public Leadership(int leader, int leaderEpoch) {
            this(leader, leaderEpoch, false);
        }
    }

    public List<Integer> replicas() {
        return assignment.replicas();
    }

    /** Node ids as they will be when no move is under way any more. */
    public List<Integer> wantedReplicas() {
        return assignment.move().map(Move::to).orElse(assignment.replicas());
    }

    public Optional<Move> move() {
        return assignment.move();
    }

    public boolean pinned() {
        return assignment.pinned();
    }

    /** Whether a reassignment that healing started is in progress. */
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

    /** Replicas that should be in sync and are not. What a move adds should only when it is over. */
    public List<Integer> outOfSync() {
        return assignment.move().map(Move::from).orElse(replicas()).stream()
                .filter(node -> !isr().contains(node))
                .toList();
    }

    /** Node id, or {@link #NO_LEADER}. */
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
     * Members that acks=all and the high watermark need: {@code min(minIsr, |replicas|)} (P25). What a move adds does not
     * count before it is over: nobody in sync has to wait for it.
     */
    public int effectiveMinIsr() {
        int replicas = assignment
                .move()
                .map(m -> Math.min(m.from().size(), m.to().size()))
                .orElse(replicas().size());
        return Math.min(minIsr, replicas);
    }

    /** This partition in its next partition epoch (P1: any change bumps it). */
    public PartitionImage next(InSync nextInSync, Leadership nextLeadership) {
        return new PartitionImage(
                partition,
                assignment,
                nextInSync,
                nextLeadership,
                partitionEpoch + 1,
                minIsr,
                durability,
                lastUncleanEpoch);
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
        return new PartitionImage(
                partition,
                assignment,
                nextInSync,
                leadership,
                partitionEpoch + 1,
                nextMinIsr,
                durability,
                lastUncleanEpoch);
    }

    /** With other replicas, in the next partition epoch. */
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

    /** The same state in the next partition epoch: voids every proposal made against this one (P21). */
    public PartitionImage nextEpoch() {
        return next(inSync, leadership);
    }
}
