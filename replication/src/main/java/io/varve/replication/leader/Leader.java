// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.CoordinatorCheck;
import io.varve.replication.InvariantException;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.StartMoved;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.SequenceVerdict;
import io.varve.replication.producer.Transaction;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.Chunk;
import java.util.List;
import java.util.Objects;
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
    private final ProducerStates producers;
    private final Followers followers;
    private final Trims trims;
    private final IsrChanges inSync;
    private final InFlight uncommitted = new InFlight(); // whatever its acks
    private final PendingAppends unanswered;
    private ReplicaSettings settings;
    private long highWatermark;
    private boolean isolated;
    private boolean isOnlyReplica;
    private final AppendChecks checks;
    private @Nullable HeldAppends held; // Most partitions never see a transaction.
    // The coordinator's answer carries no time, so a held batch is appended at the time of the last event that did.
    private long latestNanos;
    private long latestMillis;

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
        this.settings = settings;
        this.highWatermark = highWatermark;
        this.producers = producers;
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
        this.isolated = parts.peers().links().isIsolated();
        this.checks = new AppendChecks(epoch, uncommitted);
        epoch.maxBatchBytes = settings.maxBatchBytes();
    }

    /** The topic's settings changed; durability and node never do. */
    public void configure(ReplicaSettings changed) {
        settings = changed;
        epoch.maxBatchBytes = changed.maxBatchBytes();
    }

    // ---- what the metadata says

    /** Of this epoch, and newer than what it said before (P3). */
    public void onMetadata(PartitionState now, NodeRegistry members, long nowNanos) {
        followers.membersChanged(members, nowNanos);
        isOnlyReplica = now.assignment().replicas().size() == 1;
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
        latestNanos = nowNanos;
        latestMillis = nowMillis;
        judge(append, null);
    }

    /** Takes the batches of one write of a coordinator, and stages all or none (T21). They have no sequences, and equal acks, epochs and deadlines. */
    public void appendAll(List<Append> appends, long nowNanos, long nowMillis) {
        AppendResult.Rejected refusal = refusal(appends.get(0), nowNanos);
        for (Append append : appends) {
            if (refusal != null) {
                append.reject(refusal);
            } else {
                assignAndStage(append, nowMillis);
            }
        }
    }

    /**
     * Takes a marker, to which backpressure does not apply (T13).
     *
     * @param decision the position of the coordinator's decision (T12), or null if an operator aborts an open transaction (T14)
     */
    public void appendMarker(Append append, @Nullable CoordinatorPosition decision, long nowNanos, long nowMillis) {
        AppendResult.Rejected refusal = checks.refusal(append, isolated, nowNanos);
        if (refusal != null) {
            append.reject(refusal);
            return;
        }
        TransactionMarker marker =
                Objects.requireNonNull(TransactionMarker.decode(append.chunk().nioBuffer(), 0));
        SequenceVerdict.Refused fenced = decision == null
                ? MarkerFences.notOpen(producers, marker)
                : MarkerFences.obsolete(producers, marker, decision);
        if (fenced != null) {
            append.reject(fenced.reason(), says(fenced.message()));
        } else {
            assignAndStage(append, nowMillis);
            held().markerAppended(marker.producerId(), decision);
        }
    }

    private AppendResult.@Nullable Rejected refusal(Append append, long nowNanos) {
        AppendResult.Rejected refusal = checks.refusal(append, isolated, nowNanos);
        return refusal != null ? refusal : checks.backpressure(append, settings);
    }

    /** Appends, holds or refuses a batch that has just arrived or was held until now; see {@link HeldAppends.Release}. */
    private AppendResult.@Nullable Rejected judge(Append append, @Nullable CoordinatorPosition admission) {
        AppendResult.Rejected refusal = refusal(append, latestNanos);
        if (refusal != null) {
            append.reject(refusal);
            return refusal;
        }
        Chunk chunk = append.chunk();
        SequenceVerdict verdict = AppendChecks.sequenceOf(append, producers);
        if (verdict instanceof SequenceVerdict.Duplicate duplicate) { // one that was taken before is not judged again
            acknowledgeAgain(append, duplicate);
        } else if (verdict instanceof SequenceVerdict.Forgotten forgotten) {
            chunk.release();
            append.completion()
                    .onResult(new AppendResult.Indeterminate(
                            RejectReason.DUPLICATE_SEQUENCE_NUMBER, says(forgotten.message())));
        } else if (admission == null && append.coordinatorCheck() != null && held().takeIfBehind(append)) { // T10
            return null;
        } else if (verdict instanceof SequenceVerdict.Refused refused) {
            CoordinatorCheck check = admission == null ? append.coordinatorCheck() : null;
            if (check != null && AppendChecks.mayBeFenced(chunk, refused, producers)) { // T10
                held().hold(append, check);
            } else {
                append.reject(refused.reason(), says(refused.message()));
            }
        } else {
            return appendNext(append, admission);
        }
        return null;
    }

    /** Takes a batch that is the next of its producer. */
    private AppendResult.@Nullable Rejected appendNext(Append append, @Nullable CoordinatorPosition admission) {
        Chunk chunk = append.chunk();
        long producerId = chunk.producerId();
        CoordinatorCheck check = append.coordinatorCheck();
        Transaction open = producerId < 0 ? null : producers.openTransaction(producerId);
        boolean continues = open != null && open.producerEpoch() == chunk.producerEpoch();
        AppendResult.Rejected refusal = checks.refusalOfNext(append, settings, producers, latestMillis);
        if (refusal == null && open != null && !chunk.isTransactional()) { // T4
            refusal = epoch.rejection(
                    RejectReason.INVALID_TXN_STATE,
                    "producer " + producerId + " has an open transaction from offset " + open.firstOffset()
                            + ", so its batches must be transactional");
        } else if (refusal == null
                && open != null
                && admission != null
                && !continues) { // The two would share an outcome (I31).
            refusal = epoch.rejection(
                    RejectReason.CONCURRENT_TRANSACTIONS,
                    "producer " + producerId + " still has an open transaction of epoch " + open.producerEpoch()
                            + " from offset " + open.firstOffset());
        }
        if (refusal != null) {
            append.reject(refusal);
        } else if (check != null && admission == null && !continues) { // T10
            held().hold(append, check);
        } else if (append.expectedEndOffset() != Append.ANY_OFFSET
                && append.expectedEndOffset() != log.stagedEndOffset()) { // T25
            checks.refuseConditional(append, unanswered, mayBeDeposed());
        } else {
            assignAndStage(append, latestMillis);
            Transaction opened = admission == null ? null : producers.openTransaction(producerId);
            if (opened != null && admission != null) {
                opened.admittedAt(admission); // T11
            }
        }
        return refusal;
    }

    private HeldAppends held() {
        if (held == null) {
            held = new HeldAppends(epoch, producers, this::judge);
        }
        return held;
    }

    private String says(String what) {
        return epoch.says(what);
    }

    private void assignAndStage(Append append, long nowMillis) {
        Chunk chunk = append.chunk();
        long baseOffset = log.stagedEndOffset();
        long appendTimeMillis = AppendResult.NO_TIME;
        if (settings.logAppendTime()) {
            appendTimeMillis = nowMillis;
            chunk.assignLogAppendTime(nowMillis);
        }
        chunk.assign(baseOffset, epoch.leaderEpoch);
        long endOffset = chunk.endOffset();
        long producerId = chunk.producerId();
        short producerEpoch = chunk.producerEpoch();
        int baseSequence = chunk.baseSequence();
        int recordCount = chunk.recordCount();
        int sizeBytes = chunk.sizeBytes();
        boolean isTransactional = chunk.isTransactional();
        // The log has failed, and logFailed() will report how far it was written and flushed.
        if (!(isTransactional ? stageTransactional(chunk, nowMillis) : log.stage(chunk))) {
            append.completion()
                    .onResult(new AppendResult.Rejected(
                            RejectReason.KAFKA_STORAGE_ERROR, says("the log does not accept appends")));
            return;
        }
        uncommitted.sent(endOffset, sizeBytes);
        if (!isTransactional) {
            producers.append(producerId, producerEpoch, baseSequence, recordCount, baseOffset, nowMillis);
        }
        unanswered
                .until(append.acks())
                .add(baseOffset, endOffset, appendTimeMillis, append.deadlineNanos(), append.completion());
    }

    /** Changes the producer state by the same code as a replay (I36), which reads the bytes that the log may already have released. */
    private boolean stageTransactional(Chunk chunk, long nowMillis) {
        chunk.retain();
        try {
            boolean staged = log.stage(chunk);
            if (staged) {
                producers.replay(chunk.nioBuffer(), 0, nowMillis);
            }
            return staged;
        } finally {
            chunk.release();
        }
    }

    /** P39: only once its original is committed in this epoch; until then it waits with it. */
    private void acknowledgeAgain(Append append, SequenceVerdict.Duplicate duplicate) {
        append.chunk().release();
        if (duplicate.endOffset() <= acks.highWatermark()) {
            append.completion()
                    .onResult(new AppendResult.Appended(
                            duplicate.baseOffset(), AppendResult.NO_TIME, log.logStartOffset()));
        } else {
            unanswered
                    .until(AckLevel.ALL)
                    .add(
                            duplicate.baseOffset(),
                            duplicate.endOffset(),
                            AppendResult.NO_TIME,
                            append.deadlineNanos(),
                            append.completion());
        }
    }

    // ---- the log, time, the end

    /** Returns the listener for a trim of this leader's log. {@code answer} hears of a success once every replica that may be elected has it (P45). */
    public StartMoved onceReplicated(StartMoved answer) {
        return trims.onceReplicated(answer);
    }

    /** The log got further; both ends are cumulative. */
    public void logProgressed(long writtenEndOffset, long flushedEndOffset) {
        if (writtenEndOffset > log.stagedEndOffset()) {
            throw new InvariantException(says("the log reports writes up to offset " + writtenEndOffset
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
            throw new InvariantException(says("the high watermark decreased from " + highWatermark + " to " + moved));
        }
        boolean hasMoved = moved > highWatermark;
        highWatermark = moved;
        long logStart = log.logStartOffset();
        if (logStart > highWatermark || highWatermark > log.stagedEndOffset()) { // I10
            throw new InvariantException(says("log start " + logStart + " <= high watermark " + highWatermark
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
        latestNanos = nowNanos;
        if (held != null) {
            held.expire(nowNanos);
        }
    }

    /** Called once after the events of a turn, a tick among them: sends what they gave reason to. */
    public void endOfTurn(long nowNanos) {
        trims.work(inSync.maximalIsr(), inSync.elr(), nowNanos);
        followers.work(nowNanos);
        inSync.work(nowNanos);
    }

    /** The controller was not heard for most of a session: appends with acks 0 and 1 are refused, those with acks=all need no lease. */
    public void isolated(boolean now) {
        if (now && !isolated) {
            unanswered.failUnreplicated(
                    RejectReason.NOT_LEADER_OR_FOLLOWER,
                    "this node has lost contact with the controller; the batch may or may not survive");
        }
        isolated = now;
    }

    /** Leads no longer, for good. What waits is INDETERMINATE. */
    public void stop(RejectReason reason, String detail) {
        if (held != null) {
            held.rejectAll(reason, detail);
        }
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
        return isolated && !isOnlyReplica;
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
                || (held != null && !held.isEmpty())
                || trims.isWaiting()
                || inSync.isPending()
                || followers.needTime(inSync.isr());
    }
}
