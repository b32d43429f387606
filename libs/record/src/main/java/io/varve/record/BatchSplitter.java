// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Predicate;
import org.xerial.snappy.SnappyError;

/** Cuts a compressed batch into {@link BatchPart}s. It holds one part and one decompressed block. <i>Confined to one thread.</i> */
final class BatchSplitter {
    private static final int HEAD_BYTES_MAX = 2 * Varints.INT_BYTES_MAX + 1 + Varints.LONG_BYTES_MAX;

    private final BatchCodec codec;
    private final BlockDecoder decoder;
    private final ByteBuffer batch;
    private final int at;
    private final int maxBytes;

    /** The current record up to its offset delta, which decides where it goes. */
    private final ByteSink head = new ByteSink(HEAD_BYTES_MAX, HEAD_BYTES_MAX);

    private final ByteSink block;
    private int position;
    private long expandedBytes;

    private final ByteSink part;
    private int partRecords;

    private BatchSplitter(BatchCodec codec, BlockDecoder decoder, ByteBuffer batch, int at, int maxBytes) {
        this.codec = codec;
        this.decoder = decoder;
        this.batch = batch;
        this.at = at;
        this.maxBytes = maxBytes;
        this.block = new ByteSink(ByteSink.BLOCK_BYTES, maxBytes);
        this.part = new ByteSink(ByteSink.BLOCK_BYTES, maxBytes);
    }

    static void split(
            BatchCodec codec, ByteBuffer batch, int at, long fromOffset, int maxBytes, Predicate<BatchPart> wantsMore) {
        int length = BatchHeader.sizeInBytes(batch, at) - BatchHeader.SIZE_BYTES;
        ByteBuffer source = batch.slice(at + BatchHeader.SIZE_BYTES, length);
        if (!source.isDirect() && !source.hasArray()) { // Native codecs cannot read a read-only heap buffer.
            source = ByteBuffer.allocate(length).put(source).flip();
        }
        try (BlockDecoder decoder = Compression.open(codec, source, maxBytes, false)) {
            new BatchSplitter(codec, decoder, batch, at, maxBytes).split(fromOffset, wantsMore);
        } catch (IOException | LinkageError | SnappyError e) {
            throw Compression.failure(codec, e);
        }
    }

    private void split(long fromOffset, Predicate<BatchPart> wantsMore) {
        long previous = -1;
        for (int i = 0; i < BatchHeader.recordCount(batch, at); i++) {
            head.clear();
            long sizeBytes = varint(Varints.INT_BYTES_MAX) + head.size();
            head.write(nextByte()); // attributes
            varint(Varints.LONG_BYTES_MAX); // timestamp delta
            long delta = varint(Varints.INT_BYTES_MAX);
            if (sizeBytes < head.size() || delta <= previous || delta > BatchHeader.lastOffsetDelta(batch, at)) {
                throw bad("record " + (i + 1) + " has an invalid length or offset delta");
            }
            previous = delta;
            long offset = BatchHeader.baseOffset(batch, at) + delta;
            if (partRecords > 0 && sizeBytes > part.room() && !wantsMore.test(take(offset, false))) {
                return;
            }
            if (offset >= fromOffset && sizeBytes > maxBytes && !wantsMore.test(take(offset + 1, true))) {
                return;
            }
            finishRecord(sizeBytes - head.size(), offset >= fromOffset && sizeBytes <= maxBytes);
        }
        if (hasMore()) {
            throw bad("the batch has extra bytes after its last record");
        }
        var unused = wantsMore.test(take(BatchHeader.nextOffset(batch, at), false));
    }

    private BatchPart take(long endOffset, boolean isTooLarge) {
        ByteBuffer records = ByteBuffer.wrap(part.array(), 0, part.size());
        BatchPart taken = new BatchPart(batch, at, records, partRecords, endOffset, isTooLarge);
        part.clear();
        partRecords = 0;
        return taken;
    }

    private void finishRecord(long restBytes, boolean keeps) {
        if (keeps) {
            part.write(head.array(), 0, head.size());
            partRecords++;
        }
        for (long left = restBytes; left > 0; ) {
            requireMore();
            int count = (int) Math.min(left, block.size() - position);
            if (keeps) {
                part.write(block.array(), position, count);
            }
            position += count;
            left -= count;
        }
    }

    private long varint(int bytesMax) {
        long raw = 0;
        for (int i = 0; i < bytesMax; i++) {
            byte next = nextByte();
            head.write(next);
            raw |= (next & 0x7fL) << (7 * i);
            if (next >= 0) {
                return Varints.unzigzag(raw);
            }
        }
        throw bad("a varint has more than " + bytesMax + " bytes");
    }

    private byte nextByte() {
        requireMore();
        return block.array()[position++];
    }

    private void requireMore() {
        if (!hasMore()) {
            throw bad("a record is missing or truncated");
        }
    }

    /** Decompresses the next block if this one is used up. */
    private boolean hasMore() {
        while (position == block.size()) {
            block.clear();
            position = 0;
            try {
                if (!decoder.next(block)) {
                    return false;
                }
            } catch (IOException | RuntimeException e) {
                throw Compression.failure(codec, e);
            }
            expandedBytes += block.size();
            long expandedBytesMax = BatchCheck.expandedBytesMax(BatchHeader.sizeInBytes(batch, at));
            if (expandedBytes > expandedBytesMax) { // It bounds the time, also without record.validation.
                throw ByteSink.tooLarge(expandedBytesMax);
            }
        }
        return true;
    }

    private static InvalidBatchException bad(String detail) {
        return new InvalidBatchException(BatchCheck.Kind.BAD_RECORD, detail);
    }
}
