// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.follower;

import io.varve.replication.InvariantException;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.producer.KnownProducers;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The follower of one partition. Its methods are its events. It knows every state of the partition, also those in which this node does not follow, for
 * it is the one who answers the messages of leaders (P2, P11).
 *
 * <pre>
 * no session   until an Open of the current epoch, and after a higher epoch or a failure of the log
 * OPENED       State was sent
 * CUTTING      after Truncate, until cutDone()
 * OPEN         acks are sent, appends are taken
 * </pre>
 *
 * Invariants: the log is cut once per session, before any append of it (P9), and never below the own high watermark unless an unclean election is newer
 * than the log (P13, I6); the high watermark never falls otherwise (I10). *Confined to the loop.*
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
    private long newestSession; // of this epoch, open or not
    private @Nullable Cut cut; // due or under way, whatever became of its session
    private boolean startMoves; // the log's: nobody can say where it begins
    private @Nullable ParkedOpen parked; // answered when the log can be looked at
    private @Nullable String storageTrouble; // the log has failed
    private @Nullable String diskFull; // the log is well, and nothing may be added to it

    private record ParkedOpen(ReplicaMessage.Open message, PeerReplies replies) {}

    /** @param highWatermark as checkpointed, and not above the log's end */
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

    /** What the metadata says, newer than what it said before (P3). No session survives a higher leader epoch. */
    public void onMetadata(PartitionState now) {
        boolean isNewEpoch = now.leaderEpoch() > fence.leaderEpoch();
        fence.onMetadata(now, settings.nodeId());
        if (isNewEpoch || !fence.isFollowing()) {
            endSession(
                    isNewEpoch ? NackCode.FENCED : NackCode.UNKNOWN_SESSION, "the epoch is now " + fence.leaderEpoch());
            newestSession = 0;
        }
    }

    /** As of which the metadata is known here. */
    public void metadataIndex(long index) {
        fence.metadataIndex(index);
    }

    /** This replica led until now: its high watermark is the leader's. */
    public void takeOver(long highWatermarkOfLeader) {
        highWatermark.takeOver(highWatermarkOfLeader);
    }

    /** One message of a peer that leads, or did; takes over the chunks of an append. Always answered, but for old Commits. */
    public void onMessage(int fromNode, ReplicaMessage.ToFollower message, PeerReplies replies, long nowMillis) {
        if (message instanceof ReplicaMessage.Append append) {
            onAppend(fromNode, append, replies, nowMillis);
        } else if (!fence.isOfThisEpoch(fromNode, message, replies)) {
            return;
        } else if (message instanceof ReplicaMessage.Open open) {
            onOpen(open, replies);
        } else if (message instanceof ReplicaMessage.Producers producers) {
            onProducers(producers, replies);
        } else if (message instanceof ReplicaMessage.Truncate truncate) {
            onTruncate(truncate, replies);
        } else if (message instanceof ReplicaMessage.Commit commit) {
            onCommit(commit, replies);
        }
    }

    // ---- handshake

    private void onOpen(ReplicaMessage.Open open, PeerReplies replies) {
        if (open.targetBrokerEpoch() != port.brokerEpoch()) { // P7
            fence.nack(
                    open,
                    replies,
                    NackCode.STALE_INCARNATION,
                    "the session is for node epoch " + open.targetBrokerEpoch() + ", but this node has node epoch "
                            + port.brokerEpoch());
        } else if (open.metadataIndex() > fence.knownIndex()) { // P2
            fence.unknownEpoch(
                    open,
                    replies,
                    "metadata index " + open.metadataIndex() + " has not arrived yet; this node is at index "
                            + fence.knownIndex());
        } else if (isOld(open)) {
            fence.nack(open, replies, NackCode.UNKNOWN_SESSION, "session " + newestSession + " is newer");
        } else if (whyNothingIsTaken() != null) {
            fence.nack(open, replies, NackCode.STORAGE_ERROR, whyNothingIsTaken());
        } else if (cut != null || startMoves) {
            session = null; // the log is not to be looked at before that is done
            newestSession = open.session();
            parked = new ParkedOpen(open, replies);
        } else {
            begin(open, replies);
        }
    }

    /** A higher number voids the lower ones. One Open that comes twice is answered twice, until its Truncate has come. */
    private boolean isOld(ReplicaMessage.Open open) {
        if (session != null && session.leaderEpoch != open.leaderEpoch()) {
            return false; // another node's numbers, which says nothing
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

    /** P41: comes before the Truncate that it belongs to. */
    private void onProducers(ReplicaMessage.Producers part, PeerReplies replies) {
        if (session == null || !session.carries(part) || !session.take(part)) {
            unknownSession(part, replies);
        }
    }

    /** P9: once per session, before any append of it. */
    private void onTruncate(ReplicaMessage.Truncate truncate, PeerReplies replies) {
        Session current = session;
        if (current == null || !current.carries(truncate)) {
            unknownSession(truncate, replies);
            return;
        }
        if (cut != null || current.phase != Session.Phase.OPENED) {
            return;
        }
        ByteBuffer shipped = current.producers(truncate.producerParts());
        if (shipped == null
                && truncate.producerParts() > 0) { // incomplete, or damaged: a new session brings them again
            session = null;
            unknownSession(truncate, replies);
            return;
        }
        long to = truncate.toOffset();
        highWatermark.checkTruncation(to, truncate.reset());
        current.phase = Session.Phase.CUTTING;
        cut = new Cut(to, truncate.reset(), shipped);
    }

    /**
     * What to remove, to make the log a prefix of the leader's, and its producers' state that of the log (P10); also when there is nothing to remove. Ends with
     * {@link #cutDone}, or with {@link #cutDropped} if the log was not touched. Null if nothing is due.
     */
    public @Nullable Cut cut() {
        return cut;
    }

    /** The log is as {@link #cut} asked, its producers may not be. The high watermark falls with it (I10). */
    public void logCut() {
        Cut done = cut;
        if (done == null) {
            throw new InvariantException("a truncation completed that was never requested");
        }
        highWatermark.logCut(done);
    }

    /** The log and its producers are as {@link #cut} asked. Only now may the high watermark rise (P10). */
    public void cutDone() {
        logCut();
        cut = null;
        Session current = session;
        if (current != null && current.phase == Session.Phase.CUTTING) {
            current.phase = Session.Phase.OPEN;
            current.lastEpoch = EpochView.of(log).lastEpoch();
            current.ackDue = true; // completes the handshake
            highWatermark.raise(current, settings.durability());
        }
        openParked();
    }

    /** The log was not touched: what had asked for it is over. */
    public void cutDropped() {
        cut = null;
        if (session != null && session.phase == Session.Phase.CUTTING) {
            session = null;
        }
        openParked();
    }

    /** Whether the log's start moves, so that nobody can say where the log begins. */
    public void startMoves(boolean now) {
        startMoves = now;
        if (cut == null) {
            openParked();
        }
    }

    private void openParked() {
        ParkedOpen waiting = parked;
        if (waiting == null || startMoves) {
            return;
        }
        parked = null;
        if (whyNothingIsTaken() != null) {
            fence.nack(waiting.message(), waiting.replies(), NackCode.STORAGE_ERROR, whyNothingIsTaken());
        } else {
            begin(waiting.message(), waiting.replies());
        }
    }

    // ---- appends

    private void onAppend(int fromNode, ReplicaMessage.Append append, PeerReplies replies, long nowMillis) {
        List<Chunk> chunks = append.chunks();
        int next = 0; // from here on they are still ours
        try {
            Session current = fence.isOfThisEpoch(fromNode, append, replies) ? sessionOf(append, replies) : null;
            if (current == null) {
                return;
            }
            AppendCheck.Verdict verdict = AppendCheck.judge(append, current.lastEpoch, log, settings.stagedBytesMax());
            if (verdict.refusal() != null) { // P11: never silence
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
                producers.copied(chunk, nowMillis);
                next++;
                if (!log.stage(chunk)) {
                    logFailed("the log does not accept appends");
                    return;
                }
                current.lastEpoch = epoch;
            }
            current.ackDue |= first == chunks.size(); // nothing will be written that would be acknowledged
            current.leaderSays(append.leader().highWatermark(), append.leader().logStartOffset());
        } finally {
            while (next < chunks.size()) {
                chunks.get(next++).release();
            }
        }
    }

    private @Nullable Session sessionOf(ReplicaMessage.Append append, PeerReplies replies) {
        Session current = session;
        if (current != null && current.phase == Session.Phase.OPEN && current.carries(append)) {
            return current;
        }
        if (whyNothingIsTaken() != null) {
            fence.nack(append, replies, NackCode.STORAGE_ERROR, whyNothingIsTaken());
        } else {
            unknownSession(append, replies);
        }
        return null;
    }

    // ---- high watermark, acks

    /** Comes on a stream of its own, so it may be of a session that is over: that is no news. */
    private void onCommit(ReplicaMessage.Commit commit, PeerReplies replies) {
        Session current = session;
        if (current != null && current.carries(commit)) {
            current.leaderSays(commit.highWatermark(), commit.leaderLogStartOffset());
            current.trimOffset = Math.max(current.trimOffset, commit.trimOffset());
            if (current.phase == Session.Phase.OPEN) { // P10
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
        current.acknowledge(id, port.brokerEpoch(), log, settings.durability());
    }

    // ---- the log

    /** It takes nothing until {@link #logReopened}: the leader is told at once, and the session is over. */
    public void logFailed(String detail) {
        storageTrouble = detail;
        Session current = session;
        if (current != null) {
            session = null;
            current.replies.reply(
                    nacks.saying(fence.leaderEpoch(), current.leaderEpoch, current.number, NackCode.STORAGE_ERROR, detail));
        }
        if (cut == null) {
            openParked();
        }
    }

    /**
     * The node's disk is too full for appends, or null: it no longer is. A session ends only when it brings something, so that replicas that have
     * everything stay in sync while all disks are full; who is behind may not stay, and another session begins when there is room (P36).
     */
    public void diskFull(@Nullable String why) {
        diskFull = why;
    }

    private @Nullable String whyNothingIsTaken() {
        return storageTrouble != null ? storageTrouble : diskFull;
    }

    /** A reset that failed at its end is done now, so the log may begin above what was known to be committed. */
    public void logReopened() {
        storageTrouble = null;
        highWatermark.logReopened();
    }

    /** Follows no more, for good. */
    public void stop(NackCode code, String detail) {
        endSession(code, detail);
        fence.stopFollowing();
    }

    /** A session that ends without a newer one is ended aloud: what its leader's stream sent and nobody answers counts as under way (I26). */
    private void endSession(NackCode code, String detail) {
        Session current = session;
        ParkedOpen waiting = parked;
        session = null;
        parked = null;
        if (current != null) {
            current.replies.reply(nacks.lastWord(fence.leaderEpoch(), current.leaderEpoch, current.number, code, detail));
        }
        if (waiting != null) {
            ReplicaMessage.Open open = waiting.message();
            waiting.replies().reply(nacks.lastWord(fence.leaderEpoch(), open.leaderEpoch(), open.session(), code, detail));
        }
    }

    private void unknownSession(ReplicaMessage.ToFollower message, PeerReplies replies) {
        String open = session == null ? "no session is open" : "session " + session.number + " is " + session.phase;
        fence.nack(message, replies, NackCode.UNKNOWN_SESSION, open); // P11
    }

    /** Where the log may begin, as the leader's does: everything below is committed here, too (P37). */
    public long startWanted() {
        Session current = session;
        return current == null || current.phase != Session.Phase.OPEN
                ? log.logStartOffset()
                : Math.min(current.leaderLogStart, highWatermark.offset());
    }

    /** The log start offset that the leader wants on this replica's disk (P45). */
    public long trimOffset() {
        return session == null ? 0 : session.trimOffset;
    }

    public long highWatermark() {
        return highWatermark.offset();
    }

    /** Whether a session waits for its cut. */
    public boolean isCutting() {
        return session != null && session.phase == Session.Phase.CUTTING;
    }
}
