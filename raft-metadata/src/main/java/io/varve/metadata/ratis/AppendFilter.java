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
 * Reads what a leader sends before Ratis does. *Thread-safe.*
 *
 * <p>A message without a previous entry shows that the follower has what is in it, and nothing else. Ratis takes it to
 * show one entry more, so that a heartbeat makes a voter believe that its own first entry is committed. If that is of
 * another leader, who never got it to a majority, this voter refuses the true one for ever.
 *
 * <p>And it looks whether the leader's log contradicts what is committed here. Raft never lets that happen; voters that
 * were set back to older copies of their disks do. Ratis would ask and refuse, for ever and in silence.
 *
 * <p>It drops a repetition of entries that are not flushed yet. On a new stream, Ratis would acknowledge them at once. On the old stream, it would
 * keep every copy in memory for as long as the disk hangs.
 */
final class AppendFilter implements ServerInterceptor {

    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Consumer<RaftStartException> onContradiction;
    private volatile RaftServer.@Nullable Division division; // volatile: set once the server is there
    private volatile long leaderCommit =
            RaftLog.INVALID_LOG_INDEX; // volatile: written by event loops, read by the watchdog
    private volatile long heardNanos; // volatile: the same

    /** @param onContradiction hears of it with every message; must not block */
    AppendFilter(Consumer<RaftStartException> onContradiction) {
        this.onContradiction = onContradiction;
    }

    void compareWith(RaftServer.Division with) {
        division = with;
    }

    /** How far the log was committed when a leader last told; {@code INVALID_LOG_INDEX} if none did lately, or if entries are in transit. */
    long leaderCommit() {
        return System.nanoTime() - heardNanos < SILENCE_NANOS ? leaderCommit : RaftLog.INVALID_LOG_INDEX;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            @Override
            @SuppressWarnings("unchecked") // what comes out is of the class that went in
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
            return; // deposed: its log may say anything
        }
        // What a message says for itself goes no further than what it shows this voter to have.
        long committed = append.getLeaderCommit();
        for (var info : append.getCommitInfosList()) {
            committed = Math.max(committed, info.getCommitIndex());
        }
        // Ratis omits the previous entry from a heartbeat while entries are in transit. If those never arrive, as with
        // a wrong MTU, this voter's log is not at fault.
        boolean inTransit = !append.hasPreviousLog() && append.getEntriesCount() == 0;
        leaderCommit = inTransit ? RaftLog.INVALID_LOG_INDEX : committed;
        heardNanos = System.nanoTime();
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
        // The term again: what is here may be of a newer leader that has just replaced the one that wrote this.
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
