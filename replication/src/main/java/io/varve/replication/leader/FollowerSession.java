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

/**
 * The leader's side of one follower in one leader epoch: opens sessions (P7), tells where to cut (P8), counts what is acknowledged, begins anew when
 * something went wrong.
 *
 * <pre>
 * WAITING -Open-> OPENING -State-> CUT_DUE -Truncate-> CUTTING -Ack-> STREAM
 *    ^               |                                    |             |
 *    +---------------+---- link down, Nack, no answer ----+-------------+
 * </pre>
 * Between OPENING and CUT_DUE comes PREPARING for a follower that will have no record: what it begins with is read from the disk (P41).
 *
 * Invariant: nothing counts for a follower but what its current session acknowledged after its truncation. *Confined to the partition loop.*
 */
final class FollowerSession {
    /** Where the handshake stands. */
    enum Stage {
        WAITING,
        OPENING,
        PREPARING,
        CUT_DUE,
        CUTTING,
        STREAM
    }

    private static final long FIRST_RETRY_NANOS = 20_000_000L;
    private static final long LAST_RETRY_NANOS = 1_000_000_000L;
    private static final int MOST_TIMEOUT_DOUBLINGS = 3;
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
    private Divergence.Point cut = new Divergence.Point(0, false, 0);
    private List<ByteBuffer> producers = List.of(); // that go with the cut
    private int prevEpochAtCut;
    private long horizonAtCut;
    private long firstOffset; // of what this session sends
    private long dueNanos; // WAITING: open at; OPENING, CUTTING: give up at
    private long retryNanos;
    private int timeouts;
    private long durableStartOffset; // as acknowledged in this session (P45)
    /** Its log was begun anew when this was the leader's, so nothing is in it that tombstones below had deleted; negative for none. */
    private long horizonAtStart = NO_HORIZON;

    private boolean cannotFollow;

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

    // ---- what happens to it

    void linkUp(long nowNanos) {
        linkUp = true;
        begin(nowNanos, 0);
        pace.unsteady(nowNanos);
    }

    void linkDown(long nowNanos) {
        linkUp = false;
        begin(nowNanos, 0);
        pace.unsteady(nowNanos);
    }

    /** The metadata changed: another incarnation of the follower has nothing of what this one acknowledged (P7). */
    void membersChanged(long nowNanos) {
        OptionalLong registered = epoch.members().brokerEpoch(node);
        if (targetBrokerEpoch >= 0 && (registered.isEmpty() || !isBoundTo(registered.getAsLong()))) {
            targetBrokerEpoch = -1;
            begin(nowNanos, 0);
        }
        boolean was = eligible;
        eligible = epoch.members().isEligible(node);
        if (!was || !eligible) {
            pace.unsteady(nowNanos);
        }
    }

    /** Moves to the other stream: a new session there voids this one. */
    void move(PeerStream to, long nowNanos) {
        stream = to;
        begin(nowNanos, 0);
    }

    /** Voids the session; another one is opened after {@code delayNanos}, if the link is up. */
    void begin(long nowNanos, long delayNanos) {
        stage = Stage.WAITING;
        dueNanos = nowNanos + delayNanos;
        epochsBelow = Integer.MAX_VALUE;
        producers = List.of();
        pusher.reset();
        pace.sessionEnded(nowNanos);
        epoch.acks.forget(node);
        durableStartOffset = 0;
    }

    /** What is to be sent cannot be read: retention may have removed it, which a new session finds out. */
    void readFailed(long askedNanos) {
        beginAfterTrouble(askedNanos, false);
    }

    private void beginAfterTrouble(long nowNanos, boolean atOnceFirst) {
        begin(nowNanos, atOnceFirst && retryNanos == 0 ? 0 : Math.max(retryNanos, FIRST_RETRY_NANOS));
        retryNanos = Math.min(LAST_RETRY_NANOS, Math.max(FIRST_RETRY_NANOS, retryNanos * 2));
    }

    // ---- what it sends

    /** Sends what is due. */
    void work(long nowNanos) {
        boolean waits = stage == Stage.OPENING || stage == Stage.PREPARING || stage == Stage.CUTTING;
        if (waits && nowNanos - dueNanos >= 0) {
            timeouts = Math.min(timeouts + 1, MOST_TIMEOUT_DOUBLINGS);
            begin(nowNanos, 0);
        }
        if (stage == Stage.STREAM) {
            pusher.push(nowNanos);
        }
        if (stage == Stage.WAITING && linkUp && nowNanos - dueNanos >= 0) {
            open(nowNanos);
        } else if (stage == Stage.CUT_DUE) {
            stage = Stage.CUTTING;
            dueNanos = timeoutAt(nowNanos);
            sendCut();
        }
        if (!pace.isPrompt()) { // P23: neither a busy disk nor a pause of all disks is a stall of this follower.
            long latestNanos = pusher.waitsForOthers() ? progress.writeNanos : progress.flushNanos;
            pace.notStalledUntil(epoch.acks.couldCommitWithout(node) ? latestNanos : nowNanos);
        }
        pace.look(hasAll(), nowNanos);
    }

    private void sendCut() {
        List<ByteBuffer> parts = producers;
        producers = List.of();
        for (int i = 0; i < parts.size(); i++) {
            epoch.port.send(node, stream, new Producers(epoch.partition, epoch.leaderEpoch, session, i, parts.get(i)));
        }
        epoch.port.send(
                node,
                stream,
                new Truncate(epoch.partition, epoch.leaderEpoch, session, cut.toOffset(), cut.reset(), parts.size()));
    }

    private void open(long nowNanos) {
        OptionalLong target = epoch.members().brokerEpoch(node);
        OptionalLong self = epoch.members().brokerEpoch(epoch.selfId);
        if (target.isEmpty() || self.isEmpty()) {
            return; // membersChanged() will tell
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

    // ---- what it hears

    /** An answer of this leader epoch. Of another session or incarnation it counts for nothing (P7). */
    void onAnswer(ToLeader answer, long nowNanos) {
        boolean sameSession = answer.session() == session;
        if (answer instanceof Nack nack) {
            if (sameSession && stage != Stage.WAITING) {
                onNack(nack, nowNanos);
            }
        } else if (sameSession && isBoundTo(answer.brokerEpoch())) {
            pace.heard(nowNanos);
            if (answer instanceof State state && stage == Stage.OPENING) {
                onState(state, nowNanos);
            } else if (answer instanceof Ack ack && stage == Stage.CUTTING) {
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
        cut = whereToCut(state);
        if (!cut.isKnown()) {
            begin(nowNanos, 0);
            epochsBelow = cut.olderThanEpoch();
            return;
        }
        prevEpochAtCut = cut.reset() ? 0 : epoch.epochBefore(cut.toOffset());
        horizonAtCut = epoch.log.tombstoneHorizon();
        boolean willBeEmpty =
                cut.reset() || (cut.toOffset() == state.logStartOffset() && cut.toOffset() == state.logEndOffset());
        if (willBeEmpty && cut.toOffset() > 0) {
            stage = Stage.PREPARING;
            dueNanos = timeoutAt(nowNanos);
            epoch.startingPoint(cut.toOffset(), new Preparation(session, nowNanos));
        } else {
            stage = Stage.CUT_DUE;
        }
    }

    /** Counts only while its session lasts. */
    private final class Preparation implements ReplicaLog.StartCompletion {
        private final long ofSession;
        private final long askedNanos;

        Preparation(long ofSession, long askedNanos) {
            this.ofSession = ofSession;
            this.askedNanos = askedNanos;
        }

        private boolean isWanted() {
            return !epoch.isOver() && stage == Stage.PREPARING && session == ofSession;
        }

        @Override
        public void found(long offset, ByteBuffer encoded, boolean complete) {
            if (isWanted()) {
                if (cut.reset() || offset > cut.toOffset()) { // the log's start has moved above an empty one's end
                    cut = new Divergence.Point(offset, true, 0);
                    prevEpochAtCut = 0;
                }
                if (complete || cut.reset()) { // P41: an incomplete state must not replace the follower's own
                    producers = ProducerParts.split(encoded);
                }
                stage = Stage.CUT_DUE;
            }
        }

        @Override
        public void failed(String detail, boolean damaged) {
            if (damaged) {
                epoch.damaged(detail); // P34
            } else if (isWanted()) {
                readFailed(askedNanos);
            }
        }
    }

    private Divergence.Point whereToCut(State state) {
        long logStart = epoch.log.logStartOffset();
        long logEnd = epoch.log.stagedEndOffset();
        long horizon = epoch.log.tombstoneHorizon();
        return Divergence.find(
                epoch.log.epochChain(), logStart, logEnd, horizonAtStart >= horizon ? 0 : horizon, state); // P8
    }

    /** Whether what the disk holds at {@code offset} may lack tombstones that the follower needs: it was compacted while it was sent. */
    boolean hasMissedTombstones(long offset) {
        long horizon = epoch.log.tombstoneHorizon();
        return offset < horizon && horizonAtStart < horizon;
    }

    /** The handshake is complete: its log is a prefix of this one, and from here on its acknowledgements count (P15). */
    private void onTruncated(Ack ack, long nowNanos) {
        if (ack.writtenEndOffset() > cut.toOffset()) { // not cut as it was told
            beginAfterTrouble(nowNanos, false);
            return;
        }
        if (cut.reset()) {
            horizonAtStart = Math.max(horizonAtStart, horizonAtCut);
        }
        stage = Stage.STREAM;
        timeouts = 0;
        cannotFollow = false;
        long from = ack.writtenEndOffset();
        firstOffset = from;
        pusher.startAt(from, from == cut.toOffset() ? prevEpochAtCut : epoch.epochBefore(from));
        epoch.acks.sessionDone(node);
        onAck(ack, nowNanos);
    }

    private void onAck(Ack ack, long nowNanos) {
        if (ack.writtenEndOffset() > epoch.log.stagedEndOffset()) {
            beginAfterTrouble(nowNanos, false); // more than there is: whatever it has, it is not from this session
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
        pusher.acknowledged(ack.writtenEndOffset(), nowNanos);
        pace.acknowledged(counted, counted > before, counted >= pusher.nextOffset(), nowNanos);
        if (counted > firstOffset) { // appends get through again
            retryNanos = 0;
        }
    }

    private void onNack(Nack nack, long nowNanos) {
        NackCode code = nack.code();
        if (code == NackCode.CORRUPT) {
            verifyOwnCopy(nack.here().logEndOffset());
        }
        boolean leftTheReplica = code == NackCode.UNKNOWN_REPLICA && stage == Stage.STREAM;
        cannotFollow |= code == NackCode.STORAGE_ERROR || leftTheReplica;
        boolean atOnce = code == NackCode.GAP || code == NackCode.EPOCH_MISMATCH || code == NackCode.UNKNOWN_SESSION;
        beginAfterTrouble(nowNanos, atOnce);
    }

    /** P34: what a follower calls damaged may be damaged here. */
    private void verifyOwnCopy(long offset) {
        if (offset >= epoch.log.logStartOffset() && offset < epoch.log.writtenEndOffset()) {
            epoch.read(offset, epoch.bounds.appendBytesMax(), new OwnCopyCheck(epoch));
        }
    }

    // ---- what it looks like

    /** All that the leader has, as it counts. */
    private boolean hasAll() {
        return stage == Stage.STREAM && epoch.acks.countedEndOffset(node) >= epoch.log.stagedEndOffset();
    }

    Stage stage() {
        return stage;
    }

    boolean isStreaming() {
        return stage == Stage.STREAM;
    }

    boolean isLinkUp() {
        return linkUp;
    }

    /** It said so: its disk refuses, its replica failed or is gone. */
    boolean cannotFollow() {
        return cannotFollow;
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

    /** P7: whether this session is one with that incarnation of the follower. */
    boolean isBoundTo(long brokerEpoch) {
        return brokerEpoch == targetBrokerEpoch;
    }

    PeerStream stream() {
        return stream;
    }

    FollowerView view() {
        FollowerView.State shown = switch (stage) {
            case WAITING, OPENING -> FollowerView.State.PROBE;
            case PREPARING, CUT_DUE, CUTTING -> FollowerView.State.TRUNCATING;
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
