// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.ReplicaMessage.ToLeader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of one leader epoch, one for each follower, ordered by node id. None of their state outlives the epoch (P4).
 * <i>Confined to the partition loop.</i>
 */
final class Followers {
    private final LedEpoch epoch;
    private final Links links;
    private List<FollowerSession> sessions = List.of();

    Followers(LedEpoch epoch, Links links) {
        this.epoch = epoch;
        this.links = links;
    }

    /** Applies the replica assignment: added replicas get a session, and removed replicas lose theirs. */
    void assign(PartitionState now, long nowNanos) {
        List<FollowerSession> kept = new ArrayList<>();
        for (int node : now.replicas().stream().sorted().toList()) {
            if (node != epoch.selfId) {
                FollowerSession known = find(node);
                kept.add(known != null ? known : newSession(node, nowNanos));
            }
        }
        for (FollowerSession session : sessions) {
            if (!kept.contains(session)) {
                session.restart(nowNanos, 0);
            }
        }
        sessions = List.copyOf(kept);
        for (FollowerSession session : sessions) {
            session.pusher.pace(now.pace(session.node));
        }
    }

    private FollowerSession newSession(int node, long nowNanos) {
        return new FollowerSession(node, epoch, links.isUp(node), nowNanos);
    }

    /** Ends the epoch, and releases the buffers and the credit of all sessions. */
    void stop() {
        epoch.end();
        sessions.forEach(session -> session.release());
        sessions = List.of();
    }

    @Nullable
    FollowerSession find(int node) {
        for (FollowerSession session : sessions) {
            if (session.node == node) {
                return session;
            }
        }
        return null;
    }

    List<FollowerSession> all() {
        return sessions;
    }

    void membersChanged(NodeRegistry members, long nowNanos) {
        epoch.members(members);
        for (FollowerSession session : sessions) {
            session.membersChanged(nowNanos);
        }
    }

    /** Passes a response to its session, unless it belongs to an older epoch. */
    void onAnswer(int node, ToLeader answer, long nowNanos) {
        FollowerSession session = find(node);
        // An answer from an earlier epoch describes a log that may have been truncated since (P4).
        if (session != null && answer.leaderEpoch() == epoch.leaderEpoch) {
            session.onAnswer(answer, nowNanos);
        }
    }

    void work(long nowNanos) {
        for (FollowerSession session : sessions) {
            session.work(nowNanos);
        }
    }

    /**
     * Returns whether a timeout is running: a follower is in its handshake, is behind or outside the ISR, is in the ISR without a link, or
     * has yet to be sent the high watermark.
     */
    boolean needTicks(List<Integer> isr) {
        for (FollowerSession session : sessions) {
            boolean inSync = isr.contains(session.node);
            boolean settled =
                    session.isLinkUp() ? inSync && session.isStreaming() && session.pace.isCaughtUp() : !inSync;
            if (!settled || session.pusher.isCommitDue()) {
                return true;
            }
        }
        return false;
    }

    List<FollowerView> views() {
        return sessions.stream().map(FollowerSession::view).toList();
    }
}
