// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.FastThreadLocal;
import org.jspecify.annotations.Nullable;

/**
 * The allocator of gRPC connections, through which a payload reaches the socket without a copy.
 *
 * <p>gRPC's framer asks a message for its size, allocates a buffer of that size, and lets the message write arrays into it. A message that is
 * {@link #expect expected} gets a composite buffer instead, with room for its header only, and appends its payload by reference. If the framer
 * acts differently, as it does when it compresses, the message gets no such buffer and writes arrays. <i>Thread-safe.</i>
 */
final class FrameAllocator extends AbstractByteBufAllocator {
    static final FrameAllocator INSTANCE = new FrameAllocator();

    private static final FastThreadLocal<@Nullable MessageStream> EXPECTED = new FastThreadLocal<>();

    private FrameAllocator() {
        super(true);
    }

    /** Names the message that this thread is about to frame, or none. */
    static void expect(@Nullable MessageStream message) {
        EXPECTED.set(message);
    }

    @Override
    public ByteBuf buffer(int initialCapacity, int maxCapacity) {
        MessageStream message = EXPECTED.getIfExists();
        if (message != null) {
            expect(null);
            ByteBuf frame = message.newFrame(initialCapacity);
            if (frame != null) {
                return frame;
            }
        }
        return super.buffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
        return BufferPool.DEFAULT.heapBuffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
        return BufferPool.DEFAULT.directBuffer(initialCapacity, maxCapacity);
    }

    @Override
    public boolean isDirectBufferPooled() {
        return BufferPool.DEFAULT.isDirectBufferPooled();
    }
}
