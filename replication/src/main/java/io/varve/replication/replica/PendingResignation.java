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
    private static final long TELL_AGAIN_NANOS = 1_000_000_000L;

    private final ReplicaPort port;
    private @Nullable Resignation unheard;
    private long tellAgainNanos;
    // The failure that the replica has resigned for. The reason is null if there is none.
    private @Nullable RejectReason reason;
    private int epochGivenUp;
    private String detail = "";
    private boolean recordsLost;

    PendingResignation(ReplicaPort port) {
        this.port = port;
    }

    /** Records that the replica has given up its leadership, or cannot start to lead. */
    void gaveUp(int leaderEpoch, RejectReason why, String sentence, boolean lost) {
        epochGivenUp = leaderEpoch;
        reason = why;
        detail = sentence;
        recordsLost = lost;
    }

    /** Sends the resignation if it has changed. {@link #tick} repeats it every second. */
    void tell(int leaderEpoch, boolean reopened, long nowNanos) {
        RejectReason why = reason;
        if (why == null) {
            return;
        }
        Resignation said = new Resignation(leaderEpoch, why, detail, reopened, recordsLost);
        if (!said.equals(unheard)) {
            unheard = said;
            tellNow(said, nowNanos);
        }
    }

    /** A higher leader epoch confirms the report. If that epoch has a leader, the resignation is over. */
    void onMetadata(PartitionState now) {
        if (unheard != null && now.leaderEpoch() > unheard.leaderEpoch()) {
            unheard = null;
        }
        if (now.leaderEpoch() > epochGivenUp && now.leader() != 0) {
            reason = null;
        }
    }

    boolean isWanted() {
        return reason != null;
    }

    boolean isUnheard() {
        return unheard != null;
    }

    void tick(long nowNanos) {
        if (unheard != null && nowNanos - tellAgainNanos >= 0) {
            tellNow(unheard, nowNanos);
        }
    }

    private void tellNow(Resignation said, long nowNanos) {
        tellAgainNanos = nowNanos + TELL_AGAIN_NANOS;
        port.resign(said);
    }
}
