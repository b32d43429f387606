// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * A partition's status, for diagnostics. The positions are read one after another, so they may not be consistent with each other.
 * <i>Immutable.</i>
 *
 * @param detail why the replica is not healthy, or empty
 */
public record PartitionStatus(Role state, String detail, int leaderEpoch, int partitionEpoch, Positions positions) {
    /**
     * The offsets and the size of the log. The end offsets are exclusive.
     *
     * @param logStartOffset the first offset that can be read from either tier; 0 on a replica that does not know the remote records (O9)
     * @param highWatermark the end of the committed records
     * @param logEndOffset the end of the log, including batches that are not written yet
     * @param flushedEndOffset the end of the flushed records
     * @param sizeBytes the size of the log on disk
     * @param localStartOffset the first offset on disk
     */
    public record Positions(
            long logStartOffset,
            long highWatermark,
            long logEndOffset,
            long flushedEndOffset,
            long sizeBytes,
            long localStartOffset) {
        /** Creates the positions of a log without remote records. */
        public Positions(
                long logStartOffset, long highWatermark, long logEndOffset, long flushedEndOffset, long sizeBytes) {
            this(logStartOffset, highWatermark, logEndOffset, flushedEndOffset, sizeBytes, logStartOffset);
        }
    }

    public boolean isHealthy() {
        return detail.isEmpty() && state != Role.FAILED && state != Role.RESIGNED;
    }
}
