// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledUnsafeDirectByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * A fixed number of reusable buffers of the size in which logs are read. Netty frees a chunk as soon as it is empty, and four such buffers fill one,
 * so a consumer of a backlog would make it allocate and zero chunks continuously. The memory is allocated on demand and never freed.
 * <i>Thread-safe.</i>
 */
final class ReadBuffers {
    static final int BUFFER_BYTES = 1 << 20;

    private final ByteBufAllocator owner;
    private final long countMax;
    private final Deque<ByteBuffer> free = new ArrayDeque<>(); // guarded by this
    private int count; // guarded by this

    ReadBuffers(ByteBufAllocator owner, long limitBytes) {
        this.owner = owner;
        this.countMax = limitBytes / BUFFER_BYTES;
    }

    /** Returns an empty buffer with a fixed capacity of at most {@link #BUFFER_BYTES}, or null if all are in use. */
    @Nullable
    ByteBuf take(int capacity) {
        ByteBuffer memory = takeMemory();
        if (memory == null) {
            return null;
        }
        ByteBuf buffer = new UnpooledUnsafeDirectByteBuf(owner, memory.slice(0, capacity), capacity) {
            @Override
            protected void deallocate() {
                super.deallocate();
                recycle(memory);
            }
        };
        return buffer.clear();
    }

    synchronized long reservedBytes() {
        return (long) count * BUFFER_BYTES;
    }

    private @Nullable ByteBuffer takeMemory() {
        synchronized (this) {
            if (!free.isEmpty() || count == countMax) {
                return free.poll();
            }
            count++;
        }
        try {
            return ByteBuffer.allocateDirect(BUFFER_BYTES); // At the JVM's limit this waits, so it holds no lock.
        } catch (OutOfMemoryError e) {
            synchronized (this) {
                count--;
            }
            throw e;
        }
    }

    /** The newest buffer is reused first, because it may still be in the processor's cache. */
    private synchronized void recycle(ByteBuffer memory) {
        free.push(memory);
    }
}
