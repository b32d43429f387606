// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * The records of a run of whole batches, in order. Each batch is checked with its CRC before its first record is given out; a compressed batch is
 * decompressed into at most {@code maxDecompressedBytes}, whatever sizes it declares: at once, or {@linkplain #inParts in parts}.
 *
 * <p>{@link #hasNext} and {@link #next} throw {@link InvalidBatchException} at a bad batch; records of earlier batches stay valid. The buffer's position
 * and limit are not moved, but it must not be read with relative calls by another thread meanwhile. Confined to one thread.
 */
public final class BatchReader implements Iterator<LogRecord> {
    private final ByteBuffer bytes;
    private final int maxDecompressedBytes;
    private final boolean withControl;
    private final boolean isInParts;
    private final int end;

    // Invariant: nextBatchAt is the start of the batch that has the next part
    private int nextBatchAt;
    private long nextOffset;

    // The open batch; recordsLeft == 0 when there is none
    private @Nullable RecordCursor cursor;
    private int recordsLeft;
    private int openAt;
    private int minOffsetDelta;
    private long partEndOffset;

    private BatchReader(ByteBuffer run, int maxDecompressedBytes, boolean withControl, boolean isInParts) {
        this.bytes = run.duplicate();
        this.maxDecompressedBytes = maxDecompressedBytes;
        this.withControl = withControl;
        this.isInParts = isInParts;
        this.nextBatchAt = run.position();
        this.end = run.limit();
        this.nextOffset = run.remaining() < Long.BYTES ? 0 : BatchHeader.baseOffset(run, run.position());
    }

    /** What an application sees: control batches are skipped. Reads from position to limit. */
    public static BatchReader of(ByteBuffer run, int maxDecompressedBytes) {
        return new BatchReader(run, maxDecompressedBytes, false, false);
    }

    /**
     * Like {@link #of}, but the limit applies to each {@link BatchPart}, so only a single record can exceed it.
     *
     * @param fromOffset records before it may be left out
     */
    public static BatchReader inParts(ByteBuffer run, int maxDecompressedBytes, long fromOffset) {
        BatchReader reader = new BatchReader(run, maxDecompressedBytes, false, true);
        reader.partEndOffset = fromOffset;
        return reader;
    }

    /** Everything, for tools and coordinators; {@link #isControl} tells which records are the cluster's. */
    public static BatchReader withControl(ByteBuffer run, int maxDecompressedBytes) {
        return new BatchReader(run, maxDecompressedBytes, true, false);
    }

    @Override
    public boolean hasNext() {
        while (recordsLeft == 0) {
            if (nextBatchAt == end) {
                return false;
            }
            openBatch();
        }
        return true;
    }

    @Override
    public LogRecord next() {
        if (!hasNext() || cursor == null) {
            throw new NoSuchElementException();
        }
        LogRecord record = cursor.read(
                BatchHeader.baseOffset(bytes, openAt),
                minOffsetDelta,
                BatchHeader.lastOffsetDelta(bytes, openAt),
                BatchHeader.baseTimestamp(bytes, openAt),
                BatchHeader.timestampType(bytes, openAt) == TimestampType.LOG_APPEND_TIME
                        ? (Long) BatchHeader.maxTimestamp(bytes, openAt)
                        : null);
        minOffsetDelta = (int) (record.offset() - BatchHeader.baseOffset(bytes, openAt)) + 1;
        nextOffset = record.offset() + 1;
        if (--recordsLeft == 0) {
            closeBatch(cursor);
        }
        return record;
    }

    /**
     * Where to go on reading: the offset after everything given out or skipped so far. After the last record of a batch this is the batch's end, which
     * may be further than the record's offset + 1.
     */
    public long nextOffset() {
        return nextOffset;
    }

    /** Whether the record last given out is of a control batch. */
    public boolean isControl() {
        return BatchHeader.isControl(bytes, openAt);
    }

    /** Returns the marker that the last returned record contains, or null if it is a data record. */
    public @Nullable TransactionMarker marker() {
        return TransactionMarker.decode(bytes, openAt);
    }

    /** Returns whether the last returned record belongs to a transaction. A marker does. */
    public boolean isTransactional() {
        return BatchHeader.isTransactional(bytes, openAt);
    }

    /** Returns the producer id of the last returned record, or {@link BatchHeader#NO_PRODUCER_ID}. */
    public long producerId() {
        return BatchHeader.producerId(bytes, openAt);
    }

    /** Returns the producer epoch of the last returned record, or {@link BatchHeader#NO_PRODUCER_EPOCH}. */
    public short producerEpoch() {
        return BatchHeader.producerEpoch(bytes, openAt);
    }

    private void openBatch() {
        int at = nextBatchAt;
        BatchCheck check = BatchCheck.check(bytes, at, end - at, Integer.MAX_VALUE);
        if (!check.isValid()) {
            throw new InvalidBatchException(check.kind(), "batch at byte " + at + ": " + check.detail());
        }
        int batchEnd = at + BatchHeader.sizeInBytes(bytes, at);
        int count = BatchHeader.recordCount(bytes, at);
        if (count == 0 || (BatchHeader.isControl(bytes, at) && !withControl)) {
            nextOffset = BatchHeader.nextOffset(bytes, at);
        } else if (isInParts) {
            openPart(at);
            batchEnd = partEndOffset < BatchHeader.nextOffset(bytes, at) ? at : batchEnd;
        } else {
            open(at, RecordCursor.of(bytes, at, maxDecompressedBytes), count, BatchHeader.nextOffset(bytes, at));
        }
        nextBatchAt = batchEnd;
    }

    private void openPart(int at) {
        BatchPart part = BatchPart.of(bytes, at, partEndOffset, maxDecompressedBytes);
        if (part.isTooLarge()) {
            throw ByteSink.tooLarge(maxDecompressedBytes);
        }
        open(at, part.cursor(), part.count(), part.endOffset());
        if (recordsLeft == 0) { // Compaction has removed the remaining records.
            nextOffset = partEndOffset;
        }
    }

    private void open(int at, RecordCursor records, int count, long endOffset) {
        cursor = records;
        openAt = at;
        recordsLeft = count;
        minOffsetDelta = 0;
        partEndOffset = endOffset;
    }

    private void closeBatch(RecordCursor open) {
        if (!open.isAtEnd()) {
            throw new InvalidBatchException(
                    BatchCheck.Kind.BAD_RECORD,
                    "the batch has extra bytes after the last of its " + BatchHeader.recordCount(bytes, openAt)
                            + " records");
        }
        nextOffset = partEndOffset;
        cursor = null;
    }
}
