// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * The parameters of a {@link PartitionReader}. <i>Immutable.</i>
 *
 * @param offset the first offset to read; the first batch may begin below it, and above the high watermark the reader waits
 * @param lastReadEpoch the epoch of the record that was read before {@code offset}, or 0; if the log differs, the reader ends at once (P32)
 * @param leaderEpoch the leader epoch that the consumer knows, or {@link Append#ANY_EPOCH}
 * @param creditBytes how much may be delivered before {@link PartitionReader#addCredit}; any positive credit allows one batch
 * @param windowBytes how much may be delivered but not yet {@link PartitionReader#consumed}, which bounds the memory of a slow receiver
 * @param allowsFollower whether an in-sync follower may serve the reader (P55)
 */
public record ReadRequest(
        long offset,
        int lastReadEpoch,
        int leaderEpoch,
        long creditBytes,
        int windowBytes,
        ReadIsolation isolation,
        boolean allowsFollower) {
    /** Reads from the leader only. */
    public ReadRequest(
            long offset,
            int lastReadEpoch,
            int leaderEpoch,
            long creditBytes,
            int windowBytes,
            ReadIsolation isolation) {
        this(offset, lastReadEpoch, leaderEpoch, creditBytes, windowBytes, isolation, false);
    }

    /** Reads uncommitted. */
    public ReadRequest(long offset, int lastReadEpoch, int leaderEpoch, long creditBytes, int windowBytes) {
        this(offset, lastReadEpoch, leaderEpoch, creditBytes, windowBytes, ReadIsolation.UNCOMMITTED);
    }

    /** Reads without checking the epoch of an earlier record. */
    public ReadRequest(long offset, int leaderEpoch, long creditBytes, int windowBytes) {
        this(offset, 0, leaderEpoch, creditBytes, windowBytes);
    }

    public ReadRequest allowingFollower() {
        return new ReadRequest(offset, lastReadEpoch, leaderEpoch, creditBytes, windowBytes, isolation, true);
    }
}
