// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** A batch of less than 1 MiB that a leader accepts, although its records take more than 64 MiB. */
public final class ExpandingBatch {
    public static final int RECORDS = 140;
    public static final int VALUE_BYTES = 500_000;

    /** This much of each value cannot be compressed, which keeps the ratio below 128. */
    private static final int RANDOM_BYTES = 5_000;

    private ExpandingBatch() {}

    /** Returns the batch at offset 0, in an array of its exact size. */
    public static ByteBuffer bytes() {
        var builder = new BatchBuilder(BatchCodec.ZSTD, Integer.MAX_VALUE, RECORDS * (VALUE_BYTES + 32));
        var random = new Random(1);
        byte[] start = new byte[RANDOM_BYTES];
        for (int i = 0; i < RECORDS; i++) {
            random.nextBytes(start);
            builder.tryAppend(1, new byte[] {(byte) i}, Arrays.copyOf(start, VALUE_BYTES), List.of());
        }
        ByteBuffer batch = builder.build();
        return ByteBuffer.allocate(batch.remaining()).put(batch).flip();
    }
}
