// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Builds batches that contain only some records of one stored batch. The batch is parsed once, and each slice then takes time in proportion to its own
 * size.
 *
 * <p>A slice is uncompressed, and otherwise looks like the result of compaction: its records keep their bytes, offsets and timestamps, and its header
 * still spans all offsets of the original.
 *
 * <p>The slicer reads an uncompressed batch in place, so the caller must keep that memory valid and unchanged. <i>Thread-safe.</i>
 */
public final class BatchSlicer {
    private final ByteBuffer header;
    private final ByteBuffer records;
    private final boolean ownsRecords;
    private final int[] offsetDeltas;
    /** Where each record begins in {@link #records}, followed by the end of the last one. */
    private final int[] positions;

    private BatchSlicer(ByteBuffer batch, int at, KeyCursor cursor) {
        header = ByteBuffer.allocate(BatchHeader.SIZE_BYTES).put(0, batch, at, BatchHeader.SIZE_BYTES);
        ownsRecords = cursor.memory() != batch;
        records = cursor.memory().duplicate();
        offsetDeltas = new int[cursor.recordCount()];
        positions = new int[offsetDeltas.length + 1];
        long baseOffset = BatchHeader.baseOffset(header, 0);
        for (int i = 0; cursor.next(); i++) {
            offsetDeltas[i] = (int) (cursor.offset() - baseOffset);
            positions[i] = cursor.recordAt();
            positions[i + 1] = cursor.recordEnd();
        }
    }

    /**
     * Indexes a batch that {@link BatchCheck} has found valid.
     *
     * @throws InvalidBatchException if its records are malformed, or exceed {@code maxDecompressedBytes}
     * @throws CodecMissingException if this process cannot use the codec
     */
    public static BatchSlicer of(ByteBuffer batch, int at, int maxDecompressedBytes) {
        return new BatchSlicer(batch, at, KeyCursor.of(batch, at, maxDecompressedBytes));
    }

    /** Returns the heap that this slicer occupies in addition to the batch: its index, and the records if it had to decompress them. */
    public long heapBytes() {
        long indexBytes = (long) Integer.BYTES * (offsetDeltas.length + positions.length);
        return BatchHeader.SIZE_BYTES + indexBytes + (ownsRecords ? records.capacity() : 0);
    }

    /** Returns the size that {@link #slice} would have. For a compressed batch it can exceed the size of the whole batch. */
    public int sizeBytes(long... ranges) {
        if (ranges.length % 2 != 0) {
            throw new IllegalArgumentException("ranges must be pairs of offsets, but there are " + ranges.length);
        }
        int size = BatchHeader.SIZE_BYTES;
        for (int i = 0; i < ranges.length; i += 2) {
            if (ranges[i] > ranges[i + 1] || (i > 0 && ranges[i] <= ranges[i - 1])) {
                throw new IllegalArgumentException("ranges must ascend without overlap: " + Arrays.toString(ranges));
            }
            size += positions[countThrough(ranges[i + 1])] - positions[countBelow(ranges[i])];
        }
        return size;
    }

    /**
     * Builds the batch with the records of these ranges. Offsets that have no record in this batch are ignored.
     *
     * @param ranges the first and the last offset of each range, ascending and without overlap
     * @return a heap buffer from position 0 to limit
     */
    public ByteBuffer slice(long... ranges) {
        ByteBuffer slice = ByteBuffer.allocate(sizeBytes(ranges));
        slice.put(0, header, 0, BatchHeader.SIZE_BYTES);
        int at = BatchHeader.SIZE_BYTES;
        int count = 0;
        for (int i = 0; i < ranges.length; i += 2) {
            int first = countBelow(ranges[i]);
            int end = countThrough(ranges[i + 1]);
            int length = positions[end] - positions[first];
            slice.put(at, records, positions[first], length);
            at += length;
            count += end - first;
        }
        slice.putShort(BatchHeader.ATTRIBUTES_AT, (short) (BatchHeader.attributes(slice, 0) & ~BatchHeader.CODEC_MASK));
        return BatchFilter.finished(slice, count);
    }

    private int countBelow(long offset) {
        return offset <= BatchHeader.baseOffset(header, 0) ? 0 : countThrough(offset - 1);
    }

    /** Returns the number of records whose offset is at most this one. */
    private int countThrough(long offset) {
        long baseOffset = BatchHeader.baseOffset(header, 0);
        if (offset < baseOffset) {
            return 0;
        }
        int index = Arrays.binarySearch(offsetDeltas, (int) Math.min(offset - baseOffset, Integer.MAX_VALUE));
        return index >= 0 ? index + 1 : -index - 1;
    }
}
