// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.varve.broker.data.ReadSession;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.record.internal.BaseRecords;

/** An answer as Kafka's generated classes write it. Stored batches go out by reference, between what is written around them. */
final class FrameWritable implements Writable {
    private static final int LENGTH_BYTES = 4;

    /** A larger response is charged to the read budget like records. */
    private static final int UNCHARGED_BYTES_MAX = 32 << 10;

    private final ByteBuf bytes;
    private final List<ByteBuf> parts = new ArrayList<>(1);
    private final Set<ByteBuf> deliveries = Collections.newSetFromMap(new IdentityHashMap<>(0)); // among the parts
    private int cut; // up to where `bytes` is in `parts`

    private FrameWritable(ByteBufAllocator allocator, int size) {
        this.bytes = allocator.directBuffer(size);
    }

    /** Writes a whole answer, and does not flush. Takes over the batches in it, and returns their bytes. */
    static int write(KafkaConnection to, int correlationId, short headerVersion, ApiMessage answer, short version) {
        ResponseHeaderData header = new ResponseHeaderData().setCorrelationId(correlationId);
        ObjectSerializationCache cache = new ObjectSerializationCache();
        MessageSizeAccumulator size = new MessageSizeAccumulator();
        header.addSize(size, cache, headerVersion);
        answer.addSize(size, cache, version);
        FrameWritable out = new FrameWritable(to.network().allocator(), LENGTH_BYTES + size.sizeExcludingZeroCopy());
        try {
            out.writeInt(size.totalSize());
            header.write(out, cache, headerVersion);
            answer.write(out, cache, version);
            out.cut();
        } catch (RuntimeException e) {
            out.parts.forEach(ByteBuf::release);
            throw e;
        } finally {
            out.bytes.release();
        }
        out.parts.forEach(part -> out.send(to, part));
        return size.totalSize() - size.sizeExcludingZeroCopy();
    }

    private void send(KafkaConnection to, ByteBuf part) {
        int memoryBytes = part.capacity();
        boolean isCharged = deliveries.contains(part);
        if (!isCharged && memoryBytes <= UNCHARGED_BYTES_MAX) {
            to.network().write(part);
            return;
        }
        ReadSession reads = to.reads();
        if (!isCharged) {
            reads.sending(memoryBytes);
        }
        to.network().write(part, isComplete -> reads.flushed(isComplete ? memoryBytes : 0));
    }

    private void cut() {
        if (bytes.writerIndex() > cut) {
            parts.add(bytes.retainedSlice(cut, bytes.writerIndex() - cut));
            cut = bytes.writerIndex();
        }
    }

    @Override
    public void writeRecords(BaseRecords records) {
        if (records instanceof StoredRecords stored) {
            cut();
            parts.addAll(stored.batches());
            deliveries.addAll(stored.batches());
        } else {
            Writable.super.writeRecords(records);
        }
    }

    @Override
    public void writeByte(byte value) {
        bytes.writeByte(value);
    }

    @Override
    public void writeShort(short value) {
        bytes.writeShort(value);
    }

    @Override
    public void writeInt(int value) {
        bytes.writeInt(value);
    }

    @Override
    public void writeLong(long value) {
        bytes.writeLong(value);
    }

    @Override
    public void writeDouble(double value) {
        bytes.writeDouble(value);
    }

    @Override
    public void writeByteArray(byte[] value) {
        bytes.writeBytes(value);
    }

    @Override
    public void writeByteBuffer(ByteBuffer value) {
        bytes.writeBytes(Unpooled.wrappedBuffer(value)); // leaves the position where it is
    }

    @Override
    public void writeUnsignedVarint(int value) {
        int rest = value;
        while ((rest & ~0x7f) != 0) {
            bytes.writeByte(rest & 0x7f | 0x80);
            rest >>>= 7;
        }
        bytes.writeByte(rest);
    }

    @Override
    public void writeVarint(int value) {
        writeUnsignedVarint(value << 1 ^ value >> 31);
    }

    @Override
    public void writeVarlong(long value) {
        long rest = value << 1 ^ value >> 63;
        while ((rest & ~0x7fL) != 0) {
            bytes.writeByte((int) (rest & 0x7f | 0x80));
            rest >>>= 7;
        }
        bytes.writeByte((int) rest);
    }
}
