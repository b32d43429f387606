// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

/**
 * The state of a replica's log while its partition has no leader (P31). <i>Immutable.</i>
 *
 * @param lastEpoch leader epoch of its last batch, 0 for a new log and for one that was reset and has had no append since
 * @param highWatermarkCheckpoint the last stored high watermark, exclusive
 */
public record ReplicaReport(int lastEpoch, long logEndOffset, long highWatermarkCheckpoint) {

    /** Returns whether the log has no records. Its node may have replaced a disk that had all of them. */
    public boolean isEmpty() {
        return lastEpoch == 0 || logEndOffset == 0;
    }

    /** Compares the logs by the epoch of the last batch, then by the log end offset. No other criterion may be used. */
    public boolean hasMoreThan(ReplicaReport other) {
        return lastEpoch != other.lastEpoch ? lastEpoch > other.lastEpoch : logEndOffset > other.logEndOffset;
    }
}
