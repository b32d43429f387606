// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

/**
 * The leader's offsets at the time when it sent a message. <i>Immutable.</i>
 *
 * @param logEndOffset includes the batches that are staged but not written yet
 * @param tombstoneHorizon the leader's horizon after it read the message's batches (X10), or {@link #HORIZON_NOT_SENT}
 */
public record LeaderPosition(long highWatermark, long logStartOffset, long logEndOffset, long tombstoneHorizon) {
    /** The follower must assume that each batch with fewer records than offsets has lost tombstones. */
    public static final long HORIZON_NOT_SENT = Long.MAX_VALUE;

    public LeaderPosition(long highWatermark, long logStartOffset, long logEndOffset) {
        this(highWatermark, logStartOffset, logEndOffset, HORIZON_NOT_SENT);
    }
}
