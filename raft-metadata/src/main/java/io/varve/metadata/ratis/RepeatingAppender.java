// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * Resends entries whose reply was lost. When a stream breaks, for example because a voter restarts, Ratis forgets what was in
 * flight and continues after it, and no heartbeat reply says that the follower has it. A new leader's first entry is then never
 * committed, and until then the leader accepts no other: with two of three voters up, the quorum would stand still for ever.
 */
class RepeatingAppender extends GrpcLogAppender {

    /** Ratis stops counting a request as pending shortly before it records the reply. */
    private static final long MOMENT_MILLIS = 100;

    private static final long NONE = Long.MAX_VALUE;

    // Volatile: the appender's thread sets it, and the thread of a reply clears it.
    private volatile long firstUnanswered = NONE;

    // Used by the appender's own thread only.
    private Timestamp sent = Timestamp.currentTime();

    RepeatingAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        super(server, leader, follower);
    }

    /** Called with the appender's lock. */
    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
            throws RaftLogIOException {
        if (heartbeat && hasPendingDataRequests() && getHeartbeatWaitTimeMs() > 0) {
            return null; // Ratis would answer each reply of a follower whose disk hangs with another heartbeat.
        }
        var follower = getFollower();
        long again = Math.max(firstUnanswered, follower.getMatchIndex() + 1);
        if (again < follower.getNextIndex() && !hasPendingDataRequests() && hasAnsweredSince(follower)) {
            follower.setNextIndex(again);
        }
        var request = consistentRequest(callId, heartbeat);
        if (request != null && request.getEntriesCount() > 0) {
            long first = request.getEntries(0).getIndex();
            long unanswered = firstUnanswered;
            if (first < unanswered || unanswered <= follower.getMatchIndex()) {
                firstUnanswered = first;
            }
            sent = Timestamp.currentTime();
        }
        return request;
    }

    /**
     * A late reply raises the next index without the lock, and Ratis reads that index twice for one request. If the two differ, it
     * throws and replaces the appender, but goes on counting the old one's acknowledgements: the follower would be missing from every
     * majority of this term. Such a request is built again instead.
     */
    private @Nullable AppendEntriesRequestProto consistentRequest(long callId, boolean heartbeat)
            throws RaftLogIOException {
        while (true) {
            long next = getFollower().getNextIndex();
            try {
                var request = super.newAppendEntriesRequest(callId, heartbeat);
                if (getFollower().getNextIndex() == next) {
                    return request;
                }
            } catch (IllegalStateException e) {
                if (getFollower().getNextIndex() == next) {
                    throw e;
                }
            }
        }
    }

    /**
     * A refusal is a reply too, and it says where to continue. A follower refuses entries that it has already committed, so resending
     * them would never end, and it would get none of the later ones.
     */
    @Override
    protected long getNextIndexForInconsistency(long requestFirstIndex, long replyNextIndex) {
        firstUnanswered = NONE;
        return super.getNextIndexForInconsistency(requestFirstIndex, replyNextIndex);
    }

    /** A follower that is down gets only heartbeats. */
    private boolean hasAnsweredSince(FollowerInfo follower) {
        long millis = sent.elapsedTimeMs();
        return millis > MOMENT_MILLIS && follower.getLastRpcResponseTime().elapsedTimeMs() < millis;
    }

    /** Ratis' gRPC transport with this appender. Ratis instantiates it by class name. */
    public static final class Rpc implements RpcType {

        @Override
        public String name() {
            return Rpc.class.getName();
        }

        @Override
        public RpcFactory newFactory(Parameters parameters) {
            return new GrpcFactory(parameters) {
                @Override
                public LogAppender newLogAppender(
                        RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
                    return new RepeatingAppender(server, leader, follower);
                }
            };
        }
    }
}
