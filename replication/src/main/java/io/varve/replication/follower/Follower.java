// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.follower;

import io.varve.replication.InvariantException;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.producer.KnownProducers;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The follower of one partition. Its methods are its events. It gets the partition's metadata in every role, because it also rejects the
 * messages of leaders while this node is not a follower (P2, P11). A session has these phases:
 *
 * <pre>
 * no session   before an Open of the current epoch, and after a higher epoch or a failure of the log
 * OPENED       State was sent
 * CUTTING      Truncate has arrived, and the truncation is not complete
 * OPEN         appends are accepted and acknowledged
 * </pre>
 *
 * <p>Invariants: the log is truncated once per session, before its first append (P9), and never below the follower's high watermark unless
 * an unclean election is newer than the log (P13, I6); otherwise the high watermark never decreases (I10).
 * <i>Confined to the partition loop.</i>
 */
public final class Follower {
    private final LogId id;
    private final ReplicaLog log;
    private final KnownProducers producers;
    private final ReplicaPort port;
    private final Nacks nacks;
    private final EpochFence fence;
    private final FollowerHighWatermark highWatermark;
    private ReplicaSettings settings;
    private @Nullable Session session;
    private long newestSession; // the highest session number of this epoch, open or not
    private @Nullable TruncationRequest truncation; // due or in progress, even if its session has ended
    private boolean logStartMoving; // The log start offset is being advanced, so it cannot be reported.
    private @Nullable ParkedOpen parked; // answered when the log's offsets are stable again
    private @Nullable String logFailure; // why the log has failed
    private @Nullable String diskFull; // why the healthy log must not grow

    private record ParkedOpen(ReplicaMessage.Open message, PeerReplies replies) {}

    /** @param highWatermark the checkpointed high watermark, at most the log end offset */
    public Follower(
            LogId id,
            ReplicaSettings settings,
            long highWatermark,
            ReplicaLog log,
            KnownProducers producers,
            ReplicaPort port) {
        this.id = id;
        this.settings = settings;
        this.log = log;
        this.producers = producers;
        this.port = port;
        this.nacks = new Nacks(id, log, port);
        this.fence = new EpochFence(port, nacks);
        this.highWatermark = new FollowerHighWatermark(highWatermark, log, port, fence);
    }

    public void configure(ReplicaSettings changed) {
        settings = changed;
    }

    /** Applies a partition state that is newer than the previous one (P3). A higher leader epoch ends the session. */
    public void onMetadata(PartitionState now) {
        boolean isNewEpoch = now.leaderEpoch() > fence.leaderEpoch();
        fence.onMetadata(now, settings.nodeId());
        if (isNewEpoch || !fence.isFollowing()) {
            endSession(
                    isNewEpoch ? NackCode.FENCED : NackCode.UNKNOWN_SESSION, "the epoch is now " + fence.leaderEpoch());
            newestSession = 0;
        }
    }

    /** Takes the index of the metadata that this replica has applied. */
    public void onMembers(NodeRegistry members) {
        fence.metadataIndex(members.metadataIndex());
    }

    /** Takes over the high watermark when this replica stops being the leader. */
    public void takeOver(long highWatermarkOfLeader) {
        highWatermark.takeOver(highWatermarkOfLeader);
    }

    /**
     * Handles a message from a current or former leader, and takes ownership of the chunks of an append. A rejection is explicit, except
     * for a repeated Truncate and a Commit of an old session.
     */
    public void onMessage(int fromNode, ReplicaMessage.ToFollower message, PeerReplies replies, long nowMillis) {
        if (message instanceof ReplicaMessage.Append append) {
            onAppend(fromNode, append, replies, nowMillis);
        } else if (!fence.checkLeader(fromNode, message, replies)) {
            return;
        } else if (message instanceof ReplicaMessage.Open open) {
            onOpen(open, replies);
        } else if (message instanceof ReplicaMessage.Producers producers) {
            onProducers(producers, replies);
        } else if (message instanceof ReplicaMessage.Truncate truncate) {
            onTruncate(truncate, replies);
        } else if (message instanceof ReplicaMessage.Commit commit) {
            onCommit(commit, replies);
        } else if (message instanceof ReplicaMessage.ArrivalTimes times
                && session != null
                && session.phase == Session.Phase.OPEN
                && session.matches(times)) {
            // Otherwise the batches that this replica catches up on would age from today (K13).
            log.adopt(times.leaderEpoch(), times.arrivals());
        }
    }

    // ---- handshake

    private void onOpen(ReplicaMessage.Open open, PeerReplies replies) {
        if (open.targetBrokerEpoch() != port.brokerEpoch()) {
            // This node has restarted, and may have lost what the leader believes that it has (P7).
            fence.nack(
                    open,
                    replies,
                    NackCode.STALE_INCARNATION,
                    "the session is for node epoch " + open.targetBrokerEpoch() + ", but this node has node epoch "
                            + port.brokerEpoch());
        } else if (open.metadataIndex() > fence.knownIndex()) {
            // The leader's metadata is ahead, and this node takes no epoch or role from a peer (P2).
            fence.unknownEpoch(
                    open,
                    replies,
                    "metadata index " + open.metadataIndex() + " has not arrived yet; this node is at index "
                            + fence.knownIndex());
        } else if (isStale(open)) {
            fence.nack(open, replies, NackCode.UNKNOWN_SESSION, "session " + newestSession + " is newer");
        } else if (logFailure != null) {
            fence.nack(open, replies, NackCode.STORAGE_ERROR, logFailure);
        } else if (truncation != null || logStartMoving) {
            session = null; // The log's offsets must not be reported until the change is complete.
            newestSession = open.session();
            parked = new ParkedOpen(open, replies);
        } else {
            begin(open, replies);
        }
    }

    /** A higher session number invalidates the lower ones. A repeated Open is answered again until its Truncate has arrived. */
    private boolean isStale(ReplicaMessage.Open open) {
        if (session != null && session.leaderEpoch != open.leaderEpoch()) {
            return false; // The session numbers of different leaders are not comparable.
        }
        if (open.session() == newestSession) {
            return session == null || session.phase != Session.Phase.OPENED;
        }
        return open.session() < newestSession;
    }

    private void begin(ReplicaMessage.Open open, PeerReplies replies) {
        session = new Session(open, replies);
        newestSession = open.session();
        replies.reply(new ReplicaMessage.State(
                id,
                open.leaderEpoch(),
                open.session(),
                port.brokerEpoch(),
                log.logStartOffset(),
                log.stagedEndOffset(),
                highWatermark.offset(),
                EpochView.of(log).page(open.epochsBelow())));
    }

    /** P41: the producer state arrives before the Truncate that it belongs to. */
    private void onProducers(ReplicaMessage.Producers part, PeerReplies replies) {
        if (session == null || !session.matches(part) || !session.addPart(part)) {
            unknownSession(part, replies);
        }
    }

    /** P9: a session truncates once, before its first append. */
    private void onTruncate(ReplicaMessage.Truncate truncate, PeerReplies replies) {
        Session current = session;
        if (current == null || !current.matches(truncate)) {
            unknownSession(truncate, replies);
            return;
        }
        if (truncation != null || current.phase != Session.Phase.OPENED) {
            return;
        }
        ByteBuffer shipped = current.producers(truncate.producerParts());
        if (shipped == null && truncate.producerParts() > 0) {
            // The parts are incomplete or corrupt, and a new session sends them again.
            session = null;
            unknownSession(truncate, replies);
            return;
        }
        long to = truncate.toOffset();
        highWatermark.checkTruncation(to, truncate.reset());
        current.phase = Session.Phase.CUTTING;
        truncation = new TruncationRequest(to, truncate.reset(), shipped);
    }

    /**
     * Returns the truncation that is due, or null. It makes the log a prefix of the leader's and the producer state match the log (P10),
     * and is due even if there is nothing to remove. The caller ends it with {@link #truncationDone}, or with {@link #truncationCancelled} if it has not
     * changed the log.
     */
    public @Nullable TruncationRequest truncation() {
        return truncation;
    }

    /** Makes a reset due, for a replica that is about to lead (O5). No other truncation may be due. */
    public void requestReset(long offset, @Nullable ByteBuffer producers) {
        truncation = new TruncationRequest(offset, true, producers);
    }

    /** Called when the log is truncated, possibly before the producer state is rebuilt. The high watermark must stay within the log (I10). */
    public void logTruncated() {
        TruncationRequest done = truncation;
        if (done == null) {
            throw new InvariantException("a truncation completed that was never requested");
        }
        highWatermark.logTruncated(done);
    }

    /** Called when the log is truncated and the producer state matches it. Only now may the high watermark rise (P10). */
    public void truncationDone() {
        logTruncated();
        truncation = null;
        Session current = session;
        if (current != null && current.phase == Session.Phase.CUTTING) {
            current.phase = Session.Phase.OPEN;
            current.lastEpoch = EpochView.of(log).lastEpoch();
            current.ackDue = true; // This Ack completes the handshake.
            highWatermark.raise(current, settings.durability());
        }
        openParked();
    }

    /** Cancels a truncation that has not changed the log, and ends the session that requested it. */
    public void truncationCancelled() {
        truncation = null;
        if (session != null && session.phase == Session.Phase.CUTTING) {
            session = null;
        }
        openParked();
    }

    /** Sets whether the log start offset is being advanced. An Open waits meanwhile, because its response reports that offset. */
    public void logStartMoving(boolean now) {
        logStartMoving = now;
        if (truncation == null) {
            openParked();
        }
    }

    private void openParked() {
        ParkedOpen waiting = parked;
        if (waiting == null || logStartMoving) {
            return;
        }
        parked = null;
        if (logFailure != null) {
            fence.nack(waiting.message(), waiting.replies(), NackCode.STORAGE_ERROR, logFailure);
        } else {
            begin(waiting.message(), waiting.replies());
        }
    }

    // ---- appends

    private void onAppend(int fromNode, ReplicaMessage.Append append, PeerReplies replies, long nowMillis) {
        List<Chunk> chunks = append.chunks();
        int next = 0; // This method still owns the chunks from this index on.
        try {
            Session current = fence.checkLeader(fromNode, append, replies) ? sessionOf(append, replies) : null;
            if (current == null) {
                return;
            }
            AppendCheck.Verdict verdict =
                    AppendCheck.validate(append, current.lastEpoch, log, settings.stagedBytesMax());
            if (verdict.refusal() != null) { // P11: a rejection is explicit.
                fence.nack(append, replies, verdict.refusal(), verdict.why());
                return;
            }
            int first = verdict.firstNew();
            if (diskFull != null && first < chunks.size()) {
                session = null;
                fence.nack(append, replies, NackCode.STORAGE_ERROR, diskFull);
                return;
            }
            while (next < first) {
                chunks.get(next++).release();
            }
            while (next < chunks.size()) {
                Chunk chunk = chunks.get(next);
                int epoch = chunk.leaderEpoch();
                // A mirror's filler looks compacted, so the leader says which tombstones are really gone (X10).
                chunk.limitTombstoneHorizon(append.leader().tombstoneHorizon());
                producers.copied(chunk, nowMillis);
                next++;
                if (!log.stage(chunk)) {
                    logFailed("the log does not accept appends");
                    return;
                }
                current.lastEpoch = epoch;
            }
            current.ackDue |= first == chunks.size(); // No write will trigger an Ack for a duplicate.
            current.updateLeaderOffsets(
                    append.leader().highWatermark(), append.leader().logStartOffset());
        } finally {
            while (next < chunks.size()) {
                chunks.get(next++).release();
            }
        }
    }

    private @Nullable Session sessionOf(ReplicaMessage.Append append, PeerReplies replies) {
        Session current = session;
        if (current != null && current.phase == Session.Phase.OPEN && current.matches(append)) {
            return current;
        }
        if (logFailure != null) {
            fence.nack(append, replies, NackCode.STORAGE_ERROR, logFailure);
        } else {
            unknownSession(append, replies);
        }
        return null;
    }

    // ---- high watermark and acknowledgements

    /** A Commit uses the control stream, so it may arrive after its session has ended. It is then ignored. */
    private void onCommit(ReplicaMessage.Commit commit, PeerReplies replies) {
        Session current = session;
        if (current != null && current.matches(commit)) {
            current.updateLeaderOffsets(commit.highWatermark(), commit.leaderLogStartOffset());
            current.trimOffset = Math.max(current.trimOffset, commit.trimOffset());
            // Before the truncation, the offsets below the leader's high watermark may hold other records (P10).
            if (current.phase == Session.Phase.OPEN) {
                highWatermark.raise(current, settings.durability());
            }
        } else if (commit.session() > newestSession) {
            unknownSession(commit, replies);
        }
    }

    /** Sends the leader at most one cumulative Ack for all events of the turn. */
    public void endOfTurn() {
        Session current = session;
        if (current == null || current.phase != Session.Phase.OPEN) {
            return;
        }
        highWatermark.raise(current, settings.durability());
        current.acknowledge(id, port.brokerEpoch(), log, settings.durability(), diskFull != null);
    }

    // ---- log events

    /** Ends the session and notifies the leader at once. The follower accepts nothing until {@link #logReopened}. */
    public void logFailed(String detail) {
        logFailure = detail;
        Session current = session;
        if (current != null) {
            session = null;
            current.replies.reply(nacks.withLogPosition(
                    fence.leaderEpoch(), current.leaderEpoch, current.number, NackCode.STORAGE_ERROR, detail));
        }
        if (truncation == null) {
            openParked();
        }
    }

    /**
     * Sets why the node's disk is too full for appends, or null if it has room again (H14). An Ack tells the leader, which then sends only
     * the offsets that let this replica free space. A batch that was already in flight ends the session, and the leader opens a new one.
     */
    public void diskFull(@Nullable String why) {
        diskFull = why;
    }

    public @Nullable String diskFull() {
        return diskFull;
    }

    /** Accepts sessions again. Reopening completes an interrupted reset, so the log may now start above the high watermark, or be empty at offset 0. */
    public void logReopened() {
        logFailure = null;
        highWatermark.logReopened();
    }

    /** Has the leader open a new session, whose handshake replays the producer state (H8). */
    public void restartSession() {
        endSession(NackCode.UNKNOWN_SESSION, "this replica must replay its producer state");
    }

    /** Stops following permanently. */
    public void stop(NackCode code, String detail) {
        endSession(code, detail);
        fence.stopFollowing();
    }

    /** Ends the session with a Nack. Otherwise the leader's link would count its unacknowledged appends as in flight forever (I26). */
    private void endSession(NackCode code, String detail) {
        Session current = session;
        ParkedOpen waiting = parked;
        session = null;
        parked = null;
        if (current != null) {
            current.replies.reply(
                    nacks.withoutLogPosition(fence.leaderEpoch(), current.leaderEpoch, current.number, code, detail));
        }
        if (waiting != null) {
            ReplicaMessage.Open open = waiting.message();
            waiting.replies()
                    .reply(nacks.withoutLogPosition(
                            fence.leaderEpoch(), open.leaderEpoch(), open.session(), code, detail));
        }
    }

    private void unknownSession(ReplicaMessage.ToFollower message, PeerReplies replies) {
        String open = session == null ? "no session is open" : "session " + session.number + " is " + session.phase;
        // Without a Nack, the leader would wait for its timeout before it opens a new session (P11).
        fence.nack(message, replies, NackCode.UNKNOWN_SESSION, open);
    }

    /** Returns the log start offset to advance to: the leader's, but at most this replica's high watermark (P37). */
    public long targetLogStart() {
        Session current = session;
        return current != null && current.phase == Session.Phase.OPEN
                ? Math.min(current.leaderLogStart, highWatermark.offset())
                : log.logStartOffset();
    }

    /** The log start offset that the leader wants on this replica's disk (P45). */
    public long trimOffset() {
        return session == null ? 0 : session.trimOffset;
    }

    public long highWatermark() {
        return highWatermark.offset();
    }

    /** Returns whether a session waits for its truncation. */
    public boolean isTruncating() {
        return session != null && session.phase == Session.Phase.CUTTING;
    }
}
