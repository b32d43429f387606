// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.SnappyError;

/**
 * Checks that consumers can read the records of a produced batch, whose format {@link RecordCursor} describes. It holds one decompressed block
 * at a time, and allocates nothing per record. Its methods take a batch at index 0 that has passed {@link BatchCheck#checkProduced}, and do not
 * change it. <i>Thread-safe.</i>
 */
public final class RecordCheck {
    private static final ArraySource OUTPUT = new ThreadArray();
    private static final int NULL_LENGTH = -1;

    /** A record has a condition that its topic would ignore. */
    public static final class ConditionFound extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private ConditionFound(String message) {
            super(message);
        }
    }

    /** A record exceeds {@link Rules#recordBytesMax}. */
    public static final class RecordTooLarge extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private RecordTooLarge(String message) {
            super(message);
        }
    }

    /**
     * What a topic demands of each record, beyond the format.
     *
     * @param requiresKeys whether a record without a key is refused, as in a compacted topic
     * @param withoutConditions the topic's name, if a {@link KeyCondition} that names it is refused
     * @param recordBytesMax the largest uncompressed size
     */
    public record Rules(boolean requiresKeys, @Nullable String withoutConditions, int recordBytesMax) {}

    private record Blocks(BlockDecoder decoder, ByteSink sink, int recordBytesMax, long expandedBytesMax) {}

    private final ByteBuffer batch;
    private final int count;
    private final @Nullable Blocks blocks;
    private final Rules rules;

    private ByteBuffer block;
    private int position;
    private int blockEnd;
    private long bytesBeforeBlock;
    private int index;
    private int recordBytes;
    private long recordEnd;

    /** @param blocks null if the batch is not compressed */
    private RecordCheck(ByteBuffer batch, @Nullable Blocks blocks, Rules rules) {
        this.rules = rules;
        this.batch = batch;
        this.count = BatchHeader.recordCount(batch, 0);
        this.blocks = blocks;
        this.block = batch;
        if (blocks == null) {
            position = BatchHeader.SIZE_BYTES;
            blockEnd = BatchHeader.sizeInBytes(batch, 0);
        }
    }

    /**
     * Checks the compression, every length, the offset deltas and the number of records.
     *
     * @param requiresKeys whether a record without a key is refused, as in a compacted topic
     * @param memoryBytes limits the decompressed bytes that are held at a time: a block of lz4 or snappy, or the used window of zstd. It also
     *     limits one record, of which a reader makes several copies
     * @param expandedBytesMax limits the decompressed bytes in total, and so the time of the check
     * @return the newest timestamp of the records, or {@link BatchTimes#NO_TIMESTAMP}
     * @throws InvalidBatchException if the records are malformed, or TOO_LARGE if they exceed a limit
     * @throws CodecMissingException if this process cannot use the codec
     */
    public static long check(ByteBuffer batch, boolean requiresKeys, int memoryBytes, long expandedBytesMax) {
        return check(batch, new Rules(requiresKeys, null, Integer.MAX_VALUE), memoryBytes, expandedBytesMax);
    }

    /** As the other {@code check}, with all rules of a topic. */
    public static long check(ByteBuffer batch, Rules rules, int memoryBytes, long expandedBytesMax) {
        BatchCodec codec = Objects.requireNonNull(BatchHeader.codec(batch, 0));
        try {
            if (codec == BatchCodec.NONE) {
                return new RecordCheck(batch, null, rules).records();
            }
            ByteSink sink = new ByteSink(OUTPUT.take(ByteSink.BLOCK_BYTES), memoryBytes);
            try (BlockDecoder decoder = open(codec, batch, memoryBytes)) {
                return new RecordCheck(batch, new Blocks(decoder, sink, memoryBytes, expandedBytesMax), rules)
                        .records();
            } finally {
                OUTPUT.recycle(sink.array());
            }
        } catch (ConditionFound | RecordTooLarge e) {
            throw e;
        } catch (IOException | RuntimeException | LinkageError | SnappyError e) {
            throw Compression.failure(codec, e);
        }
    }

    /**
     * Returns the batch without compression, for a caller that needs all records at once. This checks the compression and throws as
     * {@link #check} does, so checking the result is equivalent to checking the original.
     */
    public static ByteBuffer uncompressed(ByteBuffer batch, int maxBytes) {
        BatchCodec codec = Objects.requireNonNull(BatchHeader.codec(batch, 0));
        if (codec == BatchCodec.NONE) {
            return batch;
        }
        ByteSink sink = new ByteSink(Compression.EXPECTED_RATIO * BatchHeader.sizeInBytes(batch, 0), maxBytes);
        sink.skip(BatchHeader.SIZE_BYTES);
        try (BlockDecoder decoder = open(codec, batch, maxBytes)) {
            decoder.readAll(sink);
        } catch (IOException | RuntimeException | LinkageError | SnappyError e) {
            throw Compression.failure(codec, e);
        }
        return Recompression.withHeader(sink, batch, BatchCodec.NONE);
    }

    private static BlockDecoder open(BatchCodec codec, ByteBuffer batch, int memoryBytes) throws IOException {
        int length = BatchHeader.sizeInBytes(batch, 0) - BatchHeader.SIZE_BYTES;
        return Compression.open(codec, batch.slice(BatchHeader.SIZE_BYTES, length), memoryBytes, true);
    }

    private long records() throws IOException {
        long baseTimestamp = BatchHeader.baseTimestamp(batch, 0);
        long newest = BatchTimes.NO_TIMESTAMP;
        for (index = 0; index < count; index++) {
            newest = Math.max(newest, baseTimestamp + nextRecord());
        }
        if (position < blockEnd || nextBlock()) {
            throw new InvalidBatchException(
                    BatchCheck.Kind.BAD_RECORD,
                    "the batch has extra bytes after the last of its " + count + " records");
        }
        return newest;
    }

    /** Returns the record's timestamp delta. */
    private long nextRecord() throws IOException {
        recordBytes = varint();
        int limit = rules.recordBytesMax();
        if (recordBytes > limit) {
            throw new RecordTooLarge(tooLarge(limit));
        }
        recordEnd = bytesBeforeBlock + position + recordBytes;
        skip("its attributes", 1, 1);
        long timestampDelta = Varints.unzigzag(unsigned(Varints.LONG_BYTES_MAX));
        int offsetDelta = varint();
        if (offsetDelta != index) {
            throw bad("has the offset delta " + offsetDelta + " instead of " + index);
        }
        int keyLength = varint();
        if (rules.requiresKeys() && keyLength == NULL_LENGTH) {
            throw bad("has no key, which the compacted topic requires");
        }
        skip("its key", keyLength, NULL_LENGTH);
        skip("its value", varint(), NULL_LENGTH);
        int headers = varint();
        if (headers < 0) {
            throw bad("declares " + headers + " headers");
        }
        for (int i = 0; i < headers; i++) {
            header();
        }
        if (remaining() != 0) {
            throw bad("declares " + recordBytes + " bytes, but its fields have " + (recordBytes - remaining()));
        }
        return timestampDelta;
    }

    private void header() throws IOException {
        int nameLength = varint();
        String topic = rules.withoutConditions();
        if (topic == null || nameLength != KeyCondition.HEADER.length()) {
            skip("a header's key", nameLength, 0);
            skip("a header's value", varint(), NULL_LENGTH);
        } else if (!startsWith("a header's key", nameLength, KeyCondition.HEADER)) {
            skip("a header's value", varint(), NULL_LENGTH);
        } else if (startsWith("a header's value", varint(), topic + ":")) {
            throw new ConditionFound(KeyCondition.notEnabled(topic));
        }
    }

    /** Passes a field, and returns whether it begins with this ASCII text. */
    private boolean startsWith(String field, int length, String text) throws IOException {
        int read = 0;
        boolean matches = length >= text.length() && length <= remaining();
        while (matches && read < text.length()) {
            matches = nextByte() == text.charAt(read++);
        }
        skip(field, length - read, NULL_LENGTH);
        return matches;
    }

    private long remaining() {
        return recordEnd - bytesBeforeBlock - position;
    }

    private void skip(String field, int length, int lengthMin) throws IOException {
        if (length < lengthMin || length > remaining()) {
            throw bad("needs " + length + " bytes for " + field + ", but has " + remaining() + " left");
        }
        int left = Math.max(0, length);
        while (left > blockEnd - position) {
            left -= blockEnd - position;
            requireBlock();
        }
        position += left;
    }

    private int varint() throws IOException {
        long raw = unsigned(Varints.INT_BYTES_MAX);
        if (raw >>> Integer.SIZE != 0) {
            throw bad("has a varint of more than 32 bits");
        }
        return (int) Varints.unzigzag(raw);
    }

    private long unsigned(int maxBytes) throws IOException {
        byte next = nextByte();
        long raw = next & 0x7f;
        for (int i = 1; next < 0; i++) {
            if (i == maxBytes) {
                throw bad("has a varint of more than " + maxBytes + " bytes");
            }
            next = nextByte();
            raw |= (next & 0x7fL) << (7 * i);
        }
        return raw;
    }

    private byte nextByte() throws IOException {
        if (position == blockEnd) {
            requireBlock();
        }
        return block.get(position++);
    }

    private void requireBlock() throws IOException {
        if (!nextBlock()) {
            throw bad("is missing or truncated");
        }
        // A record that is too large spans blocks, so the others need no check.
        int limit = Objects.requireNonNull(blocks).recordBytesMax();
        if (recordBytes > limit - Varints.INT_BYTES_MAX) {
            throw new InvalidBatchException(BatchCheck.Kind.TOO_LARGE, tooLarge(limit));
        }
    }

    private String tooLarge(int limit) {
        return "record " + (index + 1) + " of " + count + " has " + Sizes.of(recordBytes, limit)
                + " once decompressed, but the limit is " + Sizes.of(limit, recordBytes);
    }

    /** Moves to the next block that is not empty, or returns false at the end of the input. */
    private boolean nextBlock() throws IOException {
        if (blocks == null) {
            return false;
        }
        ByteSink sink = blocks.sink();
        sink.clear();
        while (sink.size() == 0) {
            if (!blocks.decoder().next(sink)) {
                return false;
            }
        }
        bytesBeforeBlock += blockEnd;
        block = ByteBuffer.wrap(sink.array());
        position = 0;
        blockEnd = sink.size();
        if (bytesBeforeBlock + blockEnd > blocks.expandedBytesMax()) {
            throw ByteSink.tooLarge(blocks.expandedBytesMax());
        }
        return true;
    }

    private InvalidBatchException bad(String problem) {
        return new InvalidBatchException(
                BatchCheck.Kind.BAD_RECORD, "record " + (index + 1) + " of " + count + " " + problem);
    }
}
