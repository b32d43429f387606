// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.replication.DamageException;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.Hole;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides what damage means for a running replica. It stays in service while its node repairs the holes (H6), and a replay or a truncation
 * waits for that (H8).
 * <i>Confined to the partition loop.</i>
 */
final class FoundDamage {
    private static final long RETRY_MIN_NANOS = 100_000_000L;
    private static final long RETRY_MAX_NANOS = 1_000_000_000L;

    /** A repair from a reachable donor takes much less, so a leader that is blocked this long hands over. */
    private static final long RESIGN_NANOS = 3_000_000_000L;

    private final String partition;
    private final int self;
    private final ReplicaLog log;
    private @Nullable PartitionState state;
    private @Nullable NodeRegistry members;
    private @Nullable List<Hole> blockedBy; // the known holes when a replay or a truncation last failed
    private long blockedNanos;
    private int stuckEpoch; // the leader epoch that has been unable to continue since stuckNanos, or 0
    private long stuckNanos;

    FoundDamage(String partition, int self, ReplicaLog log) {
        this.partition = partition;
        this.self = self;
        this.log = log;
    }

    void onMetadata(PartitionState next) {
        state = next;
    }

    void onMembers(NodeRegistry registry) {
        members = registry;
    }

    /** Throws the exception that stops the replica, if it is damaged, cannot wait for a patch, and another complete copy is available. */
    void stopIfReplaceable() {
        List<Hole> holes = isBeingAdded() ? log.holes() : List.of();
        if (!holes.isEmpty() && hasOtherCopy()) {
            throw new DamageException("partition " + partition + ": this replica is damaged: "
                    + holes.getFirst().detail());
        }
    }

    /** H10: when such a replica joins the ISR, its reassignment may remove the last copy of what its holes lack. */
    private boolean isBeingAdded() {
        return state != null
                && state.assignment().added().contains(self)
                && !state.isr().contains(self)
                && !state.elr().contains(self);
    }

    /** Returns whether another member of the ISR or the ELR is on an eligible node. */
    boolean hasOtherCopy() {
        return state != null && (hasOther(state.isr()) || hasOther(state.elr()));
    }

    private boolean hasOther(List<Integer> nodes) {
        NodeRegistry registry = members;
        return registry != null && nodes.stream().anyMatch(node -> node != self && registry.isEligible(node));
    }

    /** Returns whether a wrong checksum must fail a replay. Without any source of a repair, a doubtful state is more useful than none. */
    boolean checksProducers() {
        return state != null && state.replicas().size() > 1;
    }

    /** Notes that damage has failed a replay or a truncation. */
    void blocked(long nowNanos) {
        blockedBy = log.holes();
        blockedNanos = nowNanos;
    }

    void unblocked() {
        blockedBy = null;
    }

    boolean isBlocked() {
        return blockedBy != null;
    }

    /** Returns whether a truncation may start. It must not wait for a repair, because it may remove a hole that no donor has any more. */
    boolean hasPaused(long nowNanos) {
        return blockedBy == null || nowNanos - blockedNanos >= RETRY_MIN_NANOS;
    }

    /** Returns whether a replay may start. After a failure, it waits for the holes to change. */
    boolean mayRetry(long nowNanos) {
        if (blockedBy == null) {
            return true;
        }
        long waited = nowNanos - blockedNanos;
        return hasPaused(nowNanos)
                && (!log.holes().equals(blockedBy) || (blockedBy.isEmpty() && waited >= RETRY_MAX_NANOS));
    }

    boolean hasHoleAbove(long offset) {
        List<Hole> holes = log.holes();
        return !holes.isEmpty() && holes.getLast().endOffset() > offset;
    }

    /** Returns whether this leader has been stuck for too long, and another replica can lead (H7, H8). */
    boolean mustResign(boolean isStuck, long nowNanos) {
        if (!isStuck || state == null) {
            stuckEpoch = 0;
            return false;
        }
        if (stuckEpoch != state.leaderEpoch()) {
            stuckEpoch = state.leaderEpoch();
            stuckNanos = nowNanos;
        }
        return nowNanos - stuckNanos >= RESIGN_NANOS && hasOtherCopy();
    }

    /** Returns whether a resignation must also leave the ELR, from which this replica would be elected again for its longer log (H9). */
    boolean isAloneInIsr() {
        return state != null && !hasOther(state.isr());
    }

    /** Returns the description of the damage, or the given text if there is none. */
    String orElse(String otherProblem) {
        List<Hole> holes = log.holes();
        return holes.isEmpty()
                ? otherProblem
                : "this replica is damaged, and waits for a repair: "
                        + holes.getFirst().detail();
    }
}
