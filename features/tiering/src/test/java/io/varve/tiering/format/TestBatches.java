// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.format;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.List;

/** Batches as a log stores them. */
public final class TestBatches {
    public static final int LEADER_EPOCH = 3;

    private TestBatches() {}

    /** Returns a batch with one record for each timestamp. */
    public static ByteBuf batch(long baseOffset, int valueBytes, long... timestamps) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 64 << 20, 128 + valueBytes);
        for (long timestamp : timestamps) {
            builder.tryAppend(timestamp, null, new byte[valueBytes], List.of());
        }
        ByteBuffer batch = builder.build();
        BatchHeader.assign(batch, 0, baseOffset, LEADER_EPOCH);
        return Unpooled.wrappedBuffer(batch);
    }
}
