// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBuf;
import io.varve.storage.AbortedRange;
import java.util.List;

/**
 * Whole committed batches, as they are stored, and the partition's offsets. The first delivery of a reader may have no batches, even if there
 * are records to read.
 *
 * @param batches the receiver owns the buffer and must release it
 * @param nextOffset the reader's position after these batches
 * @param leaderEpoch the leader epoch of the serving replica
 * @param readNanos how long the read from disk took, or 0 for batches from the tail cache
 * @param aborted for a committed reader, the aborted transactions that have records or their marker among these batches, ascending by first
 *     offset (T16)
 */
public record Delivery(
        ByteBuf batches,
        long nextOffset,
        long highWatermark,
        long logStartOffset,
        int leaderEpoch,
        long readNanos,
        long lastStableOffset,
        List<AbortedRange> aborted) {
    /** The memory that the buffer occupies, which can exceed its size after a read from the disk. */
    public int memoryBytes() {
        return batches.capacity();
    }

    public int sizeBytes() {
        return batches.readableBytes();
    }
}
