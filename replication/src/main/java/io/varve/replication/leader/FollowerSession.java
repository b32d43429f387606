// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.port.NodePush;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ProducerParts;
import io.varve.replication.protocol.ReplicaMessage.Ack;
import io.varve.replication.protocol.ReplicaMessage.Nack;
import io.varve.replication.protocol.ReplicaMessage.Open;
import io.varve.replication.protocol.ReplicaMessage.Producers;
import io.varve.replication.protocol.ReplicaMessage.State;
import io.varve.replication.protocol.ReplicaMessage.ToLeader;
import io.varve.replication.protocol.ReplicaMessage.Truncate;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The leader's state for one follower in one leader epoch. It opens sessions (P7), tells the follower where to truncate (P8), counts
 * acknowledgements, and opens a new session after a failure.
 *
 * <pre>
 * WAITING -Open-> OPENING -State-> TRUNCATION_DUE -Truncate-> TRUNCATING -Ack-> STREAM
 *    ^               |                                            |               |
 *    +---------------+------- link down, Nack, or timeout --------+---------------+
 * </pre>
 *
 * <p>If the follower's log will be empty, PREPARING follows OPENING. In that stage, the leader reads the follower's starting offset and
 * producer state from disk (P41).
 *
 * <p>Invariant: only what a follower has acknowledged in its current session, after its truncation, counts for it.
 * <i>Confined to the partition loop.</i>
 */
final class FollowerSession {
    /** The stages of the handshake. */
    enum Stage {
        WAITING,
        OPENING,
        PREPARING,
        TRUNCATION_DUE,
        TRUNCATING,
        STREAM
    }

    private static final long MIN_BACKOFF_NANOS = 20_000_000L;
    private static final long MAX_BACKOFF_NANOS = 1_000_000_000L;
    /** A follower can learn before its leader that the topic was deleted or reassigned. The leader waits this long for that metadata. */
    private static final long REMOVAL_GRACE_NANOS = 1_000_000_000L;

    private static final int MAX_TIMEOUT_DOUBLINGS = 3;
    private static final long NO_HORIZON = -1;

    final int node;
    final FollowerPace pace;
    final Pusher pusher;
    private final LedEpoch epoch;
    private final NodePush.Progress progress;
    private Stage stage = Stage.WAITING;
    private boolean linkUp;
    private boolean eligible;
    private long session;
    private long targetBrokerEpoch = -1;
    private PeerStream stream = PeerStream.DATA;
    private int epochsBelow = Integer.MAX_VALUE;
    private Divergence.Point truncation = new Divergence.Point(0, false, 0);
    private List<ByteBuffer> producers = List.of(); // the producer state that is sent with the truncation
    private int prevEpochAtTruncation;
    private long horizonAtTruncation;
    private long firstOffset; // the offset at which this session began to stream
    private long dueNanos; // when to open a session, or when the pending step of the handshake times out
    private long backoffNanos;
    private int timeouts;
    private long durableStartOffset; // as acknowledged in this session (P45)
    /**
     * The leader's tombstone horizon when the follower's log was last empty or reset, or negative if it never was. The follower has no
     * record that a tombstone below this offset deleted.
     */
    private long horizonAtStart = NO_HORIZON;

    private boolean cannotFollow;
    private OptionalLong removedNanos = OptionalLong.empty(); // when a streaming follower said that it has no replica
    private @Nullable FullFollower full; // while the follower reports a full disk in this session
    private boolean isRebuildDue; // The next handshake resets the follower's log, if it begins at once (H16).

    FollowerSession(int node, LedEpoch epoch, boolean linkUp, long nowNanos) {
        this.node = node;
        this.epoch = epoch;
        this.linkUp = linkUp;
        this.eligible = epoch.members().isEligible(node);
        this.dueNanos = nowNanos;
        this.pace = new FollowerPace(epoch.bounds, nowNanos);
        this.pusher = new Pusher(this, epoch);
        this.progress = epoch.port.push().progress(node, nowNanos);
    }

    // ---- events

    void linkUp(long nowNanos) {
        linkUp = true;
        restart(nowNanos, 0);
        pace.markUnstable(nowNanos);
    }

    void linkDown(long nowNanos) {
        linkUp = false;
        restart(nowNanos, 0);
        pace.markUnstable(nowNanos);
    }

    /** Restarts the session if the follower has a new incarnation, for which earlier acknowledgements do not count (P7). */
    void membersChanged(long nowNanos) {
        OptionalLong registered = epoch.members().brokerEpoch(node);
        if (targetBrokerEpoch >= 0 && (registered.isEmpty() || !isBoundTo(registered.getAsLong()))) {
            targetBrokerEpoch = -1;
            restart(nowNanos, 0);
        }
        boolean was = eligible;
        eligible = epoch.members().isEligible(node);
        if (!was || !eligible) {
            pace.markUnstable(nowNanos);
        }
    }

    /** Moves the follower to another stream. The new session there invalidates the current one. */
    void move(PeerStream to, long nowNanos) {
        stream = to;
        restart(nowNanos, 0);
    }

    /** Ends the session. A new one is opened after {@code delayNanos}, if the link is up. */
    void restart(long nowNanos, long delayNanos) {
        stage = Stage.WAITING;
        dueNanos = nowNanos + delayNanos;
        epochsBelow = Integer.MAX_VALUE;
        producers = List.of();
        isRebuildDue = false;
        release();
        pace.sessionEnded(nowNanos);
        epoch.acks.forget(node);
        durableStartOffset = 0;
    }

    /** Releases the buffers and the credit of the session. */
    void release() {
        pusher.reset();
        forgetFullDisk();
    }

    private void forgetFullDisk() {
        if (full != null) {
            full.end();
            full = null;
        }
    }

    /** Restarts the session after a failed read. The new handshake detects whether retention has deleted the records. */
    void readFailed(long requestedNanos) {
        restartWithBackoff(requestedNanos, false);
    }

    private void restartWithBackoff(long nowNanos, boolean skipFirstBackoff) {
        restart(nowNanos, skipFirstBackoff && backoffNanos == 0 ? 0 : Math.max(backoffNanos, MIN_BACKOFF_NANOS));
        backoffNanos = Math.min(MAX_BACKOFF_NANOS, Math.max(MIN_BACKOFF_NANOS, backoffNanos * 2));
    }

    // ---- messages to the follower

    /** Handles the handshake's timeout, and sends the messages that are due. */
    void work(long nowNanos) {
        boolean waits = stage == Stage.OPENING || stage == Stage.PREPARING || stage == Stage.TRUNCATING;
        if (waits && nowNanos - dueNanos >= 0) {
            timeouts = Math.min(timeouts + 1, MAX_TIMEOUT_DOUBLINGS);
            restart(nowNanos, 0);
        }
        if (full != null) {
            workWhileFull(full, nowNanos);
        } else if (stage == Stage.STREAM) {
            pusher.push(nowNanos);
        }
        if (stage == Stage.WAITING && linkUp && nowNanos - dueNanos >= 0) {
            open(nowNanos);
        } else if (stage == Stage.TRUNCATION_DUE) {
            stage = Stage.TRUNCATING;
            dueNanos = timeoutAt(nowNanos);
            sendTruncate();
        }
        if (!pace.isCaughtUpAndFlushed()) {
            // P23: neither a busy disk nor a pause of all disks is a stall of this follower.
            long latestNanos = pusher.waitsForOthers() ? progress.writeNanos : progress.flushNanos;
            pace.notStalledUntil(epoch.acks.couldCommitWithout(node) ? latestNanos : nowNanos);
        }
        pace.update(isAtLogEnd(), nowNanos);
    }

    /** A full follower gets no batches, only what frees its space: offsets (H14), or a reset of its log (H16). */
    private void workWhileFull(FullFollower follower, long nowNanos) {
        pusher.pushOffsets(nowNanos);
        if (follower.hasOnlyDeletedRecords(pusher.nextOffset())) {
            restart(nowNanos, 0); // The new session resets the follower's log (P8).
        } else if (follower.verifyForRebuild(nowNanos)) {
            restart(nowNanos, 0);
            isRebuildDue = true;
        }
    }

    private void sendTruncate() {
        List<ByteBuffer> parts = producers;
        producers = List.of();
        for (int i = 0; i < parts.size(); i++) {
            epoch.port.send(node, stream, new Producers(epoch.partition, epoch.leaderEpoch, session, i, parts.get(i)));
        }
        epoch.port.send(
                node,
                stream,
                new Truncate(
                        epoch.partition,
                        epoch.leaderEpoch,
                        session,
                        truncation.toOffset(),
                        truncation.reset(),
                        parts.size()));
    }

    private void open(long nowNanos) {
        OptionalLong target = epoch.members().brokerEpoch(node);
        OptionalLong self = epoch.members().brokerEpoch(epoch.selfId);
        if (target.isEmpty() || self.isEmpty()) {
            return; // The session is opened once both nodes are registered.
        }
        session = epoch.port.nextSession();
        if (targetBrokerEpoch != target.getAsLong()) {
            horizonAtStart = NO_HORIZON;
        }
        targetBrokerEpoch = target.getAsLong();
        stage = Stage.OPENING;
        dueNanos = timeoutAt(nowNanos);
        epoch.port.send(
                node,
                stream,
                new Open(
                        epoch.partition,
                        epoch.leaderEpoch,
                        session,
                        epoch.members().metadataIndex(),
                        targetBrokerEpoch,
                        self.getAsLong(),
                        epoch.log.logStartOffset(),
                        epochsBelow));
    }

    private long timeoutAt(long nowNanos) {
        return nowNanos + (epoch.bounds.openTimeoutNanos() << timeouts);
    }

    // ---- responses from the follower

    /** Handles a response of this leader epoch. One from another session or incarnation is ignored (P7). */
    void onAnswer(ToLeader answer, long nowNanos) {
        boolean sameSession = answer.session() == session;
        if (answer instanceof Nack nack) {
            if (sameSession && stage != Stage.WAITING) {
                onNack(nack, nowNanos);
            }
        } else if (sameSession && isBoundTo(answer.brokerEpoch())) {
            pace.markAlive(nowNanos);
            if (answer instanceof State state && stage == Stage.OPENING) {
                onState(state, nowNanos);
            } else if (answer instanceof Ack ack && stage == Stage.TRUNCATING) {
                onTruncated(ack, nowNanos);
            } else if (answer instanceof Ack ack && stage == Stage.STREAM) {
                onAck(ack, nowNanos);
            }
        }
    }

    private void onState(State state, long nowNanos) {
        if (state.logStartOffset() == state.logEndOffset()) {
            horizonAtStart = epoch.log.tombstoneHorizon();
        }
        truncation = findDivergence(state);
        if (!truncation.isKnown()) {
            restart(nowNanos, 0);
            epochsBelow = truncation.olderThanEpoch();
            return;
        }
        prevEpochAtTruncation = truncation.reset() ? 0 : epoch.epochBefore(truncation.toOffset());
        horizonAtTruncation = epoch.log.tombstoneHorizon();
        boolean willBeEmpty = truncation.reset()
                || (truncation.toOffset() == state.logStartOffset() && truncation.toOffset() == state.logEndOffset());
        if (willBeEmpty && truncation.toOffset() > 0) {
            stage = Stage.PREPARING;
            dueNanos = timeoutAt(nowNanos);
            epoch.startingPoint(truncation.toOffset(), new Preparation(session, nowNanos));
        } else {
            stage = Stage.TRUNCATION_DUE;
        }
    }

    /** Receives the follower's starting point. The result is ignored if the session has ended. */
    private final class Preparation implements ReplicaLog.StartCompletion {
        private final long forSession;
        private final long requestedNanos;

        Preparation(long forSession, long requestedNanos) {
            this.forSession = forSession;
            this.requestedNanos = requestedNanos;
        }

        private boolean isCurrent() {
            return !epoch.hasEnded() && stage == Stage.PREPARING && session == forSession;
        }

        @Override
        public void found(long offset, ByteBuffer encoded, boolean complete) {
            if (isCurrent()) {
                if (truncation.reset() || offset > truncation.toOffset()) {
                    // The leader's log start offset may have passed the end of the empty log.
                    truncation = new Divergence.Point(offset, true, 0);
                    prevEpochAtTruncation = 0;
                }
                if (complete || truncation.reset()) { // P41: an incomplete state must not replace the follower's own
                    producers = ProducerParts.split(encoded);
                }
                stage = Stage.TRUNCATION_DUE;
            }
        }

        @Override
        public void failed(boolean damaged) {
            if (!damaged && isCurrent()) { // After damage, the handshake times out, which leaves time for a repair.
                readFailed(requestedNanos);
            }
        }
    }

    private Divergence.Point findDivergence(State state) {
        long logStart = epoch.log.logStartOffset();
        // A full follower has no room to compact, so it starts again from the leader's smaller log (H16).
        if (isRebuildDue && epoch.mayDiscardCopyOf(node)) {
            return new Divergence.Point(logStart, true, 0);
        }
        long logEnd = epoch.log.stagedEndOffset();
        long horizon = epoch.log.tombstoneHorizon();
        // A follower that may have missed a tombstone is reset, or it would keep the deleted value (P8).
        return Divergence.find(
                epoch.log.epochChain(), logStart, logEnd, horizonAtStart >= horizon ? 0 : horizon, state);
    }

    /** Returns whether compaction may have removed tombstones at {@code offset} while the follower was catching up. */
    boolean hasMissedTombstones(long offset) {
        long horizon = epoch.log.tombstoneHorizon();
        return offset < horizon && horizonAtStart < horizon;
    }

    /** Completes the handshake. The follower's log is now a prefix of the leader's, and its acknowledgements count (P15). */
    private void onTruncated(Ack ack, long nowNanos) {
        if (ack.writtenEndOffset() > truncation.toOffset()) { // The follower did not truncate as requested.
            restartWithBackoff(nowNanos, false);
            return;
        }
        if (truncation.reset()) {
            horizonAtStart = Math.max(horizonAtStart, horizonAtTruncation);
        }
        stage = Stage.STREAM;
        timeouts = 0;
        cannotFollow = false;
        removedNanos = OptionalLong.empty();
        long from = ack.writtenEndOffset();
        firstOffset = from;
        pusher.startAt(from, from == truncation.toOffset() ? prevEpochAtTruncation : epoch.epochBefore(from));
        epoch.acks.handshakeDone(node);
        onAck(ack, nowNanos);
    }

    private void onAck(Ack ack, long nowNanos) {
        if (ack.writtenEndOffset() > epoch.log.stagedEndOffset()) {
            // The follower is ahead of the leader, so its records are not from this session.
            restartWithBackoff(nowNanos, false);
            return;
        }
        long before = epoch.acks.countedEndOffset(node);
        if (ack.flushedEndOffset() > Math.max(firstOffset, epoch.acks.flushedEndOffset(node))) {
            progress.flushNanos = nowNanos;
        }
        if (ack.writtenEndOffset() > Math.max(firstOffset, epoch.acks.writtenEndOffset(node))) {
            progress.writeNanos = nowNanos;
        }
        epoch.acks.progress(node, ack.writtenEndOffset(), Math.min(ack.flushedEndOffset(), ack.writtenEndOffset()));
        long counted = epoch.acks.countedEndOffset(node);
        durableStartOffset = Math.max(durableStartOffset, ack.durableStartOffset());
        if (ack.fullLogBytes() == Ack.HAS_ROOM) {
            forgetFullDisk();
        } else {
            full = full == null ? new FullFollower(epoch, node, nowNanos) : full;
            full.reported(ack.fullLogBytes());
        }
        pusher.acknowledged(ack.writtenEndOffset(), nowNanos);
        pace.acknowledged(counted, counted > before, counted >= pusher.nextOffset(), nowNanos);
        if (counted > firstOffset) { // Appends succeed again, so the backoff is reset.
            backoffNanos = 0;
        }
    }

    private void onNack(Nack nack, long nowNanos) {
        NackCode code = nack.code();
        if (code == NackCode.CORRUPT) {
            verifyOwnCopy(nack.here().logEndOffset());
        }
        if (code == NackCode.UNKNOWN_REPLICA && stage == Stage.STREAM) {
            removedNanos = OptionalLong.of(nowNanos);
        }
        cannotFollow |= code == NackCode.STORAGE_ERROR
                || (code == NackCode.UNKNOWN_REPLICA
                        && nowNanos - removedNanos.orElse(nowNanos) >= REMOVAL_GRACE_NANOS);
        boolean retryImmediately =
                code == NackCode.GAP || code == NackCode.EPOCH_MISMATCH || code == NackCode.UNKNOWN_SESSION;
        restartWithBackoff(nowNanos, retryImmediately);
    }

    /** P34: a batch that a follower reports as corrupt may be corrupt on the leader's disk. */
    private void verifyOwnCopy(long offset) {
        if (offset >= epoch.log.logStartOffset() && offset < epoch.log.writtenEndOffset()) {
            epoch.read(offset, epoch.bounds.appendBytesMax(), new OwnCopyCheck());
        }
    }

    // ---- state

    /** Returns whether the follower's counted end offset has reached the leader's log end offset. */
    private boolean isAtLogEnd() {
        return stage == Stage.STREAM && epoch.acks.countedEndOffset(node) >= epoch.log.stagedEndOffset();
    }

    /** Returns the most that this follower may have in flight (P58). */
    long windowBytes() {
        return (long) progress.windowFactor * epoch.bounds.windowBytes();
    }

    boolean isStreaming() {
        return stage == Stage.STREAM;
    }

    boolean isLinkUp() {
        return linkUp;
    }

    /** Returns whether the follower's disk refuses the records that it lacks (H14), or its replica has failed or was removed. */
    boolean cannotFollow() {
        return cannotFollow || (full != null && pusher.nextOffset() < epoch.log.stagedEndOffset());
    }

    long durableStartOffset() {
        return durableStartOffset;
    }

    long session() {
        return session;
    }

    long targetBrokerEpoch() {
        return targetBrokerEpoch;
    }

    /** Returns whether this session is with that incarnation of the follower (P7). */
    boolean isBoundTo(long brokerEpoch) {
        return brokerEpoch == targetBrokerEpoch;
    }

    PeerStream stream() {
        return stream;
    }

    FollowerView view() {
        FollowerView.State shown = switch (stage) {
            case WAITING, OPENING -> FollowerView.State.PROBE;
            case PREPARING, TRUNCATION_DUE, TRUNCATING -> FollowerView.State.TRUNCATING;
            case STREAM -> FollowerView.State.STREAM;
        };
        return new FollowerView(
                node,
                session,
                shown,
                stream,
                new FollowerView.Match(epoch.acks.writtenEndOffset(node), epoch.acks.flushedEndOffset(node)),
                pusher.catchUp(),
                pusher.inFlightBytes(),
                pace.lastCaughtUpNanos());
    }
}
