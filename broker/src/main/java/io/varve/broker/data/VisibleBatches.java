// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.record.BatchHeader;
import io.varve.replication.Delivery;
import io.varve.storage.AbortedRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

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
        ByteBuffer bytes = stored.nioBuffer();
        Map<Long, NavigableMap<Long, Long>> aborted = byProducer(delivery.aborted());
        List<ByteBuf> runs = new ArrayList<>();
        int runStart = 0;
        int lastEpoch = 0;
        for (int at = 0; at < bytes.limit(); ) {
            int end = at + BatchHeader.sizeInBytes(bytes, at);
            if (isAborted(aborted, bytes, at)) {
                if (at > runStart) {
                    runs.add(stored.retainedSlice(stored.readerIndex() + runStart, at - runStart));
                }
                runStart = end;
                lastEpoch = BatchHeader.partitionLeaderEpoch(bytes, at);
            }
            at = end;
        }
        boolean endsVisibly = runStart < bytes.limit();
        if (endsVisibly) {
            runs.add(stored.retainedSlice(stored.readerIndex() + runStart, bytes.limit() - runStart));
        }
        return new VisibleBatches(
                Unpooled.wrappedBuffer(Integer.MAX_VALUE, runs.toArray(ByteBuf[]::new)),
                endsVisibly ? 0 : delivery.nextOffset(),
                endsVisibly ? 0 : lastEpoch);
    }

    /** Maps each producer's first offsets to the offsets of their markers. */
    public static Map<Long, NavigableMap<Long, Long>> byProducer(List<AbortedRange> ranges) {
        Map<Long, NavigableMap<Long, Long>> found = new HashMap<>();
        for (AbortedRange range : ranges) {
            found.computeIfAbsent(range.producerId(), id -> new TreeMap<>())
                    .put(range.firstOffset(), range.markerOffset());
        }
        return found;
    }

    /** Whether a batch belongs to one of the ranges that {@link #byProducer} has mapped. Only its header is read. */
    public static boolean isAborted(Map<Long, NavigableMap<Long, Long>> aborted, ByteBuffer bytes, int at) {
        NavigableMap<Long, Long> ranges =
                BatchHeader.isTransactional(bytes, at) ? aborted.get(BatchHeader.producerId(bytes, at)) : null;
        if (ranges == null) {
            return false;
        }
        long offset = BatchHeader.baseOffset(bytes, at);
        Map.Entry<Long, Long> range = ranges.floorEntry(offset);
        return range != null && offset < range.getValue();
    }
}
