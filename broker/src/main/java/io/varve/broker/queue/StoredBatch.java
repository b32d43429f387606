// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.broker.data.BatchCursor;
import io.varve.queue.core.BatchContents;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueueBatch;
import io.varve.queue.core.QueueSettings;
import io.varve.queue.scan.BatchScanner;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.BatchSlicer;
import io.varve.record.CodecMissingException;
import io.varve.record.InvalidBatchException;
import io.varve.storage.AbortedRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** One batch within the buffer of a read. One thread uses it at a time; {@link #retain} and {@link #release} are thread-safe. */
final class StoredBatch implements QueueBatch {
    /** Smaller batches are always sent whole (Q10). */
    static final int SLICE_ABOVE_BYTES = 4 << 10;

    /** A batch is sliced if at most this fraction of its records is acquired. */
    private static final int SLICE_DIVISOR = 4;

    /** Slicing runs on the queue loop, so a batch that is larger when decompressed is sent whole. */
    private static final int SLICE_BYTES_MAX = 2 << 20;

    /** The heap that all slicers of a node may occupy. Above it, batches are sent whole. */
    private static final long SLICERS_BYTES_MAX = 16 << 20;

    private static final int CHECK_ON_LOOP_BYTES_MAX = 64 << 10;

    private final ByteBuf read;
    private final int at;
    private final int sizeBytes;
    private final long baseOffset;
    private final long lastOffset;
    private final int leaderEpoch;
    private final int recordCount;
    private final AtomicLong slicersBytes;
    private final IntConsumer onReleased;
    private final AtomicInteger references = new AtomicInteger(1);
    private @Nullable BatchContents contents; // null until it is scanned
    private @Nullable BatchSlicer slicer;
    private boolean isUnsliceable;

    private StoredBatch(ByteBuf read, int at, ByteBuffer header, AtomicLong slicersBytes, IntConsumer onReleased) {
        this.read = read.retain();
        this.at = at;
        this.sizeBytes = BatchHeader.sizeInBytes(header, 0);
        this.baseOffset = BatchHeader.baseOffset(header, 0);
        this.lastOffset = BatchHeader.lastOffset(header, 0);
        this.leaderEpoch = BatchHeader.partitionLeaderEpoch(header, 0);
        this.recordCount = BatchHeader.recordCount(header, 0);
        this.slicersBytes = slicersBytes;
        this.onReleased = onReleased;
    }

    /**
     * Splits a read into its batches by their headers. The caller keeps its reference to the buffer.
     *
     * @param slicersBytes counts the heap of all slicers on the node
     * @param onReleased receives the size of each batch when its last reference is released
     */
    static List<StoredBatch> split(
            ByteBuf read,
            List<AbortedRange> aborted,
            QueueSettings.Mode mode,
            AtomicLong slicersBytes,
            IntConsumer onReleased) {
        List<StoredBatch> batches = new ArrayList<>();
        for (var cursor = new BatchCursor(read, aborted); cursor.next(); ) {
            ByteBuffer header = cursor.header();
            StoredBatch batch = new StoredBatch(read, cursor.start(), header, slicersBytes, onReleased);
            if (cursor.isAborted()) {
                batch.contents = BatchContents.Whole.NONE; // Q19
            } else if (!BatchScanner.needsScan(header, 0, mode) && isCheapToCheck(header)) {
                batch.scan(mode);
            }
            batches.add(batch);
        }
        return batches;
    }

    /** Checking a small, uncompressed batch on the loop costs less than handing it to the scan pool. */
    private static boolean isCheapToCheck(ByteBuffer header) {
        return BatchHeader.codec(header, 0) == BatchCodec.NONE
                && BatchHeader.sizeInBytes(header, 0) <= CHECK_ON_LOOP_BYTES_MAX;
    }

    boolean needsScan() {
        return contents == null;
    }

    /** @throws CodecMissingException if this process cannot use the batch's codec */
    void scan(QueueSettings.Mode mode) {
        if (contents == null) {
            ByteBuffer bytes = bytes();
            contents = BatchScanner.contents(bytes, 0, mode);
            // Q10: a worker cannot be relied on to reject records that it cannot parse.
            if (contents == BatchContents.Whole.ALL
                    && !BatchScanner.needsScan(bytes, 0, mode)
                    && BatchScanner.isMalformed(bytes, 0)) {
                contents = BatchContents.Whole.UNREADABLE;
            }
        }
    }

    private ByteBuffer bytes() {
        return read.nioBuffer(at, sizeBytes).slice();
    }

    /** Returns the bytes to send for a grant, which the caller owns. Whole batches are not copied. The grant keeps its references. */
    static ByteBuf toSend(Grant grant) {
        List<ByteBuf> parts = new ArrayList<>();
        StoredBatch first = null; // of the whole batches that lie next to each other in one read
        int length = 0;
        for (QueueBatch next : grant.batches()) {
            StoredBatch batch = (StoredBatch) next;
            ByteBuffer slice = batch.slice(grant.ranges());
            if (first != null && (slice != null || batch.read != first.read || batch.at != first.at + length)) {
                parts.add(first.read.retainedSlice(first.at, length));
                first = null;
            }
            if (slice != null) {
                parts.add(Unpooled.wrappedBuffer(slice));
            } else if (first == null) {
                first = batch;
                length = batch.sizeBytes;
            } else {
                length += batch.sizeBytes;
            }
        }
        if (first != null) {
            parts.add(first.read.retainedSlice(first.at, length));
        }
        return parts.size() == 1
                ? parts.get(0)
                : Unpooled.wrappedBuffer(Integer.MAX_VALUE, parts.toArray(ByteBuf[]::new));
    }

    /** Returns a batch with only the acquired records, or null if the whole batch should be sent (Q10). */
    private @Nullable ByteBuffer slice(List<Grant.Range> ranges) {
        if (sizeBytes <= SLICE_ABOVE_BYTES || sizeBytes > SLICE_BYTES_MAX || isUnsliceable) {
            return null;
        }
        long acquired = 0;
        long[] pairs = new long[2];
        int length = 0;
        for (Grant.Range range : ranges) {
            long count = Math.min(range.lastOffset(), lastOffset) - Math.max(range.firstOffset(), baseOffset) + 1;
            if (count > 0) {
                pairs = length < pairs.length ? pairs : Arrays.copyOf(pairs, 2 * length);
                pairs[length++] = range.firstOffset();
                pairs[length++] = range.lastOffset();
                acquired += count;
            }
        }
        pairs = Arrays.copyOf(pairs, length);
        BatchSlicer index = acquired * SLICE_DIVISOR <= recordCount ? slicer() : null;
        return index != null && index.sizeBytes(pairs) < sizeBytes ? index.slice(pairs) : null;
    }

    private @Nullable BatchSlicer slicer() {
        if (slicer == null && slicersBytes.get() < SLICERS_BYTES_MAX) {
            try {
                slicer = BatchSlicer.of(bytes(), 0, SLICE_BYTES_MAX);
                slicersBytes.addAndGet(slicer.heapBytes());
            } catch (InvalidBatchException | CodecMissingException unreadable) {
                isUnsliceable = true; // The worker may still be able to read it.
            }
        }
        return slicer;
    }

    @Override
    public long baseOffset() {
        return baseOffset;
    }

    @Override
    public long lastOffset() {
        return lastOffset;
    }

    @Override
    public int leaderEpoch() {
        return leaderEpoch;
    }

    @Override
    public int sizeBytes() {
        return sizeBytes;
    }

    @Override
    public BatchContents contents() {
        return Objects.requireNonNull(contents);
    }

    @Override
    public void retain() {
        references.incrementAndGet();
    }

    @Override
    public void release() {
        int left = references.decrementAndGet();
        if (left < 0) {
            throw new IllegalStateException("the batch at offset " + baseOffset + " was released too often");
        }
        if (left == 0) {
            if (slicer != null) {
                slicersBytes.addAndGet(-slicer.heapBytes());
            }
            read.release();
            onReleased.accept(sizeBytes);
        }
    }
}
