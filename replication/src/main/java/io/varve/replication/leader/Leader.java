// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.record.CoordinatorPosition;
import io.varve.replication.Append;
import io.varve.replication.InvariantException;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.StartMoved;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.ReplicaMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Leads one partition for one leader epoch: gives every append its place, has it copied, and answers it once it is as safe as its acks ask for. Its methods are
 * its events; what it has to send it sends in {@link #endOfTurn}, which follows the events of a turn. It ends with {@link #stop}, and another epoch has another
 * leader: within one the log is never shortened, and an (epoch, offset) never re-used.
 *
 * <p>Invariants: logStartOffset ≤ highWatermark ≤ stagedEndOffset (I10); the high watermark never falls. *Confined to the partition loop.*
 */
public final class Leader {
    private final LedEpoch epoch;
    private final ReplicaLog log;
    private final AckTracker acks;
    private final Followers followers;
    private final Trims trims;
    private final IsrChanges inSync;
    private final InFlight uncommitted = new InFlight(); // whatever its acks
    private final PendingAppends unanswered;
    private final Appender appender;
    private long highWatermark;

    /**
     * Begins an epoch; {@link #onMetadata} with the same follows.
     *
     * @param highWatermark as the replica knows it; the true one may be higher (P17)
     * @param producers as the log has them now (P41); borrowed, as appends change it
     */
    public Leader(
            LeaderParts parts,
            ReplicaSettings settings,
            long highWatermark,
            ProducerStates producers,
            PartitionState now,
            NodeRegistry members,
            long nowNanos) {
        this.log = parts.log();
        this.highWatermark = highWatermark;
        this.unanswered = new PendingAppends(parts.partition());
        long start = log.stagedEndOffset(); // P4
        log.assignEpoch(now.leaderEpoch(), start);
        this.acks = new AckTracker(settings.nodeId(), settings.durability(), highWatermark);
        acks.begin(now.isr(), now.minIsr(), log.writtenEndOffset(), log.flushedEndOffset());
        this.epoch = new LedEpoch(parts, settings.nodeId(), now.leaderEpoch(), start, acks, members);
        this.followers = new Followers(epoch, parts.peers().links());
        followers.assign(now, nowNanos);
        this.trims = new Trims(epoch, followers);
        this.inSync = new IsrChanges(epoch, followers, trims, settings.durability(), now, nowNanos);
        epoch.isolated = parts.peers().links().isIsolated();
        this.appender = new Appender(epoch, settings, producers, uncommitted, unanswered);
        epoch.maxBatchBytes = settings.maxBatchBytes();
    }

    /** The topic's settings changed; durability and node never do. */
    public void configure(ReplicaSettings changed) {
        appender.configure(changed);
        epoch.maxBatchBytes = changed.maxBatchBytes();
    }

    // ---- what the metadata says

    /** Of this epoch, and newer than what it said before (P3). */
    public void onMetadata(PartitionState now, NodeRegistry members, long nowNanos) {
        followers.membersChanged(members, nowNanos);
        epoch.isOnlyReplica = now.assignment().replicas().size() == 1;
        followers.assign(now, nowNanos);
        inSync.committed(now, nowNanos);
        inSync.membersChanged();
        progressed();
        if (!acks.hasEnoughReplicas()) { // P26
            unanswered.failUncommitted(
                    RejectReason.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
                    "the ISR shrank to " + acks.isrSize() + ", but min.insync.replicas requires " + acks.minIsr()
                            + "; the batch is appended but not committed");
        }
    }

    /** Nodes were registered, fenced or unfenced (P19, P20). */
    public void membersChanged(NodeRegistry members, long nowNanos) {
        followers.membersChanged(members, nowNanos);
        inSync.membersChanged();
    }

    /** The controller answered a proposal. */
    public void onProposalAnswered(InSyncAnswer answer, long nowNanos) {
        inSync.onAnswer(answer, nowNanos);
        progressed();
    }

    // ---- followers

    /** The link to a node is up; sessions over an earlier one are void. */
    public void linkUp(int node, long nowNanos) {
        FollowerSession follower = followers.find(node);
        if (follower != null) {
            follower.linkUp(nowNanos);
        }
    }

    /** The link to a node is down, and every session on it void. */
    public void linkDown(int node, long nowNanos) {
        FollowerSession follower = followers.find(node);
        if (follower != null) {
            follower.linkDown(nowNanos);
        }
    }

    /** A sign of life from a node: whoever is caught up stays so, though there is nothing to send (P23). */
    public void linkHeard(int node, long nowNanos) {
        FollowerSession follower = followers.find(node);
        if (follower != null) {
            follower.pace.heard(nowNanos);
        }
    }

    /** A follower answered, and knows no higher epoch. */
    public void onAnswer(int node, ReplicaMessage.ToLeader answer, long nowNanos) {
        followers.onAnswer(node, answer, nowNanos);
        progressed();
    }

    // ---- appends

    /** Takes an append, and with it the append's reference of its chunk. */
    public void append(Append append, long nowNanos, long nowMillis) {
        appender.append(append, nowNanos, nowMillis);
    }

    /** Takes the batches of one write of a coordinator, and stages all or none (T21). They have no sequences, and equal acks, epochs and deadlines. */
    public void appendAll(List<Append> appends, long nowNanos, long nowMillis) {
        appender.appendAll(appends, nowNanos, nowMillis);
    }

    /**
     * Takes a marker, to which backpressure does not apply (T13).
     *
     * @param decision the position of the coordinator's decision (T12), or null if an operator aborts an open transaction (T14)
     */
    public void appendMarker(Append append, @Nullable CoordinatorPosition decision, long nowNanos, long nowMillis) {
        appender.appendMarker(append, decision, nowNanos, nowMillis);
    }

    // ---- the log, time, the end

    /** Returns the listener for a trim of this leader's log. {@code answer} hears of a success once every replica that may be elected has it (P45). */
    public StartMoved onceReplicated(StartMoved answer) {
        return trims.onceReplicated(answer);
    }

    /** The log got further; both ends are cumulative. */
    public void logProgressed(long writtenEndOffset, long flushedEndOffset) {
        if (writtenEndOffset > log.stagedEndOffset()) {
            throw new InvariantException(epoch.says("the log reports writes up to offset " + writtenEndOffset
                    + ", but only offsets up to " + log.stagedEndOffset() + " are staged"));
        }
        acks.progress(epoch.selfId, writtenEndOffset, flushedEndOffset);
        progressed();
    }

    /** A write or flush failed after offsets were assigned, which ends the epoch (P36). Both ends are certain and still count. */
    public void logFailed(RejectReason reason, String detail, long writtenEndOffset, long flushedEndOffset) {
        acks.progress(epoch.selfId, writtenEndOffset, flushedEndOffset);
        progressed();
        stop(reason, detail);
    }

    /** What has become safe is answered. */
    private void progressed() {
        long moved = acks.highWatermark();
        if (moved < highWatermark) {
            throw new InvariantException(epoch.says("the high watermark decreased from " + highWatermark + " to " + moved));
        }
        boolean hasMoved = moved > highWatermark;
        highWatermark = moved;
        long logStart = log.logStartOffset();
        if (logStart > highWatermark || highWatermark > log.stagedEndOffset()) { // I10
            throw new InvariantException(epoch.says("log start " + logStart + " <= high watermark " + highWatermark
                    + " <= log end " + log.stagedEndOffset() + " does not hold"));
        }
        uncommitted.acknowledged(highWatermark);
        unanswered.progressed(acks, highWatermark, logStart);
        if (hasMoved) {
            epoch.port.highWatermarkMoved(highWatermark);
        }
    }

    /** Time passed: appends whose deadline has come are answered INDETERMINATE. What else is due, {@link #endOfTurn} does. */
    public void tick(long nowNanos) {
        if (inSync.isPending()) {
            inSync.tick(nowNanos);
            progressed();
        }
        unanswered.expire(nowNanos);
        appender.tick(nowNanos);
    }

    /** Called once after the events of a turn, a tick among them: sends what they gave reason to. */
    public void endOfTurn(long nowNanos) {
        trims.work(inSync.maximalIsr(), inSync.elr(), nowNanos);
        followers.work(nowNanos);
        inSync.work(nowNanos);
    }

    /** The controller was not heard for most of a session: appends with acks 0 and 1 are refused, those with acks=all need no lease. */
    public void isolated(boolean now) {
        if (now && !epoch.isolated) {
            unanswered.failUnreplicated(
                    RejectReason.NOT_LEADER_OR_FOLLOWER,
                    "this node has lost contact with the controller; the batch may or may not survive");
        }
        epoch.isolated = now;
    }

    /** Leads no longer, for good. What waits is INDETERMINATE. */
    public void stop(RejectReason reason, String detail) {
        appender.rejectHeld(reason, detail);
        followers.stop();
        trims.failAll(reason, detail);
        unanswered.failAll(reason, detail + "; the batch may or may not survive"); // P5
    }

    // ---- what it knows

    /**
     * Whether another replica may have been elected without this one's knowledge: its lease has ended, and a candidate exists. An operator
     * can elect any replica (P31).
     */
    public boolean mayBeDeposed() {
        return epoch.mayBeDeposed();
    }

    public int leaderEpoch() {
        return epoch.leaderEpoch;
    }

    /** Where this epoch's records begin. */
    public long epochStartOffset() {
        return epoch.startOffset;
    }

    public long highWatermark() {
        return highWatermark;
    }

    /** Up to where readers may read (P18). */
    public long visibleEndOffset() {
        return highWatermark;
    }

    /** Whether the high watermark is the true one (P17): until then "the latest offset" has no answer. */
    public boolean knowsLatestOffset() {
        return highWatermark >= epoch.startOffset;
    }

    /** The in-sync set as the metadata has it. */
    public List<Integer> isr() {
        return inSync.isr();
    }

    /** Who counts: the in-sync set, and who would be in it if the proposal that is under way were accepted (P22). */
    public List<Integer> maximalIsr() {
        return inSync.maximalIsr();
    }

    public List<FollowerView> followers() {
        return followers.views();
    }

    /** Whether time matters to it: something waits for an answer, or a follower is not where it should be. */
    public boolean isWaiting() {
        return !unanswered.isEmpty()
                || appender.hasHeld()
                || trims.isWaiting()
                || inSync.isPending()
                || followers.needTime(inSync.isr());
    }
}
