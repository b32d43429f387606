// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.ratis.RaftStartException.Kind;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * Inspects a leader's append requests before Ratis does. <i>Thread-safe.</i>
 *
 * <p>A request without a previous entry proves only that the follower has the request's own entries. Ratis assumes one entry more, so a heartbeat
 * can commit a voter's first entry. If that is an uncommitted entry of another leader, the voter rejects the correct one permanently. The filter
 * therefore caps the request's commit index.
 *
 * <p>It also detects a leader whose log contradicts locally committed entries, which happens if voters were restored from older copies of their
 * disks. Ratis would silently retry forever.
 *
 * <p>It drops retransmitted entries that are not flushed yet. On a new stream, Ratis would acknowledge them at once. On the old stream, it would
 * keep every copy in memory for as long as the disk hangs.
 */
final class AppendFilter implements ServerInterceptor {

    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Consumer<RaftStartException> onContradiction;
    private volatile RaftServer.@Nullable Division division; // volatile: set once the server has started
    private volatile long leaderCommit =
            RaftLog.INVALID_LOG_INDEX; // volatile: written by event loops, read by the watchdog
    private volatile long contactNanos; // volatile: shared like leaderCommit

    /** @param onContradiction called for every contradicting request; must not block */
    AppendFilter(Consumer<RaftStartException> onContradiction) {
        this.onContradiction = onContradiction;
    }

    void compareWith(RaftServer.Division with) {
        division = with;
    }

    /** Returns the leader's commit index, or {@code INVALID_LOG_INDEX} if no request arrived recently or entries are in transit. */
    long leaderCommit() {
        return System.nanoTime() - contactNanos < SILENCE_NANOS ? leaderCommit : RaftLog.INVALID_LOG_INDEX;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            @Override
            @SuppressWarnings("unchecked") // The filtered message has the type of the original.
            public void onMessage(Q message) {
                if (!(message instanceof AppendEntriesRequestProto append)) {
                    super.onMessage(message);
                } else if (append.getEntriesCount() == 0) {
                    super.onMessage((Q) read(append));
                } else {
                    // An old and a new stream may deliver the same entries together.
                    synchronized (AppendFilter.this) {
                        if (isBeingWritten(append)) {
                            call.request(1);
                        } else {
                            super.onMessage((Q) read(append));
                        }
                    }
                }
            }
        };
    }

    private boolean isBeingWritten(AppendEntriesRequestProto append) {
        var own = division;
        var last = TermIndex.valueOf(append.getEntries(append.getEntriesCount() - 1));
        return own != null
                && own.getRaftLog().isOpened()
                && last.getIndex() > own.getRaftLog().getFlushIndex()
                && own.getRaftLog().contains(last);
    }

    private AppendEntriesRequestProto read(AppendEntriesRequestProto append) {
        var own = division;
        if (own != null) {
            compare(append, own);
        }
        return withoutFalseCommit(append);
    }

    static AppendEntriesRequestProto withoutFalseCommit(AppendEntriesRequestProto append) {
        if (append.hasPreviousLog()) {
            return append;
        }
        int entries = append.getEntriesCount();
        long shown = entries == 0
                ? RaftLog.INVALID_LOG_INDEX
                : append.getEntries(entries - 1).getIndex();
        return append.getLeaderCommit() <= shown
                ? append
                : append.toBuilder().setLeaderCommit(shown).build();
    }

    private void compare(AppendEntriesRequestProto append, RaftServer.Division own) {
        if (append.getLeaderTerm() < own.getInfo().getCurrentTerm()) {
            return; // A deposed leader's log may legitimately differ.
        }
        // The request's own commit index is capped at what this voter is known to have.
        long committed = append.getLeaderCommit();
        for (var info : append.getCommitInfosList()) {
            committed = Math.max(committed, info.getCommitIndex());
        }
        // Ratis omits the previous entry from a heartbeat while entries are in transit. If those never arrive, as with
        // a wrong MTU, this voter's log is not at fault.
        boolean inTransit = !append.hasPreviousLog() && append.getEntriesCount() == 0;
        leaderCommit = inTransit ? RaftLog.INVALID_LOG_INDEX : committed;
        contactNanos = System.nanoTime();
        if (append.hasPreviousLog()) {
            compare(TermIndex.valueOf(append.getPreviousLog()), append, own);
        }
        if (append.getEntriesCount() > 0) {
            compare(TermIndex.valueOf(append.getEntries(0)), append, own);
        }
    }

    private void compare(TermIndex theirs, AppendEntriesRequestProto append, RaftServer.Division own) {
        var log = own.getRaftLog();
        if (theirs.getIndex() > log.getLastCommittedIndex()) {
            return;
        }
        TermIndex here = log.getTermIndex(theirs.getIndex());
        // Check the term again, because a newer leader may have just written the local entry.
        if (here != null
                && here.getTerm() != theirs.getTerm()
                && append.getLeaderTerm() >= own.getInfo().getCurrentTerm()) {
            int leader = RatisQuorum.nodeId(
                    RaftPeerId.valueOf(append.getServerRequest().getRequestorId()));
            onContradiction.accept(new RaftStartException(
                    Kind.FOREIGN,
                    "the metadata quorum, led by node %d, has lost committed entries that this node has, starting at entry %d of the metadata log: other voters were restored from older copies of their disks"
                            .formatted(leader, theirs.getIndex()),
                    "stop all nodes and restore the newest disks of the other voters; or, if no other voter"
                            + " reports this error, discard the entries that only this node has: move its directories"
                            + " aside and format empty ones with --initial-voters none. Never do that on two nodes: if two"
                            + " report this error, keep both, and restore or discard the disk of node " + leader));
        }
    }
}
