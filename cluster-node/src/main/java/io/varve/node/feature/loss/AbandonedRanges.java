// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.loss;

import io.varve.metadata.image.AbandonedRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.record.TransactionMarker;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Has this node's replicas fill the ranges that the metadata lists as abandoned, also those that are intact here (H13). <i>Not thread-safe.</i> */
public final class AbandonedRanges {
    private static final long FILLER_OFFSETS_MAX = Integer.MAX_VALUE - 1;

    private final BiConsumer<LogId, ByteBuffer> fill;
    private Map<PartitionLog, List<AbandonedRange>> requested = new IdentityHashMap<>();

    /** @param fill replaces the offsets that the batches cover; it is idempotent, and retries by itself */
    public AbandonedRanges(BiConsumer<LogId, ByteBuffer> fill) {
        this.fill = fill;
    }

    /** Requests each range until it is committed in a log, and again while it has a hole. Call it periodically, with all logs of the node. */
    public void apply(MetadataImage image, Iterable<PartitionLog> logs) {
        Map<PartitionLog, List<AbandonedRange>> next = new IdentityHashMap<>();
        for (PartitionLog log : logs) {
            List<AbandonedRange> ranges = image.topic(log.id().topicId())
                    .<List<AbandonedRange>>map(topic -> topic.abandoned(log.id().partition()))
                    .orElse(List.of());
            long committed = log.highWatermarkCheckpoint();
            for (AbandonedRange range : ranges) {
                if (!requested.getOrDefault(log, List.of()).contains(range)
                        || log.holes().stream().anyMatch(hole -> range.overlaps(hole.baseOffset(), hole.endOffset()))) {
                    fill.accept(log.id(), fillers(range));
                }
                // Until the range is committed here, the log may still copy it from a leader that has not filled it.
                if (range.endOffset() <= committed) {
                    next.computeIfAbsent(log, any -> new ArrayList<>()).add(range);
                }
            }
        }
        requested = next;
    }

    /** Returns the range's markers, followed by empty batches (X8). They have no timestamps, so they affect neither retention nor lookups by time. */
    public static ByteBuffer fillers(AbandonedRange range) {
        List<ByteBuffer> batches = new ArrayList<>();
        long offset = range.baseOffset();
        for (AbandonedRange.Marker one : range.markers()) {
            ByteBuffer marker = new TransactionMarker(
                            one.producerId(), one.producerEpoch(), one.commit(), one.coordinatorEpoch())
                    .encode(BatchTimes.NO_TIMESTAMP);
            BatchHeader.assign(marker, 0, offset++, range.leaderEpoch());
            batches.add(marker);
        }
        for (; offset < range.endOffset(); offset += FILLER_OFFSETS_MAX) {
            long end = Math.min(range.endOffset(), offset + FILLER_OFFSETS_MAX);
            batches.add(BatchFilter.empty(offset, end, range.leaderEpoch(), BatchTimes.NO_TIMESTAMP));
        }
        ByteBuffer all = ByteBuffer.allocate(
                batches.stream().mapToInt(ByteBuffer::remaining).sum());
        batches.forEach(all::put);
        return all.flip();
    }
}
