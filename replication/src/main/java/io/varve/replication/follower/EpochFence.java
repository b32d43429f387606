// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.follower;

import io.varve.replication.port.ReplicaPort;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.ReplicaMessage;
import org.jspecify.annotations.Nullable;

/**
 * Holds the partition's metadata as the follower knows it, and rejects the messages that do not come from the leader of the current epoch
 * (P2). <i>Confined to the partition loop.</i>
 */
final class EpochFence {
    private final ReplicaPort port;
    private final Nacks nacks;
    private @Nullable PartitionState state;
    private long metadataIndex; // The node's index may be lower while it updates its replicas one by one.
    private int leaderEpoch;
    private boolean following;

    EpochFence(ReplicaPort port, Nacks nacks) {
        this.port = port;
        this.nacks = nacks;
    }

    void onMetadata(PartitionState now, int selfId) {
        state = now;
        leaderEpoch = Math.max(leaderEpoch, now.leaderEpoch());
        following = now.leader() != 0 && now.leader() != selfId;
    }

    void metadataIndex(long index) {
        metadataIndex = index;
    }

    void stopFollowing() {
        following = false;
    }

    boolean isFollowing() {
        return following;
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    @Nullable
    PartitionState state() {
        return state;
    }

    /** Returns whether the message is from the leader of the current epoch, and otherwise rejects it (P2). */
    boolean checkLeader(int fromNode, ReplicaMessage.ToFollower message, PeerReplies replies) {
        int epoch = message.leaderEpoch();
        if (epoch < leaderEpoch) {
            nack(message, replies, NackCode.FENCED, "epoch " + epoch + " is stale; current is " + leaderEpoch);
            return false;
        }
        if (epoch > leaderEpoch) { // An epoch is never adopted from a peer.
            unknownEpoch(message, replies, "epoch " + epoch + " is not known yet; current is " + leaderEpoch);
            return false;
        }
        if (!following || (state != null && state.leaderEpoch() == epoch && state.leader() != fromNode)) {
            nack(
                    message,
                    replies,
                    NackCode.UNKNOWN_SESSION,
                    "node " + fromNode + " is not the leader of this partition in epoch " + epoch);
            return false;
        }
        return true;
    }

    void unknownEpoch(ReplicaMessage.ToFollower message, PeerReplies replies, String why) {
        nack(message, replies, NackCode.UNKNOWN_EPOCH, why);
        port.metadataWanted(message.leaderEpoch());
    }

    void nack(ReplicaMessage.ToFollower message, PeerReplies replies, NackCode code, String detail) {
        replies.reply(nacks.withLogPosition(leaderEpoch, message.leaderEpoch(), message.session(), code, detail));
    }

    long knownIndex() {
        return Math.max(port.metadataIndex(), metadataIndex);
    }
}
