// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.port.ReplicationCounters.Removal;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.InSyncProposal;
import io.varve.replication.protocol.InSyncProposal.Member;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which ISR changes the leader proposes, one at a time (P19-P23, P53). The ISR changes only through metadata with a higher partition epoch.
 * A response neither commits nor withdraws a proposal, because the leader cannot know whether it was applied. <i>Confined to the partition loop.</i>
 */
final class IsrChanges {
    private static final long REJECTION_PAUSE_NANOS = 100_000_000L;
    private static final long LATE_ACK_NANOS = 25_000_000L;

    private final LedEpoch epoch;
    private final Followers followers;
    private final Trims trims;
    private final JoinRefusals refusals = new JoinRefusals();
    private final Durability durability;
    private final JoinAssist assist;
    private SlowFollowers slow = SlowFollowers.NONE;
    private PartitionState state;
    private List<Integer> counted;
    private @Nullable InSyncProposal pending;
    private List<Integer> proposed = List.of(); // the members of the pending proposal, or of the last one
    private int proposedAt = -1; // the partition epoch of that proposal
    private int firstProposedAt = -1; // that of the first in the latest series of proposals with these members
    private boolean resend; // No response has confirmed that the proposal arrived.
    private boolean ineligible;
    private long dueNanos; // when to send it again
    private long pausedUntilNanos;

    IsrChanges(
            LedEpoch epoch,
            Followers followers,
            Trims trims,
            Durability durability,
            PartitionState state,
            long nowNanos) {
        this.epoch = epoch;
        this.followers = followers;
        this.trims = trims;
        this.durability = durability;
        this.assist = new JoinAssist(epoch.acks, epoch.bounds.lagNanosMax(), nowNanos);
        this.state = state;
        this.counted = state.isr();
        this.pausedUntilNanos = nowNanos;
    }

    /** Applies metadata with a higher partition epoch, which settles any pending proposal (P22). */
    void committed(PartitionState now, long nowNanos) {
        List<Integer> before = state.isr();
        state = now;
        if (pending != null && ineligible) {
            backOff(nowNanos);
        }
        pending = null;
        for (int node : now.isr()) {
            FollowerSession follower = followers.find(node);
            if (follower != null && !before.contains(node)) {
                follower.pace.joined(nowNanos);
                refusals.forget(node);
            }
        }
        updateMaximalIsr();
        assist.end();
    }

    /** Ends the wait for a joining follower if it is overdue, which may advance the high watermark. */
    void tick(long nowNanos) {
        assist.expire(nowNanos);
    }

    /** Called after the nodes or the partition have changed. */
    void membersChanged() {
        slow = SlowFollowers.of(state, epoch.members());
        refusals.membersChanged(epoch.members());
    }

    void onAnswer(InSyncAnswer answer, long nowNanos) {
        int at = answer.partitionEpoch();
        if (answer.leaderEpoch() != epoch.leaderEpoch || at < firstProposedAt || at > proposedAt) {
            return;
        }
        if (pending == null || at < proposedAt) { // The metadata arrived before the response.
            if (answer.verdict() == InSyncAnswer.Verdict.INELIGIBLE && at < state.partitionEpoch()) {
                backOff(nowNanos);
            }
            return;
        }
        switch (answer.verdict()) {
            case ACCEPTED, OUTDATED, INVALID -> resend = false; // Newer metadata will follow.
            case INELIGIBLE -> {
                resend = false;
                ineligible = true;
            }
            case UNKNOWN -> {} // P22: it may have been applied nevertheless.
        }
    }

    /** P20: starts a backoff for each follower that the proposal would have added, and briefly pauses all proposals. */
    private void backOff(long nowNanos) {
        ineligible = false;
        pausedUntilNanos = nowNanos + REJECTION_PAUSE_NANOS;
        for (int node : proposed) {
            FollowerSession follower = followers.find(node);
            if (follower != null && !state.isr().contains(node)) {
                refusals.add(follower, epoch.members(), nowNanos);
            }
        }
    }

    /** Repeats a proposal that has no response, or proposes a change that the followers' state requires. */
    void work(long nowNanos) {
        if (pending != null && resend && nowNanos - dueNanos >= 0) {
            send(pending, nowNanos);
        }
        if (pending != null || nowNanos - pausedUntilNanos < 0 || isSettled()) {
            return;
        }
        List<Integer> desiredIsr = desiredIsr(nowNanos);
        if (!desiredIsr.equals(state.isr())) {
            propose(desiredIsr, nowNanos);
        } else {
            assistJoin(nowNanos);
        }
    }

    /** Under load, a close follower may never reach the moving high watermark, which therefore waits for it (P19). */
    private void assistJoin(long nowNanos) {
        for (FollowerSession follower : followers.all()) {
            if (!state.isr().contains(follower.node)
                    // Early in an epoch, keepsUp is true even for a follower that is far behind.
                    && epoch.acks.countedEndOffset(follower.node) >= epoch.startOffset
                    && assist.keepsUp(follower, slow.isNeededInIsr(follower.node), nowNanos)
                    && isAdmissible(follower, nowNanos)) {
                assist.offer(follower.node, slow.isNeededInIsr(follower.node), nowNanos);
                return;
            }
        }
        assist.withdraw();
    }

    /** The fast path for the common case, because the ISR is checked after every turn. */
    private boolean isSettled() {
        for (FollowerSession follower : followers.all()) {
            if (!follower.pace.isCaughtUpAndFlushed()
                    || follower.cannotFollow()
                    || slow.excludes(follower.node)
                    || !state.isr().contains(follower.node)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the ISR that the leader wants. Removals come first: followers are added only if none has to leave. */
    private List<Integer> desiredIsr(long nowNanos) {
        List<Integer> nextIsr = new ArrayList<>(state.isr());
        for (FollowerSession follower : followers.all()) {
            if (nextIsr.contains(follower.node) && (follower.pace.isLagging(nowNanos) || follower.cannotFollow())) {
                remove(nextIsr, follower, follower.cannotFollow() ? Removal.REPLICA_UNAVAILABLE : Removal.LAGGING);
            }
        }
        for (FollowerSession follower : followers.all()) {
            boolean stalls = durability == Durability.FLUSHED
                    && follower.pace.isStalled(nowNanos)
                    && !slow.isNeededInIsr(follower.node);
            if (stalls && nextIsr.contains(follower.node) && nextIsr.size() - 1 >= state.minIsr()) {
                remove(nextIsr, follower, Removal.FLUSH_STALLED);
                follower.pace.removedForFlushStall();
            }
        }
        if (nextIsr.size() == state.isr().size()) {
            removeSlow(nextIsr);
        }
        if (nextIsr.size() < state.isr().size()) {
            return nextIsr;
        }
        for (FollowerSession follower : followers.all()) {
            if (!nextIsr.contains(follower.node) && mayJoin(follower, nowNanos)) {
                nextIsr.add(follower.node);
            }
        }
        return nextIsr;
    }

    /** P53. A slow disk need not delay a {@code written} partition, so there the follower stays until it does. */
    private void removeSlow(List<Integer> isr) {
        for (FollowerSession follower : followers.all()) {
            boolean delaysCommits = durability == Durability.FLUSHED
                    || follower.pace.ackDelayNanos() >= LATE_ACK_NANOS
                    || epoch.members().isStalled(follower.node);
            if (delaysCommits && slow.excludes(follower.node)) {
                remove(isr, follower, Removal.SLOW_NODE);
            }
        }
    }

    private void remove(List<Integer> isr, FollowerSession follower, Removal reason) {
        if (isr.remove((Integer) follower.node)) {
            epoch.port.push().counters().removed(epoch.name, follower.node, reason);
        }
    }

    /** A new leader's high watermark may be stale, so a follower must also have reached the start of the epoch (P19). */
    private boolean mayJoin(FollowerSession follower, long nowNanos) {
        long match = epoch.acks.countedEndOffset(follower.node);
        return match >= epoch.acks.highWatermark() && match >= epoch.startOffset && isAdmissible(follower, nowNanos);
    }

    private boolean isAdmissible(FollowerSession follower, long nowNanos) {
        return follower.isStreaming()
                && !follower.cannotFollow() // H14: a frozen high watermark would otherwise admit a full follower
                && follower.isBoundTo(brokerEpoch(follower.node))
                && epoch.members().isEligible(follower.node)
                // A slow follower stays out (P53) until the ISR needs it, and then skips the stable period (P54).
                && !slow.excludes(follower.node)
                && (slow.isNeededInIsr(follower.node) || !needsStablePeriod(follower, nowNanos))
                && !refusals.blocks(follower, nowNanos)
                // A follower that lacks a trim would serve the deleted records if it were elected (P45).
                && trims.areStoredBy(follower);
    }

    /**
     * P23: a follower must first be stable for some time, but only while the ISR has min ISR members without it. Repeated departures do not
     * delay it if the leader is the only member.
     */
    private boolean needsStablePeriod(FollowerSession follower, long nowNanos) {
        int inSync = workingMembers();
        long stablePeriodNanos =
                inSync > 1 ? epoch.flaps.stablePeriodNanos(follower.node, brokerEpoch(follower.node)) : 0;
        return inSync >= state.minIsr() && follower.pace.needsStablePeriod(stablePeriodNanos, nowNanos);
    }

    /** P66: a stalled member does not count. As the leader, it may have removed a healthy follower, which must now replace it. */
    private int workingMembers() {
        int working = 0;
        for (int node : state.isr()) {
            working += epoch.members().isStalled(node) ? 0 : 1;
        }
        return working;
    }

    List<RejoinWait> rejoinWaits(long nowNanos) {
        List<RejoinWait> waits = new ArrayList<>();
        for (FollowerSession follower : followers.all()) {
            int node = follower.node;
            if (!counted.contains(node) && !slow.isNeededInIsr(node) && needsStablePeriod(follower, nowNanos)) {
                long periodNanos = workingMembers() > 1 ? epoch.flaps.stablePeriodNanos(node, brokerEpoch(node)) : 0;
                waits.add(new RejoinWait(node, periodNanos > 0, follower.pace.stableLeftNanos(periodNanos, nowNanos)));
            }
        }
        return waits;
    }

    private long brokerEpoch(int node) {
        return epoch.members().brokerEpoch(node).orElse(-1);
    }

    private void propose(List<Integer> newIsr, long nowNanos) {
        List<Member> members =
                newIsr.stream().map(node -> new Member(node, brokerEpoch(node))).toList();
        pending = new InSyncProposal(
                epoch.partition, brokerEpoch(epoch.selfId), epoch.leaderEpoch, state.partitionEpoch(), members);
        firstProposedAt = newIsr.equals(proposed) ? firstProposedAt : state.partitionEpoch();
        proposed = List.copyOf(newIsr);
        proposedAt = state.partitionEpoch();
        ineligible = false;
        updateMaximalIsr(); // The new members must count before the controller can apply the proposal.
        send(pending, nowNanos);
    }

    private void send(InSyncProposal proposal, long nowNanos) {
        resend = true;
        dueNanos = nowNanos + epoch.bounds.proposalTimeoutNanos();
        epoch.port.propose(proposal);
    }

    /** P22: while a change is pending, the members of both the old and the new ISR count. */
    private void updateMaximalIsr() {
        List<Integer> all = new ArrayList<>(state.isr());
        if (pending != null) {
            proposed.stream().filter(node -> !all.contains(node)).forEach(all::add);
        }
        counted = List.copyOf(all);
        epoch.acks.configure(state.isr(), counted, state.minIsr());
    }

    boolean isPending() {
        return pending != null || assist.isWaiting();
    }

    List<Integer> isr() {
        return state.isr();
    }

    List<Integer> maximalIsr() {
        return counted;
    }
}
