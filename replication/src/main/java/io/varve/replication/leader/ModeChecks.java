// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.AppendResult;
import io.varve.replication.RejectReason;
import io.varve.replication.WriteMode;
import org.jspecify.annotations.Nullable;

/** The refusals that follow from a partition's {@link WriteMode} (X4). */
final class ModeChecks {
    private ModeChecks() {}

    /** Returns the answer to a producer of a topic that is not writable. */
    static AppendResult.Rejected ofProducer(LedEpoch epoch) {
        return epoch.rejection(
                RejectReason.POLICY_VIOLATION,
                epoch.mode == WriteMode.MIRROR
                        ? "the topic is a read-only mirror; write to its source cluster, or make it writable with varve mirror promote"
                        : "the topic was demoted and is read-only; write to the promoted cluster, or make it writable with varve mirror demote --undo");
    }

    /** Returns why an operator cannot do this, or null. */
    static AppendResult.@Nullable Rejected ofOperator(LedEpoch epoch, String action) {
        return epoch.mode != WriteMode.MIRROR
                ? null
                : epoch.rejection(
                        RejectReason.POLICY_VIOLATION,
                        "the topic is a read-only mirror; " + action
                                + " on its source cluster, and the mirror will follow");
    }

    /** Returns why a link that acts for this leader epoch cannot change the log, or null (X5). */
    static AppendResult.@Nullable Rejected ofLink(LedEpoch epoch, int leaderEpoch) {
        if (leaderEpoch != epoch.leaderEpoch) {
            return epoch.rejection(
                    leaderEpoch < epoch.leaderEpoch
                            ? RejectReason.FENCED_LEADER_EPOCH
                            : RejectReason.UNKNOWN_LEADER_EPOCH,
                    "the link acts for leader epoch " + leaderEpoch + ", but the current one is " + epoch.leaderEpoch);
        }
        return epoch.mode == WriteMode.MIRROR
                ? null
                : epoch.rejection(RejectReason.POLICY_VIOLATION, "the topic is not a mirror, so no link may change it");
    }
}
