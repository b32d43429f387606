// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

import io.varve.replication.WriteMode;
import java.util.List;

/**
 * A partition's entry in the metadata. <i>Immutable.</i>
 *
 * @param leader the leader's node id, or 0 if there is no leader
 * @param leaderEpoch at least 1
 * @param partitionEpoch increases with every change of any field; a replica ignores a state that is not newer than its own (P3)
 * @param assignment the nodes that have a replica
 * @param lastUncleanEpoch the latest leader epoch that began with an unclean election, or 0 (P13)
 */
public record PartitionState(
        int leader,
        int leaderEpoch,
        int partitionEpoch,
        Assignment assignment,
        List<Integer> isr,
        List<Integer> elr,
        WritePolicy policy,
        int lastUncleanEpoch) {
    /**
     * The conditions under which the leader accepts writes. <i>Immutable.</i>
     *
     * @param minIsr the effective {@code min.insync.replicas}, at least 1 (P25)
     */
    public record WritePolicy(int minIsr, WriteMode mode) {}

    /**
     * The nodes that have a replica. <i>Immutable.</i>
     *
     * @param replicas the node ids, with the preferred leader first
     * @param added the replicas that a reassignment adds (P43)
     * @param bytesPerSecond the throttle for added replicas, across all partitions of the leader's node; 0 for no limit
     * @param neededByMove the replicas that a reassignment needs in the ISR, even if they are slow (P53)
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
        if (leaderEpoch < 1 || policy.minIsr() < 1) {
            throw new IllegalArgumentException(
                    "leader epoch " + leaderEpoch + " and minimum ISR " + policy.minIsr() + " must both be at least 1");
        }
        if (leader != 0 && !isr.contains(leader)) {
            throw new IllegalArgumentException("leader " + leader + " is not in the ISR " + isr + " (I14)");
        }
    }

    /** Creates the state of a writable partition. */
    public PartitionState(
            int leader,
            int leaderEpoch,
            int partitionEpoch,
            Assignment assignment,
            List<Integer> isr,
            List<Integer> elr,
            int minIsr,
            int lastUncleanEpoch) {
        this(
                leader,
                leaderEpoch,
                partitionEpoch,
                assignment,
                isr,
                elr,
                new WritePolicy(minIsr, WriteMode.WRITABLE),
                lastUncleanEpoch);
    }

    /** Creates the state of a writable partition that is not being reassigned. */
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

    public PartitionState withMode(WriteMode mode) {
        return new PartitionState(
                leader,
                leaderEpoch,
                partitionEpoch,
                assignment,
                isr,
                elr,
                new WritePolicy(minIsr(), mode),
                lastUncleanEpoch);
    }

    public int minIsr() {
        return policy.minIsr();
    }

    public WriteMode mode() {
        return policy.mode();
    }

    public List<Integer> replicas() {
        return assignment.replicas();
    }

    /** Returns the priority and the rate limit with which the follower on this node catches up. */
    public CatchUpPace pace(int node) {
        if (isr.contains(node)) {
            return CatchUpPace.IN_SYNC;
        }
        return assignment.added().contains(node)
                ? new CatchUpPace(CatchUpPace.Kind.ADDED, assignment.bytesPerSecond())
                : CatchUpPace.RETURNING;
    }
}
