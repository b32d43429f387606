// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.internal.PlatformDependent;
import java.util.function.Supplier;

/**
 * The pool of network and batch buffers. It reports failed allocations to {@link DirectMemory}, even if the caller discards them.
 *
 * <p>Small, medium and large buffers come from separate pools. In a single one, the small batches of the tail cache settle in the gaps that large
 * reads leave, so the next read needs new memory. <i>Thread-safe.</i>
 */
public final class BufferPool extends AbstractByteBufAllocator {
    /** Netty packs buffers up to this size into shared pages. */
    private static final int SMALL_BYTES_MAX = 28 << 10;

    private static final int MEDIUM_BYTES_MAX = 512 << 10;
    private static final long READ_BUFFERS_BYTES_MAX = 32 << 20;
    private static final long DIRECT_BYTES_PER_ARENA = 256L << 20;

    /** A thread's cache with one buffer of each size takes about this much. */
    private static final long CACHE_ROW_BYTES = 200 << 10;

    private static final int CACHE_ROWS_MAX = 256;
    private static final int DIRECT_BYTES_PER_CACHED_BYTE = 32;

    /** The pool of this process. */
    public static final BufferPool DEFAULT = new BufferPool(BufferPool::newPool, defaultReadBuffersBytes());

    private final PooledByteBufAllocator small;
    private final PooledByteBufAllocator medium;
    private final PooledByteBufAllocator large;
    private final ReadBuffers reads;

    BufferPool(Supplier<PooledByteBufAllocator> pools, long readBuffersBytes) {
        super(true);
        this.small = pools.get();
        this.medium = pools.get();
        this.large = pools.get();
        this.reads = new ReadBuffers(this, readBuffersBytes);
    }

    private static long defaultReadBuffersBytes() {
        return PlatformDependent.hasUnsafe()
                ? Math.min(READ_BUFFERS_BYTES_MAX, PlatformDependent.maxDirectMemory() / 32)
                : 0;
    }

    /** Netty's defaults ignore the limit of direct memory: each thread may cache 256 free buffers of each size, which is up to 50 MiB. */
    private static PooledByteBufAllocator newPool() {
        long directBytes = PlatformDependent.maxDirectMemory();
        int cores = Runtime.getRuntime().availableProcessors();
        long arenas = Math.max(1, directBytes / DIRECT_BYTES_PER_ARENA);
        int rows = (int) Math.min(CACHE_ROWS_MAX, directBytes / DIRECT_BYTES_PER_CACHED_BYTE / cores / CACHE_ROW_BYTES);
        return new PooledByteBufAllocator(
                true,
                0,
                (int) Math.min(arenas, PooledByteBufAllocator.defaultNumDirectArena()),
                PooledByteBufAllocator.defaultPageSize(),
                PooledByteBufAllocator.defaultMaxOrder(),
                Integer.highestOneBit(rows),
                Integer.highestOneBit(rows / 4),
                false);
    }

    /** Returns the direct memory that the pool has reserved. With very little direct memory, nothing is pooled. */
    public long reservedBytes() {
        return reads.reservedBytes()
                + Math.max(
                        0,
                        small.metric().usedDirectMemory()
                                + medium.metric().usedDirectMemory()
                                + large.metric().usedDirectMemory());
    }

    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
        return PooledByteBufAllocator.DEFAULT.heapBuffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
        ByteBufAllocator pool =
                initialCapacity <= SMALL_BYTES_MAX ? small : initialCapacity <= MEDIUM_BYTES_MAX ? medium : large;
        boolean isReadSize = initialCapacity > MEDIUM_BYTES_MAX
                && initialCapacity == maxCapacity
                && maxCapacity <= ReadBuffers.BUFFER_BYTES;
        try {
            ByteBuf reused = isReadSize ? reads.take(maxCapacity) : null;
            return reused != null ? reused : pool.directBuffer(initialCapacity, maxCapacity);
        } catch (OutOfMemoryError e) {
            DirectMemory.countIfFailure(e);
            throw e;
        }
    }

    @Override
    public boolean isDirectBufferPooled() {
        return small.isDirectBufferPooled();
    }
}
