// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

import java.util.List;

/**
 * What the metadata says about a partition. *Immutable.*
 *
 * @param leader node id, 0 for none
 * @param leaderEpoch at least 1
 * @param partitionEpoch grows with every change of any field; an older one than a replica has seen is ignored (P3)
 * @param assignment who holds a replica
 * @param minIsr the effective {@code min.insync.replicas}, at least 1 (P25)
 * @param lastUncleanEpoch the leader epoch that began by an unclean election, 0 for never (P13)
 */
public record PartitionState(
        int leader,
        int leaderEpoch,
        int partitionEpoch,
        Assignment assignment,
        List<Integer> isr,
        List<Integer> elr,
        int minIsr,
        int lastUncleanEpoch) {
    /**
     * Who holds a replica. *Immutable.*
     *
     * @param replicas node ids, the preferred leader first
     * @param added those among them that a move adds (P43)
     * @param bytesPerSecond how fast these get what they lack, over all partitions that the leader leads; 0 for no limit
     * @param neededByMove those that a reassignment needs in the ISR, even if they are slow (P53)
     */
    public record Assignment(
            List<Integer> replicas, List<Integer> added, long bytesPerSecond, List<Integer> neededByMove) {
        public Assignment {
            replicas = List.copyOf(replicas);
            added = List.copyOf(added);
            neededByMove = List.copyOf(neededByMove);
        }

        public Assignment(List<Integer> replicas, List<Integer> added, long bytesPerSecond) {
            this(replicas, added, bytesPerSecond, added);
        }
    }

    public PartitionState {
        isr = List.copyOf(isr);
        elr = List.copyOf(elr);
        if (leaderEpoch < 1 || minIsr < 1) {
            throw new IllegalArgumentException(
                    "leader epoch " + leaderEpoch + " and minimum ISR " + minIsr + " must both be at least 1");
        }
        if (leader != 0 && !isr.contains(leader)) {
            throw new IllegalArgumentException("leader " + leader + " is not in the ISR " + isr + " (I14)");
        }
    }

    /** While nothing moves. */
    public PartitionState(
            int leader,
            int leaderEpoch,
            int partitionEpoch,
            List<Integer> replicas,
            List<Integer> isr,
            List<Integer> elr,
            int minIsr,
            int lastUncleanEpoch) {
        this(
                leader,
                leaderEpoch,
                partitionEpoch,
                new Assignment(replicas, List.of(), 0),
                isr,
                elr,
                minIsr,
                lastUncleanEpoch);
    }

    public List<Integer> replicas() {
        return assignment.replicas();
    }

    /** How a follower may get what it lacks. */
    public CatchUpPace pace(int node) {
        if (isr.contains(node)) {
            return CatchUpPace.IN_SYNC;
        }
        return assignment.added().contains(node)
                ? new CatchUpPace(CatchUpPace.Kind.ADDED, assignment.bytesPerSecond())
                : CatchUpPace.RETURNING;
    }
}
