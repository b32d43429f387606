// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.format;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Reuses the heap arrays that hold data objects. An array returns when the last reference to its buffer is released, because a store can still read
 * it after its request has timed out. The pool allocates only when it has no spare array, so it never raises the peak of the memory in use (O12).
 * <i>Thread-safe.</i>
 */
public final class ChunkPool {
    /** Small arrays waste little at the end of an object, and G1 does not treat them as humongous. */
    private static final int CHUNK_BYTES_MAX = 64 << 10;

    private static final int CHUNK_BYTES_MIN = 4 << 10;

    private final int chunkBytes;
    private final long sparesMax;
    private final Deque<byte[]> spares = new ArrayDeque<>(); // guarded by this

    public ChunkPool(int blockBytes, long spareBytesMax) {
        this.chunkBytes = Math.max(CHUNK_BYTES_MIN, Math.min(blockBytes, CHUNK_BYTES_MAX));
        this.sparesMax = spareBytesMax / chunkBytes;
    }

    /** Returns an empty buffer of a fixed capacity, which the caller owns. */
    synchronized ByteBuf take() {
        byte[] bytes = spares.isEmpty() ? new byte[chunkBytes] : spares.pop();
        ByteBuf chunk = new UnpooledHeapByteBuf(UnpooledByteBufAllocator.DEFAULT, bytes, chunkBytes) {
            @Override
            protected void freeArray(byte[] array) {
                recycle(array);
            }
        };
        return chunk.clear();
    }

    private synchronized void recycle(byte[] array) {
        if (spares.size() < sparesMax) {
            spares.push(array);
        }
    }
}
