// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.List;

/** Batches that faulty producers write: the header and the checksum are valid, but the records are not. Every key is "k". */
public enum FaultyBatch {
    LENGTH_IN_CHARACTERS,
    COUNT_TOO_HIGH,
    COUNT_TOO_LOW,
    UNFINISHED_GZIP,
    WRONG_CODEC;

    /** The number of offsets that each batch spans. */
    public static final int OFFSETS = 3;

    public static final long TIMESTAMP = 5_000;

    /** Returns a batch of one valid record with the same key and an earlier timestamp. */
    public static ByteBuffer valid(String value) {
        return exact(build(BatchCodec.NONE, TIMESTAMP - 1, List.of(value)));
    }

    /** Returns the values that a reader gets before it meets the fault. */
    public List<String> readableValues() {
        return isCompressed() ? List.of() : List.of("a", "b");
    }

    /** Returns the batch at offset 0, in an array of its exact size. */
    public ByteBuffer bytes() {
        int records = this == COUNT_TOO_HIGH ? OFFSETS - 1 : this == COUNT_TOO_LOW ? OFFSETS + 1 : OFFSETS;
        ByteBuffer batch = build(
                isCompressed() ? BatchCodec.GZIP : BatchCodec.NONE,
                TIMESTAMP,
                List.of("a", "b", "größe", "d").subList(0, records));
        switch (this) {
            // Seven bytes of value and the header count follow the length, which becomes 5 in zigzag encoding.
            case LENGTH_IN_CHARACTERS -> batch.put(batch.limit() - 9, (byte) 10);
            case COUNT_TOO_HIGH, COUNT_TOO_LOW -> batch.putInt(BatchHeader.LAST_OFFSET_DELTA_AT, OFFSETS - 1);
            case UNFINISHED_GZIP -> batch.limit(batch.limit() - 14);
            case WRONG_CODEC -> batch.putShort(BatchHeader.ATTRIBUTES_AT, (short) 4); // zstd
        }
        return exact(BatchFilter.finished(batch, OFFSETS));
    }

    private boolean isCompressed() {
        return this == UNFINISHED_GZIP || this == WRONG_CODEC;
    }

    private static ByteBuffer build(BatchCodec codec, long timestamp, List<String> values) {
        BatchBuilder builder = new BatchBuilder(codec, 1 << 20);
        for (String value : values) {
            // The builder does not compress records that would not shrink.
            String text = codec == BatchCodec.NONE ? value : value.repeat(100);
            builder.tryAppend(timestamp, new byte[] {'k'}, text.getBytes(UTF_8), List.of());
        }
        return builder.build();
    }

    private static ByteBuffer exact(ByteBuffer batch) {
        return ByteBuffer.allocate(batch.limit()).put(batch).flip();
    }
}
