// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * The results of one compaction pass.
 *
 * <p><i>Immutable.</i>
 *
 * @param keys the number of distinct keys in the pass's key map
 * @param complete false if the pass ended early, for lack of memory or at a transaction whose marker is not durable yet
 * @param compactedTo the offset below which only the last record of each key remains
 * @param bytesRead the bytes read from the log; a byte that is read twice counts twice
 * @param bytesWritten the bytes written to new segments
 * @param records the record counts
 * @param sizeBytesBefore the size of the segments that were replaced
 * @param sizeBytesAfter the size of the segments that replaced them
 */
public record CompactionReport(
        long keys,
        boolean complete,
        long compactedTo,
        long bytesRead,
        long bytesWritten,
        Records records,
        long sizeBytesBefore,
        long sizeBytesAfter) {

    /**
     * The record counts of a pass, below {@link #compactedTo}.
     *
     * @param removed superseded and aborted records, and expired tombstones
     * @param withoutKey records without a key, which are retained because nothing can supersede them
     */
    public record Records(long removed, long withoutKey) {}
}
