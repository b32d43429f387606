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
 * A request as Kafka's generated classes read it. Batches of records are left where they are, for {@link #nextBatch}: whoever takes one copies it once,
 * into the buffer that it lives in from then on. *Confined to the event loop*, while it has the frame.
 */
final class FrameReadable implements Readable {
    private final ByteBuf frame;
    private final Queue<ByteBuf> batches = new ArrayDeque<>(1);
    private int batchBytes;

    /** Borrows the frame. */
    FrameReadable(ByteBuf frame) {
        this.frame = frame;
    }

    /** The batches in their order in the request; borrowed. */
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
        if (length > frame.readableBytes()) { // before memory is taken for it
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
