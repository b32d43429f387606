// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.netty.buffer.ByteBuf;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.KeyCursor;
import io.varve.record.LogRecord;
import io.varve.replication.Delivery;
import io.varve.storage.AbortedRange;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Walks the whole batches in a buffer, and knows which of them belong to aborted transactions (T16). It views one batch at a time, because
 * Netty copies a delivery from the tail cache to give one view of all its chunks. The buffer stays the caller's. <i>Confined to one thread.</i>
 */
public final class BatchCursor {
    private final ByteBuf batches;

    /** For each producer, the offsets of its abort markers by the first offsets of their transactions. */
    private final Map<Long, NavigableMap<Long, Long>> aborted = new HashMap<>();

    private int start;
    private int end;
    private @Nullable ByteBuffer header;
    private @Nullable BatchReader records;

    /** The cursor begins before the first batch. */
    public BatchCursor(ByteBuf batches, List<AbortedRange> abortedRanges) {
        this.batches = batches;
        this.end = batches.readerIndex();
        for (AbortedRange range : abortedRanges) {
            aborted.computeIfAbsent(range.producerId(), _ -> new TreeMap<>())
                    .put(range.firstOffset(), range.markerOffset());
        }
    }

    public BatchCursor(Delivery delivery) {
        this(delivery.batches(), delivery.aborted());
    }

    /** Moves to the next batch, or returns false and stays at the last one. */
    public boolean next() {
        if (end == batches.writerIndex()) {
            return false;
        }
        start = end;
        header = batches.nioBuffer(start, BatchHeader.SIZE_BYTES);
        end += BatchHeader.sizeInBytes(header, 0);
        records = null;
        return true;
    }

    /** Returns the index in the buffer at which the batch begins. */
    public int start() {
        return start;
    }

    public int sizeBytes() {
        return end - start;
    }

    /** Returns a view of the batch's header, which begins at index 0. */
    public ByteBuffer header() {
        return Objects.requireNonNull(header);
    }

    /** Returns a view of the whole batch. */
    public ByteBuffer batch() {
        return batches.nioBuffer(start, sizeBytes());
    }

    public long baseOffset() {
        return BatchHeader.baseOffset(header(), 0);
    }

    public long endOffset() {
        return BatchHeader.nextOffset(header(), 0);
    }

    public int leaderEpoch() {
        return BatchHeader.partitionLeaderEpoch(header(), 0);
    }

    public boolean isAborted() {
        NavigableMap<Long, Long> ranges =
                BatchHeader.isTransactional(header(), 0) ? aborted.get(BatchHeader.producerId(header(), 0)) : null;
        Map.Entry<Long, Long> range = ranges == null ? null : ranges.floorEntry(baseOffset());
        return range != null && baseOffset() < range.getValue();
    }

    /** Returns whether the batch is uncompressed, has records for readers, and none with this key. That is much cheaper than decoding them. */
    public boolean lacksKey(byte[] key) {
        if (BatchHeader.codec(header(), 0) != BatchCodec.NONE || BatchHeader.isControl(header(), 0) || isAborted()) {
            return false;
        }
        KeyCursor keys = KeyCursor.of(batch(), 0, 0);
        while (keys.next()) {
            if (keys.hasKey(key)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the batch's next record at or after the offset, or null if there is none. A marker and an aborted batch have none.
     *
     * @param expandedBytesMax the most that is decompressed at once
     * @throws io.varve.record.InvalidBatchException if the batch is corrupt or too large
     */
    public @Nullable LogRecord nextRecord(long offset, int expandedBytesMax) {
        if (records == null) {
            if (isAborted()) {
                return null;
            }
            records = BatchReader.inParts(batch(), expandedBytesMax, offset);
        }
        while (records.hasNext()) {
            LogRecord record = records.next();
            if (record.offset() >= offset) {
                return record;
            }
        }
        return null;
    }
}
