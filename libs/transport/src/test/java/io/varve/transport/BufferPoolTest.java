// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class BufferPoolTest {
    private static final int MIB = 1 << 20;

    @Test
    void largeReadsBesideACacheOfSmallBatchesReserveLittleMoreThanIsInUse() {
        BufferPool pool = new BufferPool(() -> new PooledByteBufAllocator(true, 0, 1, 8192, 9, 0, 0, false), 8 * MIB);
        Random random = new Random(1);
        Queue<ByteBuf> cache = new ArrayDeque<>();
        Queue<ByteBuf> reads = new ArrayDeque<>();
        long cachedBytes = 0;
        long peakBytes = 0;
        for (int i = 0; i < 100_000; i++) {
            ByteBuf batch = pool.directBuffer((1 + random.nextInt(15)) * 1100);
            cache.add(batch);
            for (cachedBytes += batch.capacity();
                    cachedBytes > 48 * MIB;
                    cache.remove().release()) {
                cachedBytes -= cache.element().capacity();
            }
            if (i % 50 == 0) {
                reads.add(pool.directBuffer(MIB));
                for (int kept = 4 + random.nextInt(12); reads.size() > kept; ) {
                    reads.remove().release();
                }
                peakBytes = Math.max(peakBytes, pool.reservedBytes());
            }
        }
        cache.forEach(ByteBuf::release);
        reads.forEach(ByteBuf::release);

        assertThat(peakBytes / MIB).isBetween(64L, 84L);
    }
}
