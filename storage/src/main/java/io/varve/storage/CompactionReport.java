// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * What a pass of compaction did.
 *
 * @param keys distinct keys that the pass noted
 * @param complete false if the pass ended early, for lack of memory or at a transaction whose marker is not durable yet
 * @param compactedTo below this offset only the last record of each key is left
 * @param bytesRead of the log, more than once if need be
 * @param bytesWritten to new segments
 * @param records what became of them
 * @param sizeBytesBefore of the segments that were replaced
 * @param sizeBytesAfter of those that took their place
 *     <p><i>immutable</i>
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
     * What a pass found below {@link #compactedTo}.
     *
     * @param removed superseded and aborted records, and expired tombstones
     * @param withoutKey stay where they are: no later record supersedes them
     */
    public record Records(long removed, long withoutKey) {}
}
