// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.internal.PlatformDependent;

/** The pool of network and batch buffers. It reports failed allocations to {@link DirectMemory}, even if the caller discards them. <i>Thread-safe.</i> */
public final class BufferPool extends AbstractByteBufAllocator {
    private static final long DIRECT_BYTES_PER_ARENA = 128L << 20;

    /** A thread's cache with one buffer of each size takes about this much. */
    private static final long CACHE_ROW_BYTES = 200 << 10;

    private static final int CACHE_ROWS_MAX = 256;
    private static final int DIRECT_BYTES_PER_CACHED_BYTE = 32;

    private static final PooledByteBufAllocator POOL = newPool();

    /** The pool of this process. */
    public static final ByteBufAllocator DEFAULT = new BufferPool(POOL);

    private final ByteBufAllocator pool;

    BufferPool(ByteBufAllocator pool) {
        super(true);
        this.pool = pool;
    }

    /**
     * Netty's default pool lets each thread cache 256 free buffers of each size, which is up to 50 MiB, and has two arenas per core. With batches of
     * mixed sizes, it reserved nearly three times the memory in use.
     */
    private static PooledByteBufAllocator newPool() {
        long directBytes = PlatformDependent.maxDirectMemory();
        int cores = Runtime.getRuntime().availableProcessors();
        long arenas = Math.max(2, directBytes / DIRECT_BYTES_PER_ARENA);
        int rows = (int) Math.min(CACHE_ROWS_MAX, directBytes / DIRECT_BYTES_PER_CACHED_BYTE / cores / CACHE_ROW_BYTES);
        return new PooledByteBufAllocator(
                true,
                PooledByteBufAllocator.defaultNumHeapArena(),
                (int) Math.min(arenas, PooledByteBufAllocator.defaultNumDirectArena()),
                PooledByteBufAllocator.defaultPageSize(),
                PooledByteBufAllocator.defaultMaxOrder(),
                Integer.highestOneBit(rows),
                Integer.highestOneBit(rows / 4),
                false);
    }

    /** Returns the direct memory that the pool has reserved. With very little direct memory, there is no pool. */
    public static long pooledBytes() {
        return Math.max(0, POOL.metric().usedDirectMemory());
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
