// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import java.util.List;

/**
 * Records that one worker has acquired from one partition. The receiver takes one reference to each batch.
 *
 * @param batches whole batches in offset order, which contain the acquired records and perhaps others
 * @param ranges the acquired records in offset order; every offset in a range has a record
 * @param lockMillis the time until the locks expire
 */
public record Grant(List<QueueBatch> batches, List<Range> ranges, Receipt receipt, int lockMillis) {
    /** Consecutive offsets, including the last, that have the same delivery count. The first delivery has the count 1. */
    public record Range(long firstOffset, long lastOffset, int deliveryCount) {
        public int count() {
            return (int) (lastOffset - firstOffset + 1);
        }
    }

    public int recordCount() {
        int count = 0;
        for (Range range : ranges) {
            count += range.count();
        }
        return count;
    }

    public long sizeBytes() {
        long bytes = 0;
        for (QueueBatch batch : batches) {
            bytes += batch.sizeBytes();
        }
        return bytes;
    }

    public void release() {
        batches.forEach(QueueBatch::release);
    }
}
