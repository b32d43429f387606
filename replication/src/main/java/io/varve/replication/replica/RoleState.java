// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.Role;
import io.varve.replication.follower.Follower;
import io.varve.replication.leader.Leader;
import io.varve.replication.protocol.PartitionState;
import org.jspecify.annotations.Nullable;

/**
 * A replica's current role, and the metadata, settings and time that it is based on. {@link Roles} changes the role when the metadata
 * changes, and {@link LogFailures} when the log fails. <i>Confined to the partition loop.</i>
 */
final class RoleState {
    ReplicaSettings settings;
    Role role = Role.IDLE;

    @Nullable
    Leader leader; // null unless the role is LEADING

    @Nullable
    PartitionState metadata;

    String problem = "";
    long nowNanos;

    RoleState(ReplicaSettings settings) {
        this.settings = settings;
    }

    /** Advances the time. The log's completions carry no time, so they use that of the last event. */
    void advanceTime(long now) {
        if (now - nowNanos > 0) {
            nowNanos = now;
        }
    }

    void endLeader(Follower follower, RejectReason reason, String why) {
        Leader ended = leader;
        if (ended != null) {
            ended.stop(reason, why);
            leader = null;
            follower.takeOver(ended.highWatermark());
        }
    }

    boolean isRunning() {
        return role != Role.FAILED && role != Role.CLOSED;
    }

    /** Returns the error for an append or a read while the replica is not the leader. */
    RejectReason refusal() {
        return switch (role) {
            case STARTING -> RejectReason.LEADER_NOT_AVAILABLE;
            case FAILED -> RejectReason.KAFKA_STORAGE_ERROR;
            case CLOSED -> RejectReason.NETWORK_EXCEPTION;
            default -> RejectReason.NOT_LEADER_OR_FOLLOWER;
        };
    }

    /** Returns why the replica is not the leader, for the message of a rejection. */
    String whyNotLeading() {
        if (role == Role.STARTING) {
            return problem.equals(RemoteStart.WAITING) ? problem : "its leader is starting";
        }
        if (!problem.isEmpty()) {
            return problem;
        }
        return metadata == null ? "this node is not the leader" : why(metadata);
    }

    String why(PartitionState now) {
        if (now.leader() == 0) {
            return "there is no leader in epoch " + now.leaderEpoch();
        }
        return now.leader() == settings.nodeId()
                ? "leader epoch " + now.leaderEpoch() + (role == Role.DEPOSED ? " has ended" : " is starting")
                : "node " + now.leader() + " is the leader in epoch " + now.leaderEpoch();
    }

    int leaderEpoch() {
        PartitionState now = metadata;
        return now == null ? 0 : now.leaderEpoch();
    }

    int partitionEpoch() {
        PartitionState now = metadata;
        return now == null ? -1 : now.partitionEpoch();
    }
}
