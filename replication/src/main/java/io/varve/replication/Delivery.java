// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBuf;

/**
 * Something for a reader: whole committed batches as stored, or none when only the numbers are news.
 *
 * @param batches owned by the receiver, who releases it; empty for numbers only
 * @param nextOffset where the reader is after these batches
 * @param leaderEpoch of the leader that answers
 * @param readNanos how long it took to find them; next to nothing in memory
 */
public record Delivery(
        ByteBuf batches, long nextOffset, long highWatermark, long logStartOffset, int leaderEpoch, long readNanos) {
    /** The memory that the buffer occupies, which can exceed its size after a read from the disk. */
    public int memoryBytes() {
        return batches.capacity();
    }

    public int sizeBytes() {
        return batches.readableBytes();
    }
}
