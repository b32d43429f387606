// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Lets Kafka's generated classes parse a request frame. Record batches stay in the frame, so that the handler, which gets them from
 * {@link #nextBatch}, copies each only once. <i>Confined to the event loop</i>, and valid until the frame is released.
 */
final class FrameReadable implements Readable {
    private final ByteBuf frame;
    private final Queue<ByteBuf> batches = new ArrayDeque<>(1);
    private int batchBytes;

    /** Borrows the frame. */
    FrameReadable(ByteBuf frame) {
        this.frame = frame;
    }

    /** Returns the request's next batch as an unretained slice of the frame, or null if none is left. */
    @Nullable
    ByteBuf nextBatch() {
        return batches.poll();
    }

    int batchBytes() {
        return batchBytes;
    }

    @Override
    public MemoryRecords readRecords(int length) {
        batches.add(frame.readSlice(length));
        batchBytes += length;
        return MemoryRecords.EMPTY;
    }

    @Override
    public byte readByte() {
        return frame.readByte();
    }

    @Override
    public short readShort() {
        return frame.readShort();
    }

    @Override
    public int readInt() {
        return frame.readInt();
    }

    @Override
    public long readLong() {
        return frame.readLong();
    }

    @Override
    public double readDouble() {
        return frame.readDouble();
    }

    @Override
    public byte[] readArray(int length) {
        if (length > frame.readableBytes()) { // Check the length before allocating the array.
            throw new IndexOutOfBoundsException(
                    "a field has " + length + " bytes, but only " + frame.readableBytes() + " remain in the request");
        }
        byte[] bytes = new byte[length];
        frame.readBytes(bytes);
        return bytes;
    }

    @Override
    public ByteBuffer readByteBuffer(int length) {
        return ByteBuffer.wrap(readArray(length));
    }

    @Override
    public int readUnsignedVarint() {
        int value = 0;
        for (int shift = 0; shift < Integer.SIZE; shift += 7) {
            byte b = frame.readByte();
            value |= (b & 0x7f) << shift;
            if (b >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("a varint is longer than 5 bytes");
    }

    @Override
    public int readVarint() {
        int value = readUnsignedVarint();
        return value >>> 1 ^ -(value & 1);
    }

    @Override
    public long readVarlong() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            byte b = frame.readByte();
            value |= (long) (b & 0x7f) << shift;
            if (b >= 0) {
                return value >>> 1 ^ -(value & 1);
            }
        }
        throw new IllegalArgumentException("a varlong is longer than 10 bytes");
    }

    @Override
    public int remaining() {
        return frame.readableBytes();
    }

    @Override
    public Readable slice() {
        return new FrameReadable(frame.slice());
    }
}
