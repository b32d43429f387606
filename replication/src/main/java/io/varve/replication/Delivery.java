// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBuf;
import io.varve.storage.AbortedRange;
import java.util.List;

/**
 * Something for a reader: whole committed batches as stored, or none when only the numbers are news.
 *
 * @param batches owned by the receiver, who releases it; empty for numbers only
 * @param nextOffset where the reader is after these batches
 * @param leaderEpoch of the leader that answers
 * @param readNanos how long it took to find them; next to nothing in memory
 * @param aborted for a committed reader, the aborted transactions that have records or their marker among these batches, ascending by first offset (T16)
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
