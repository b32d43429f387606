// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.replication.Delivery;
import java.util.ArrayList;
import java.util.List;

/**
 * What a native reader gets of a delivery: its batches without those of aborted transactions (T16). Only headers are read, and no record is copied.
 *
 * @param batches a view of the delivery's buffer
 * @param nextOffset the offset after the delivery if its last batch was left out; otherwise 0
 * @param previousEpoch the leader epoch of that batch
 */
public record VisibleBatches(ByteBuf batches, long nextOffset, int previousEpoch) {
    /** The caller owns one reference to the result's buffer, and keeps its reference to the delivery's. */
    public static VisibleBatches of(Delivery delivery) {
        ByteBuf stored = delivery.batches();
        List<ByteBuf> runs = new ArrayList<>();
        int runStart = stored.readerIndex();
        int lastEpoch = 0;
        for (var cursor = new BatchCursor(delivery); cursor.next(); ) {
            if (cursor.isAborted()) {
                if (cursor.start() > runStart) {
                    runs.add(stored.retainedSlice(runStart, cursor.start() - runStart));
                }
                runStart = cursor.start() + cursor.sizeBytes();
                lastEpoch = cursor.leaderEpoch();
            }
        }
        boolean endsVisibly = runStart < stored.writerIndex();
        if (endsVisibly) {
            runs.add(stored.retainedSlice(runStart, stored.writerIndex() - runStart));
        }
        return new VisibleBatches(
                Unpooled.wrappedBuffer(Integer.MAX_VALUE, runs.toArray(ByteBuf[]::new)),
                endsVisibly ? 0 : delivery.nextOffset(),
                endsVisibly ? 0 : lastEpoch);
    }
}
