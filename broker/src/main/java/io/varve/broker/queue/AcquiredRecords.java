// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import io.netty.buffer.ByteBuf;
import io.varve.queue.core.Ack;
import io.varve.queue.core.Grant;
import io.varve.queue.core.Receipt;
import java.util.List;
import java.util.UUID;

/**
 * Records that a worker has acquired from one partition. The receiver releases the buffer, and reports its size to {@link QueueSession#flushed}.
 *
 * @param batches batches in offset order, which contain the acquired records and perhaps others
 * @param sizeBytes the size of the batches
 * @param ranges the acquired records in offset order
 * @param lockMillis the time until the locks expire
 */
public record AcquiredRecords(
        UUID topicId,
        int partition,
        ByteBuf batches,
        int sizeBytes,
        List<Grant.Range> ranges,
        Receipt receipt,
        int lockMillis) {
    /** Returns the acknowledgements that end all these locks without a failure. */
    public List<Ack> returnAll() {
        return ranges.stream()
                .map(range -> Ack.of(range.firstOffset(), range.lastOffset(), Ack.Action.RETURN, receipt))
                .toList();
    }
}
