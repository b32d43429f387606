// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import io.varve.proto.internal.v1.MirrorPartitionProgress;

/** What a partition reports, as opposed to what decides its next step. <i>Confined to the link's thread.</i> */
final class CopyProgress {
    static final long UNKNOWN = -1;

    /** The time over which older rates fade. */
    private static final double RATE_MILLIS = 5_000;

    long committedEndOffset = UNKNOWN;
    long sourceEndOffset = UNKNOWN;
    long caughtUpMillis;
    long skippedOffsets;
    String blocker = "";
    String note = "";

    // Exponentially weighted sums. The time is weighted too, so that the first rates are not too low.
    private double bytes;
    private double offsets;
    private double millis;

    void copied(long moreBytes, long moreOffsets) {
        bytes += moreBytes;
        offsets += moreOffsets;
    }

    void elapse(long elapsedMillis) {
        double kept = Math.max(0, 1 - elapsedMillis / RATE_MILLIS);
        bytes *= kept;
        offsets *= kept;
        millis = (millis + elapsedMillis) * kept;
    }

    long lagOffsets() {
        return committedEndOffset == UNKNOWN ? 0 : Math.max(0, sourceEndOffset - committedEndOffset);
    }

    MirrorPartitionProgress.Builder describe() {
        double seconds = Math.max(millis, 1_000) / 1_000;
        return MirrorPartitionProgress.newBuilder()
                .setEndOffset(committedEndOffset)
                .setSourceEndOffset(sourceEndOffset)
                .setCaughtUpMillis(caughtUpMillis)
                .setBytesPerSecond(bytes < 1 ? 0 : bytes / seconds)
                .setOffsetsPerSecond(bytes < 1 ? 0 : offsets / seconds)
                .setSkippedOffsets(skippedOffsets)
                .setBlocker(blocker)
                .setNote(note);
    }
}
