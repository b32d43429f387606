// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.record.CoordinatorPosition;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.CopyAppend;
import io.varve.replication.InvariantException;
import io.varve.replication.LeaderState;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.StartMoved;
import io.varve.replication.TierSettings;
import io.varve.replication.WriteMode;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.ReplicaMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Leads one partition for one leader epoch. It assigns offsets to appends, replicates them, and completes each one when its acks level is
 * reached. Its methods are its events, and it sends its messages in {@link #endOfTurn}, after the events of a turn. It ends with
 * {@link #stop}, and each epoch has a new instance. Within an epoch, the log is never truncated and no offset is reused.
 *
 * <p>Invariants: logStartOffset ≤ highWatermark ≤ stagedEndOffset (I10); the high watermark never decreases.
 * <i>Confined to the partition loop.</i>
 */
public final class Leader {
    private final LedEpoch epoch;
    private final ReplicaLog log;
    private final AckTracker acks;
    private final Followers followers;
    private final Trims trims;
    private final IsrChanges isrChanges;
    private final InFlight uncommitted = new InFlight(); // the appends of all acks levels
    private final PendingAppends pendingAppends;
    private final LeaderAppends appender;
    private final ProducerStates producers;
    private long highWatermark;

    /**
     * Starts an epoch. The caller must then call {@link #onMetadata} with the same state.
     *
     * @param highWatermark the replica's own high watermark, which may be stale (P17)
     * @param producers the producer state as of the log end offset (P41); it is borrowed, and appends change it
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
        this.pendingAppends = new PendingAppends(parts.partition());
        // The epoch begins at the end of the log, and knows nothing of its followers yet (P4).
        long start = log.stagedEndOffset();
        TierSettings tiering = settings.tiering();
        boolean isReloading = now.mode() == WriteMode.MIRROR && tiering != null && tiering.isRestoring();
        if (!isReloading) { // O29: its batches have earlier epochs, and it appends none of its own.
            log.assignEpoch(now.leaderEpoch(), start);
        }
        this.acks = new AckTracker(settings.nodeId(), settings.durability(), highWatermark);
        acks.begin(now.isr(), now.minIsr(), log.writtenEndOffset(), log.flushedEndOffset());
        this.epoch = new LedEpoch(parts, settings.nodeId(), now.leaderEpoch(), start, acks, members);
        this.followers = new Followers(epoch, parts.peers().links());
        followers.assign(now, nowNanos);
        this.trims = new Trims(epoch, followers);
        this.isrChanges = new IsrChanges(epoch, followers, trims, settings.durability(), now, nowNanos);
        epoch.isolated = parts.peers().links().isIsolated();
        this.appender = new LeaderAppends(epoch, settings, producers, uncommitted, pendingAppends);
        epoch.maxBatchBytes = settings.maxBatchBytes();
        epoch.isCompacted = settings.compacted();
        epoch.mode = now.mode();
        epoch.isReloading = isReloading;
        this.producers = producers;
        if (now.mode() != WriteMode.MIRROR) { // X22: before any other append of this epoch
            copies().abortOpenTransactions();
        }
    }

    /** Applies changed topic settings. The durability and the node id never change. */
    public void configure(ReplicaSettings changed) {
        appender.configure(changed);
        epoch.maxBatchBytes = changed.maxBatchBytes();
        epoch.isCompacted = changed.compacted();
    }

    /** Sets why the disk is too full for appends, or null if it has room (H14). */
    public void diskFull(@Nullable String why) {
        epoch.diskFull = why;
    }

    // ---- metadata

    /** Applies a partition state that has this leader epoch and is newer than the previous one (P3). */
    public void onMetadata(PartitionState now, NodeRegistry members, long nowNanos) {
        // A change of mode begins a new epoch, so that no append of the old mode is still pending (X4).
        if (now.mode() != epoch.mode) {
            throw new InvariantException(epoch.withPartition("the mode changed from " + epoch.mode + " to " + now.mode()
                    + " within leader epoch " + epoch.leaderEpoch));
        }
        followers.membersChanged(members, nowNanos);
        epoch.isOnlyReplica = now.assignment().replicas().size() == 1;
        epoch.elr = now.elr();
        followers.assign(now, nowNanos);
        isrChanges.committed(now, nowNanos);
        isrChanges.membersChanged();
        advanceHighWatermark();
        // These batches cannot commit until the ISR has grown, so their producers need not wait (P26).
        if (!acks.hasEnoughReplicas()) {
            pendingAppends.failUncommitted(
                    RejectReason.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
                    "the ISR shrank to " + acks.isrSize() + ", but min.insync.replicas requires " + acks.minIsr()
                            + "; the batch is appended but not committed");
        }
    }

    /** Called when nodes were registered, fenced or unfenced (P19, P20). */
    public void membersChanged(NodeRegistry members, long nowNanos) {
        followers.membersChanged(members, nowNanos);
        isrChanges.membersChanged();
    }

    /** Handles the controller's response to an ISR proposal. */
    public void onProposalAnswered(InSyncAnswer answer, long nowNanos) {
        isrChanges.onAnswer(answer, nowNanos);
        advanceHighWatermark();
    }

    // ---- followers

    /** Called when the link to a node is up. The sessions of an earlier link are invalid. */
    public void linkUp(int node, long nowNanos) {
        FollowerSession follower = followers.find(node);
        if (follower != null) {
            follower.linkUp(nowNanos);
        }
    }

    /** Called when the link to a node is down, which ends all sessions on it. */
    public void linkDown(int node, long nowNanos) {
        FollowerSession follower = followers.find(node);
        if (follower != null) {
            follower.linkDown(nowNanos);
        }
    }

    /** Notes a heartbeat from a node. A follower that is caught up stays so while there is nothing to send (P23). */
    public void linkHeard(int node, long nowNanos) {
        FollowerSession follower = followers.find(node);
        if (follower != null) {
            follower.pace.markAlive(nowNanos);
        }
    }

    /** Handles a follower's response. The caller has checked that it reports no higher epoch. */
    public void onAnswer(int node, ReplicaMessage.ToLeader answer, long nowNanos) {
        followers.onAnswer(node, answer, nowNanos);
        advanceHighWatermark();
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
        appender.appendMarker(append, decision, this::areLocalRecordsCommitted, nowNanos, nowMillis);
    }

    /** Takes the batches that a link has copied, and with them their references (X5). */
    public void appendCopy(CopyAppend copy, long nowNanos, long nowMillis) {
        copies().append(copy, nowNanos, nowMillis);
    }

    /** It is not kept, because most of a node's thousands of partitions are no mirrors. */
    private CopyAppends copies() {
        return new CopyAppends(epoch, producers, uncommitted, pendingAppends);
    }

    /**
     * Returns whether a trim may begin, and otherwise tells {@code answer} why not.
     *
     * @param linkEpoch the leader epoch for which a link trims, or {@link Append#ANY_EPOCH} for a client
     */
    public boolean mayTrim(long offset, int linkEpoch, StartMoved answer) {
        // A client cannot trim a mirror (X4), whose start follows that of its source (X12).
        AppendResult.Rejected refusal = linkEpoch == Append.ANY_EPOCH
                ? ModeChecks.ofOperator(epoch, "delete the records")
                : ModeChecks.ofLink(epoch, linkEpoch);
        // A stale high watermark would delete less than the client has seen committed, and report success (P17).
        if (refusal == null && !knowsLatestOffset() && (offset < 0 || offset > highWatermark)) {
            refusal = epoch.rejection(
                    RejectReason.LEADER_NOT_AVAILABLE, "the new leader has not established its high watermark yet");
        }
        if (refusal != null) {
            answer.refused(refusal.reason(), refusal.message());
        }
        return refusal == null;
    }

    // ---- log events, timeouts and shutdown

    /**
     * Returns the listener for a trim of this leader's log. It reports success to {@code answer} when every electable replica has the trim
     * (P45).
     */
    public StartMoved onceReplicated(StartMoved answer) {
        return trims.onceReplicated(answer);
    }

    /** Called when the log has written or flushed more records. Both offsets are cumulative. */
    public void logProgressed(long writtenEndOffset, long flushedEndOffset) {
        if (writtenEndOffset > log.stagedEndOffset()) {
            throw new InvariantException(epoch.withPartition("the log reports writes up to offset " + writtenEndOffset
                    + ", but only offsets up to " + log.stagedEndOffset() + " are staged"));
        }
        acks.progress(epoch.selfId, writtenEndOffset, flushedEndOffset);
        advanceHighWatermark();
    }

    /** Ends the epoch after a failed write or flush (P36). The records below both offsets were written or flushed, and still count. */
    public void logFailed(RejectReason reason, String detail, long writtenEndOffset, long flushedEndOffset) {
        acks.progress(epoch.selfId, writtenEndOffset, flushedEndOffset);
        advanceHighWatermark();
        stop(reason, detail);
    }

    /** Takes over the new high watermark, and completes the appends that have reached their acks level. */
    private void advanceHighWatermark() {
        long moved = acks.highWatermark();
        if (moved < highWatermark) {
            throw new InvariantException(
                    epoch.withPartition("the high watermark decreased from " + highWatermark + " to " + moved));
        }
        boolean hasMoved = moved > highWatermark;
        highWatermark = moved;
        long logStart = log.logStartOffset();
        // Otherwise readers would be offered records that are deleted, or not yet in the log (I10).
        if (logStart > highWatermark || highWatermark > log.stagedEndOffset()) {
            throw new InvariantException(epoch.withPartition("log start " + logStart + " <= high watermark "
                    + highWatermark + " <= log end " + log.stagedEndOffset() + " does not hold"));
        }
        uncommitted.acknowledged(highWatermark);
        pendingAppends.progressed(acks, highWatermark, logStart);
        if (hasMoved) {
            epoch.port.highWatermarkMoved(highWatermark);
        }
    }

    /** Completes the appends whose deadline has passed as indeterminate. {@link #endOfTurn} handles the timeouts of the sessions. */
    public void tick(long nowNanos) {
        if (isrChanges.isPending()) {
            isrChanges.tick(nowNanos);
            advanceHighWatermark();
        }
        pendingAppends.expire(nowNanos);
        appender.tick(nowNanos);
    }

    /** Sends the messages and the proposal that are due. It is called once after the events of a turn, including a tick. */
    public void endOfTurn(long nowNanos) {
        trims.work(isrChanges.maximalIsr(), epoch.elr, nowNanos);
        followers.work(nowNanos);
        isrChanges.work(nowNanos);
    }

    /** Ends the appends that would otherwise wait for their timeouts (P69). The leadership continues, and so do reads. */
    public void failAppendsIfCutOff() {
        if (epoch.isCutOff()) {
            appender.rejectHeld(RejectReason.NOT_LEADER_OR_FOLLOWER, LedEpoch.CUT_OFF);
            pendingAppends.failAll(
                    RejectReason.NOT_LEADER_OR_FOLLOWER, LedEpoch.CUT_OFF + "; the batch may or may not survive");
        }
    }

    /** Sets whether the node has lost contact with the controller. Appends with acks 0 and 1 then fail; acks=all needs no lease. */
    public void isolated(boolean now) {
        if (now && !epoch.isolated) {
            pendingAppends.failUnreplicated(
                    RejectReason.NOT_LEADER_OR_FOLLOWER,
                    "this node has lost contact with the controller; the batch may or may not survive");
        }
        epoch.isolated = now;
    }

    /** Ends the leadership permanently. Pending appends are completed as indeterminate. */
    public void stop(RejectReason reason, String detail) {
        appender.rejectHeld(reason, detail);
        appender.stop();
        followers.stop();
        trims.failAll(reason, detail);
        // The next leader may keep these batches, or give their offsets to others (P5).
        pendingAppends.failAll(reason, detail + "; the batch may or may not survive");
    }

    // ---- state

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

    public WriteMode mode() {
        return epoch.mode;
    }

    /** See {@link LeaderState#isCommitted}. A follower drops the further records of earlier epochs in its handshake (P9). */
    boolean isCommitted() {
        return isCommittedTo(log.stagedEndOffset());
    }

    /** A mirror's own epoch has only copied batches, of which some are always uncommitted under load. */
    private boolean areLocalRecordsCommitted() {
        return epoch.mode == WriteMode.MIRROR ? isCommittedTo(epoch.startOffset) : isCommitted();
    }

    private boolean isCommittedTo(long offset) {
        List<Integer> members = isrChanges.maximalIsr();
        return highWatermark >= offset
                && acks.hasEnoughReplicas()
                && !epoch.mayBeDeposed()
                && followers.all().stream().allMatch(one -> one.isStreaming() || !members.contains(one.node));
    }

    /** @param logStartOffset the first offset that can be read from either tier */
    public LeaderState state(long logStartOffset, long lastStableOffset) {
        return new LeaderState(
                epoch.leaderEpoch,
                epoch.mode,
                logStartOffset,
                log.stagedEndOffset(),
                highWatermark,
                lastStableOffset,
                producers.openTransactions(),
                isCommitted());
    }

    /** Returns the first offset of this epoch. */
    public long epochStartOffset() {
        return epoch.startOffset;
    }

    public long highWatermark() {
        return highWatermark;
    }

    /** Returns the offset below which readers may read (P18). */
    public long visibleEndOffset() {
        return highWatermark;
    }

    /** Returns whether the high watermark has reached this epoch. Until then, the leader must not report the latest offset (P17). */
    public boolean knowsLatestOffset() {
        return highWatermark >= epoch.startOffset;
    }

    /** Returns the ISR according to the metadata. */
    public List<Integer> isr() {
        return isrChanges.isr();
    }

    /** Returns the union of the ISR and the members of the pending proposal (P22). */
    public List<Integer> maximalIsr() {
        return isrChanges.maximalIsr();
    }

    public List<FollowerView> followers() {
        return followers.views();
    }

    /** H12: returns the lowest end offset among the followers that are making progress, or {@link Long#MAX_VALUE}. */
    public long slowestCopyEndOffset(long nowNanos) {
        return followers.all().stream()
                .filter(FollowerSession::isStreaming)
                .mapToLong(follower -> follower.pace.progressingEndOffset(nowNanos))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    public List<RejoinWait> rejoinWaits(long nowNanos) {
        return isrChanges.rejoinWaits(nowNanos);
    }

    /** Returns whether the leader needs ticks, because a request or a proposal is pending or a follower is not in a settled state. */
    public boolean isWaiting() {
        return !pendingAppends.isEmpty()
                || appender.hasHeld()
                || trims.isWaiting()
                || isrChanges.isPending()
                || followers.needTicks(isrChanges.isr());
    }
}
