// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Consecutive records of a batch, without compression. A stored batch can expand to more than a reader may hold
 * ({@link BatchCheck#expandedBytesMax}), and then has several parts. Every other batch is one part. <i>Immutable.</i>
 */
public final class BatchPart {
    private final ByteBuffer batch;
    private final int at;
    private final ByteBuffer records;
    private final int count;
    private final long endOffset;
    private final boolean isTooLarge;

    /** @param records from its position to its limit */
    BatchPart(ByteBuffer batch, int at, ByteBuffer records, int count, long endOffset, boolean isTooLarge) {
        this.batch = batch;
        this.at = at;
        this.records = records;
        this.count = count;
        this.endOffset = endOffset;
        this.isTooLarge = isTooLarge;
    }

    /**
     * Returns the whole batch if its records fit into {@code maxBytes}, and otherwise as many as fit from an offset on. Each call decompresses
     * from the start of the batch.
     *
     * @throws InvalidBatchException if the batch is malformed, or TOO_LARGE if it expands too far even for parts
     * @throws CodecMissingException if this process cannot use the codec
     */
    public static BatchPart of(ByteBuffer batch, int at, long fromOffset, int maxBytes) {
        List<BatchPart> first = new ArrayList<>(1);
        read(batch, at, fromOffset, maxBytes, part -> !first.add(part));
        return first.get(0);
    }

    /** Passes on one part after the other, until {@code wantsMore} returns false. A part is valid until the next. It throws as {@link #of} does. */
    public static void read(ByteBuffer batch, int at, long fromOffset, int maxBytes, Predicate<BatchPart> wantsMore) {
        BatchCodec codec = BatchHeader.codec(batch, at);
        int from = at + BatchHeader.SIZE_BYTES;
        int length = BatchHeader.sizeInBytes(batch, at) - BatchHeader.SIZE_BYTES;
        ByteBuffer records;
        if (codec == null || codec == BatchCodec.NONE || length == 0) {
            records = batch.duplicate().limit(from + length).position(from);
        } else {
            try {
                records = Compression.decompress(codec, batch, from, length, maxBytes);
            } catch (InvalidBatchException e) {
                if (e.kind() != BatchCheck.Kind.TOO_LARGE) {
                    throw e;
                }
                BatchSplitter.split(codec, batch, at, fromOffset, maxBytes, wantsMore);
                return;
            }
        }
        int count = BatchHeader.recordCount(batch, at);
        var unused = wantsMore.test(new BatchPart(batch, at, records, count, BatchHeader.nextOffset(batch, at), false));
    }

    public KeyCursor keys() {
        return new KeyCursor(batch, at, records, records.position(), records.limit(), count);
    }

    RecordCursor cursor() {
        return new RecordCursor(records, records.position(), records.limit());
    }

    int count() {
        return count;
    }

    /** Returns where the next part begins, or the end of the batch. */
    public long endOffset() {
        return endOffset;
    }

    /** Returns whether this part is empty because it stands for one record that alone exceeds the limit. */
    public boolean isTooLarge() {
        return isTooLarge;
    }
}
