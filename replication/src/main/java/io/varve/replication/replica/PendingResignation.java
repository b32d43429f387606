// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.replication.RejectReason;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.port.Resignation;
import io.varve.replication.protocol.PartitionState;
import org.jspecify.annotations.Nullable;

/**
 * Reports to the controller that a replica cannot lead, or can lead again, until the metadata reflects the report.
 * <i>Confined to the partition loop.</i>
 */
final class PendingResignation {
    private static final long RESEND_NANOS = 1_000_000_000L;

    private final ReplicaPort port;
    private @Nullable Resignation unconfirmed;
    private long resendAtNanos;
    // The failure that the replica has resigned for. The reason is null if there is none.
    private @Nullable RejectReason reason;
    private int resignedEpoch;
    private String detail = "";
    private boolean recordsLost;

    PendingResignation(ReplicaPort port) {
        this.port = port;
    }

    /** Records that the replica has given up its leadership, or cannot start to lead. */
    void markResigned(int leaderEpoch, RejectReason why, String message, boolean lost) {
        resignedEpoch = leaderEpoch;
        reason = why;
        detail = message;
        recordsLost = lost;
    }

    /** Sends the resignation if it has changed. {@link #tick} repeats it every second. */
    void report(int leaderEpoch, boolean reopened, long nowNanos) {
        RejectReason why = reason;
        if (why == null) {
            return;
        }
        Resignation resignation = new Resignation(leaderEpoch, why, detail, reopened, recordsLost);
        if (!resignation.equals(unconfirmed)) {
            unconfirmed = resignation;
            send(resignation, nowNanos);
        }
    }

    /** A higher leader epoch confirms the report. If that epoch has a leader, the resignation is over. */
    void onMetadata(PartitionState now) {
        if (unconfirmed != null && now.leaderEpoch() > unconfirmed.leaderEpoch()) {
            unconfirmed = null;
        }
        if (now.leaderEpoch() > resignedEpoch && now.leader() != 0) {
            reason = null;
        }
    }

    boolean isUnconfirmed() {
        return unconfirmed != null;
    }

    void tick(long nowNanos) {
        if (unconfirmed != null && nowNanos - resendAtNanos >= 0) {
            send(unconfirmed, nowNanos);
        }
    }

    private void send(Resignation resignation, long nowNanos) {
        resendAtNanos = nowNanos + RESEND_NANOS;
        port.resign(resignation);
    }
}
