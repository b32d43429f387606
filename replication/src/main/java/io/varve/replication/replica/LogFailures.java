// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.replication.DamageException;
import io.varve.replication.InvariantException;
import io.varve.replication.RejectReason;
import io.varve.replication.Role;
import io.varve.replication.follower.Follower;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.producer.KnownProducers;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.Durability;
import io.varve.storage.LogException;

/**
 * Handles the failures of a replica's log (P36). A leader resigns, a follower ends its session, and the log is reopened if that is possible.
 * <i>Confined to the partition loop.</i>
 */
final class LogFailures {
    private static final long REOPEN_RETRY_NANOS = 1_000_000_000L;

    private final String name;
    private final ReplicaLog log;
    private final FoundDamage damage;
    private final RoleState current;
    private final KnownProducers producers;
    private final Follower follower;
    private final PendingResignation resignation;
    private final Runnable cancelTruncation;
    private boolean logFailed;
    private boolean offline; // The log cannot be reopened until the node restarts.
    private long reopenAtNanos;

    LogFailures(
            String name,
            ReplicaLog log,
            FoundDamage damage,
            RoleState current,
            KnownProducers producers,
            Follower follower,
            PendingResignation resignation,
            Runnable cancelTruncation) {
        this.name = name;
        this.log = log;
        this.logFailed = log.failed();
        this.damage = damage;
        this.current = current;
        this.producers = producers;
        this.follower = follower;
        this.resignation = resignation;
        this.cancelTruncation = cancelTruncation;
    }

    boolean isLogFailed() {
        return logFailed;
    }

    boolean isOffline() {
        return offline;
    }

    void reopenIfDue(LogWork work) {
        if (!offline && current.nowNanos - reopenAtNanos >= 0) {
            work.reopen(end -> onReopened(), this::onReopenFailed);
        }
    }

    /**
     * Handles a failed truncation or replay. A full disk, an I/O error and a failed log lead to a reopening, damage waits for
     * a repair, and anything else stops the replica.
     */
    void onChangeFailed(String operation, LogException.Kind kind, String detail) {
        if (log.failed() || kind == LogException.Kind.DISK_FULL || kind == LogException.Kind.IO) {
            onLogFailed(kind, detail);
        } else if (kind == LogException.Kind.DAMAGED) {
            damage.blocked(operation + " failed: " + detail); // H8
        } else {
            throw new InvariantException("partition " + name + ": " + operation + " failed: " + detail);
        }
    }

    void onLogFailed(LogException.Kind kind, String detail, long writtenEndOffset, long flushedEndOffset) {
        logFailed = true; // This must be set before the resignation is sent.
        if (current.leader != null || current.role == Role.DEPOSED) {
            reopenAtNanos = current.nowNanos;
        }
        if (current.leader != null) {
            current.leader.logFailed(reason(kind), detail, writtenEndOffset, flushedEndOffset);
            current.endLeader(follower, reason(kind), detail);
            resign(reason(kind), detail);
        }
        onLogFailed(kind, detail);
    }

    private void onLogFailed(LogException.Kind kind, String detail) {
        logFailed = true;
        producers.lost();
        follower.logFailed(detail);
        cancelTruncation.run();
        if (current.role != Role.DEPOSED && current.role != Role.RESIGNED) {
            reopenAtNanos = current.nowNanos + REOPEN_RETRY_NANOS;
        }
        if (current.role == Role.STARTING) {
            resign(reason(kind), detail);
        } else if (current.role == Role.FOLLOWING) {
            current.problem = "its log has failed: " + detail;
        }
    }

    /** Gives up the epoch. A sole replica has no successor, so it reports to the controller only after it has tried to reopen its log. */
    void resign(RejectReason reason, String detail) {
        PartitionState now = current.metadata;
        markResigned(reason, detail);
        if (now != null && now.replicas().size() > 1) {
            reopenAtNanos = current.nowNanos + REOPEN_RETRY_NANOS;
            resignation.report(now.leaderEpoch(), false, current.nowNanos);
        }
    }

    /** H7, H8: gives up the epoch because of a hole. */
    void resignForDamage(String detail) {
        RejectReason reason = RejectReason.KAFKA_STORAGE_ERROR;
        markResigned(reason, detail);
        resignation.markResigned(current.leaderEpoch(), reason, detail, damage.isAloneInIsr());
        resignation.report(current.leaderEpoch(), false, current.nowNanos);
    }

    private void markResigned(RejectReason reason, String detail) {
        current.role = Role.RESIGNED;
        current.problem = "the leader resigned from epoch " + current.leaderEpoch() + ": " + reason + ", " + detail;
        resignation.markResigned(
                current.leaderEpoch(),
                reason,
                detail,
                reason == RejectReason.KAFKA_STORAGE_ERROR
                        && current.settings.durability() == Durability.WRITTEN
                        && log.failed()); // A failed read loses no records.
    }

    private void onReopened() {
        logFailed = false;
        producers.lost();
        follower.logReopened();
        PartitionState now = current.metadata;
        if (current.role == Role.FOLLOWING) {
            current.problem = "";
        } else if (now != null && resignation.hasResigned() && (current.role == Role.RESIGNED || now.leader() == 0)) {
            resignation.report(now.leaderEpoch(), true, current.nowNanos);
        }
    }

    private void onReopenFailed(String operation, LogException.Kind kind, String detail) {
        if (kind == LogException.Kind.DAMAGED) {
            throw new DamageException("partition " + name + ": its log cannot be reopened: " + detail);
        }
        PartitionState now = current.metadata;
        if (current.role == Role.STARTING) {
            markResigned(reason(kind), detail);
        }
        if (now != null && current.role == Role.RESIGNED) {
            resignation.report(now.leaderEpoch(), false, current.nowNanos);
        }
        if (kind == LogException.Kind.DISK_FULL) {
            reopenAtNanos = current.nowNanos + REOPEN_RETRY_NANOS;
        } else if (current.role == Role.FOLLOWING) {
            throw new InvariantException("partition " + name + ": its log is offline: " + detail);
        } else {
            offline = true;
        }
    }

    private static RejectReason reason(LogException.Kind kind) {
        return kind == LogException.Kind.DISK_FULL ? RejectReason.DISK_FULL : RejectReason.KAFKA_STORAGE_ERROR;
    }
}
