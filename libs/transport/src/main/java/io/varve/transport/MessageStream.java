// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.util.concurrent.FastThreadLocal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A serialized message for gRPC's framer: header bytes, followed by a payload of any number of buffers. It holds a reference to each buffer
 * until it is closed. <i>Confined to the thread that frames.</i>
 */
final class MessageStream extends InputStream implements Drainable, KnownLength {
    /** Smaller buffers are cheaper to copy than to track. */
    static final int SHARED_BYTES_MIN = 4 << 10;
    /** gRPC puts a compression flag and the length before each message. */
    private static final int PREFIX_BYTES = 5;
    /** The largest buffer that gRPC's framer asks for. */
    private static final int FRAME_BYTES_MAX = 1 << 20;

    private static final int BOUNCE_BYTES = 16 << 10;

    /** The framer takes arrays only: direct memory goes through this one, which stays in the first-level cache. */
    private static final FastThreadLocal<byte[]> BOUNCE = new FastThreadLocal<>() {
        @Override
        protected byte[] initialValue() {
            return new byte[BOUNCE_BYTES];
        }
    };

    private final byte[] header;
    private final int headerBytes;
    private final ByteBuf[] parts;
    private int headerAt;
    private int part; // that is read next
    private int partAt; // within it
    private int remaining;
    private boolean closed;
    private boolean isShared;
    private @Nullable CompositeByteBuf frame; // owned by the framer

    MessageStream(byte[] header, int headerBytes, List<ByteBuf> payload) {
        this.header = header;
        this.headerBytes = headerBytes;
        this.parts = new ByteBuf[payload.size()];
        this.remaining = headerBytes;
        for (int i = 0; i < parts.length; i++) {
            parts[i] = payload.get(i).retain();
            remaining += parts[i].readableBytes();
        }
    }

    /**
     * Lets the connection send large direct buffers by reference. It then retains them until the socket has accepted them, and their bytes
     * must not change meanwhile.
     */
    MessageStream shared() {
        long buffers = 0;
        for (ByteBuf buffer : parts) {
            if (!buffer.isDirect()) {
                return this;
            }
            buffers += buffer.nioBufferCount();
        }
        isShared = buffers > 0 && remaining - headerBytes >= buffers * SHARED_BYTES_MIN;
        return this;
    }

    /** Returns a buffer for the prefix and the header, or null if the framer would not ask for {@code wantedBytes} for this message. */
    @Nullable
    ByteBuf newFrame(int wantedBytes) {
        if (wantedBytes != Math.min(FRAME_BYTES_MAX, PREFIX_BYTES + remaining)) {
            return null;
        }
        int size = PREFIX_BYTES + headerBytes;
        frame = FrameAllocator.INSTANCE.compositeDirectBuffer(Integer.MAX_VALUE).capacity(size);
        return frame;
    }

    @Override
    public int available() {
        if (isShared) {
            FrameAllocator.expect(this);
        }
        return remaining;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
        stopExpecting();
        int drained = remaining;
        CompositeByteBuf gathering = frame != null && frame.writerIndex() == PREFIX_BYTES ? frame : null;
        frame = null;
        target.write(header, headerAt, headerBytes - headerAt);
        headerAt = headerBytes;
        for (; part < parts.length; part++, partAt = 0) {
            ByteBuf buffer = parts[part];
            if (gathering != null) {
                gathering.addComponent(true, buffer.retainedSlice());
            } else {
                write(target, buffer, buffer.readerIndex() + partAt, buffer.readableBytes() - partAt);
            }
        }
        remaining = 0;
        return drained;
    }

    private void stopExpecting() {
        if (isShared) {
            isShared = false;
            FrameAllocator.expect(null);
        }
    }

    @Override
    public int read() {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) {
        stopExpecting();
        if (length == 0) {
            return 0;
        }
        if (remaining == 0) {
            return -1;
        }
        int n;
        if (headerAt < headerBytes) {
            n = Math.min(length, headerBytes - headerAt);
            System.arraycopy(header, headerAt, target, offset, n);
            headerAt += n;
        } else {
            while (partAt == parts[part].readableBytes()) {
                part++;
                partAt = 0;
            }
            ByteBuf buffer = parts[part];
            n = Math.min(length, buffer.readableBytes() - partAt);
            buffer.getBytes(buffer.readerIndex() + partAt, target, offset, n);
            partAt += n;
        }
        remaining -= n;
        return n;
    }

    @Override
    public void close() {
        stopExpecting();
        if (!closed) {
            closed = true;
            for (ByteBuf buffer : parts) {
                buffer.release();
            }
        }
    }

    /** Writes {@code length} bytes of a buffer from an absolute index on; its own indices stay. */
    private static void write(OutputStream target, ByteBuf buffer, int from, int length) throws IOException {
        if (buffer.hasArray()) {
            target.write(buffer.array(), buffer.arrayOffset() + from, length);
            return;
        }
        byte[] bounce = BOUNCE.get();
        for (int done = 0; done < length; ) {
            int n = Math.min(bounce.length, length - done);
            buffer.getBytes(from + done, bounce, 0, n);
            target.write(bounce, 0, n);
            done += n;
        }
    }
}
