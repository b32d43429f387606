// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.follower;

import io.varve.replication.InvariantException;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.Durability;

/**
 * A follower's high watermark. It follows the leader's (P16), guards committed records against truncation (P13), and stays within the log
 * (I10). <i>Confined to the partition loop.</i>
 */
final class FollowerHighWatermark {
    private final ReplicaLog log;
    private final ReplicaPort port;
    private final EpochFence fence;
    private long offset;
    private boolean isUncleanTruncation;

    FollowerHighWatermark(long offset, ReplicaLog log, ReplicaPort port, EpochFence fence) {
        this.offset = offset;
        this.log = log;
        this.port = port;
        this.fence = fence;
    }

    long offset() {
        return offset;
    }

    void takeOver(long highWatermarkOfLeader) {
        offset = highWatermarkOfLeader;
    }

    /** Throws if the truncation would remove committed records without an unclean election. */
    void checkTruncation(long to, boolean reset) {
        isUncleanTruncation = isUnclean();
        // P13. A reset is exempt: a replica that missed tombstones is not in the ISR, because the log of every member
        // ends above the compacted records.
        if (to < offset && !reset && !isUncleanTruncation) {
            throw new InvariantException("truncation to offset " + to + " was requested in epoch " + fence.leaderEpoch()
                    + ", but all records below "
                    + offset + " are committed and no unclean leader election is newer than epoch "
                    + EpochView.of(log).lastEpoch());
        }
    }

    /** Returns whether an unclean election is newer than the log, so that committed records may have been lost (P13). */
    private boolean isUnclean() {
        PartitionState state = fence.state();
        return state != null && state.lastUncleanEpoch() > EpochView.of(log).lastEpoch();
    }

    /** Moves the high watermark back into the range of the truncated or reset log. */
    void logTruncated(TruncationRequest done) {
        long end = log.stagedEndOffset();
        if (done.reset()) {
            moveTo(log.logStartOffset()); // I10: the log is empty.
        }
        if (offset > end) {
            if (!isUncleanTruncation) { // I6: the log removed more than was requested.
                throw new InvariantException("truncation to " + done.toOffset() + " left a log that ends at " + end
                        + ", below the high watermark " + offset);
            }
            moveTo(end);
        }
    }

    void logReopened() {
        // Reopening may have completed a reset, and the high watermark must stay within the log (I10).
        moveTo(log.stagedEndOffset() == 0 ? 0 : Math.max(offset, log.logStartOffset()));
    }

    /** Adopts the leader's high watermark as far as this log is durable, so that a checkpoint never exceeds what survives a crash (P16). */
    void raise(Session current, Durability durability) {
        long own = durability == Durability.FLUSHED ? log.flushedEndOffset() : log.writtenEndOffset();
        long known = Math.min(current.leaderHighWatermark, own);
        if (known > offset) {
            moveTo(known);
        }
    }

    private void moveTo(long to) {
        if (to != offset) {
            offset = to;
            port.highWatermarkMoved(to);
        }
    }
}
