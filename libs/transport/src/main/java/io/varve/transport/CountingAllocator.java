// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;

/** Reports a pool's failed allocations to {@link DirectMemory}, even if the caller discards them. <i>Thread-safe.</i> */
public final class CountingAllocator extends AbstractByteBufAllocator {
    /** Netty's default pool. */
    public static final ByteBufAllocator DEFAULT = new CountingAllocator(PooledByteBufAllocator.DEFAULT);

    private final ByteBufAllocator pool;

    CountingAllocator(ByteBufAllocator pool) {
        super(true);
        this.pool = pool;
    }

    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
        return pool.heapBuffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
        try {
            return pool.directBuffer(initialCapacity, maxCapacity);
        } catch (OutOfMemoryError e) {
            DirectMemory.countIfFailure(e);
            throw e;
        }
    }

    @Override
    public boolean isDirectBufferPooled() {
        return pool.isDirectBufferPooled();
    }
}
