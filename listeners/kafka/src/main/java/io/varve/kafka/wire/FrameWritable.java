// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.netty.buffer.ByteBuf;
import io.varve.broker.data.ReadSession;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.BaseRecords;

/** The buffer into which Kafka's generated classes write a response. Stored batches are sent by reference, between its parts, unless the response is small. */
final class FrameWritable extends ByteBufferAccessor {
    private static final int LENGTH_BYTES = 4;

    /** A larger response is charged to the read budget like records. */
    private static final int UNCHARGED_BYTES_MAX = 32 << 10;

    /** Up to this size, copying the batches of a Fetch response costs less than a slice, a write and a promise for each. */
    private static final int COPIED_BYTES_MAX = 16 << 10;

    private final ByteBuf bytes;
    private final boolean isOneBuffer;
    private final List<ByteBuf> parts = new ArrayList<>(1);
    private final Map<ByteBuf, StoredRecords> deliveries = new IdentityHashMap<>(0); // among the parts
    private int cut; // the index up to which `bytes` has been added to `parts`
    private long copiedMemoryBytes; // what the copied deliveries are charged to the read budget

    private FrameWritable(ByteBuf bytes, boolean isOneBuffer) {
        super(bytes.nioBuffer(0, bytes.capacity()));
        this.bytes = bytes;
        this.isOneBuffer = isOneBuffer;
    }

    /** Writes a whole response without flushing. Takes over the batches in it, and returns their size. */
    static int write(KafkaConnection to, int correlationId, short headerVersion, ApiMessage answer, short version) {
        ResponseHeaderData header = new ResponseHeaderData().setCorrelationId(correlationId);
        ObjectSerializationCache cache = new ObjectSerializationCache();
        MessageSizeAccumulator size = new MessageSizeAccumulator();
        header.addSize(size, cache, headerVersion);
        answer.addSize(size, cache, version);
        int batchBytes = size.totalSize() - size.sizeExcludingZeroCopy();
        boolean isOneBuffer =
                batchBytes == 0 || (answer instanceof FetchResponseData && size.totalSize() <= COPIED_BYTES_MAX);
        int capacity = LENGTH_BYTES + (isOneBuffer ? size.totalSize() : size.sizeExcludingZeroCopy());
        FrameWritable out = new FrameWritable(to.network().allocator().directBuffer(capacity, capacity), isOneBuffer);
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
        return batchBytes;
    }

    private void send(KafkaConnection to, ByteBuf part) {
        StoredRecords stored = isOneBuffer ? null : deliveries.get(part);
        if (stored != null && stored.onProgress() != null) {
            to.network().write(part, stored.onProgress());
            return;
        }
        long memoryBytes = copiedMemoryBytes > 0 ? copiedMemoryBytes : part.capacity();
        boolean isCharged = stored != null || copiedMemoryBytes > 0;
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
        bytes.writerIndex(buffer().position());
        if (bytes.writerIndex() > cut) {
            parts.add(isOneBuffer ? bytes.retain() : bytes.retainedSlice(cut, bytes.writerIndex() - cut));
            cut = bytes.writerIndex();
        }
    }

    @Override
    public void writeRecords(BaseRecords records) {
        if (!(records instanceof StoredRecords stored)) {
            super.writeRecords(records);
        } else if (isOneBuffer) {
            stored.batches().forEach(this::copy);
        } else {
            cut();
            parts.addAll(stored.batches());
            stored.batches().forEach(batch -> deliveries.put(batch, stored));
        }
    }

    private void copy(ByteBuf batch) {
        copiedMemoryBytes += batch.capacity();
        bytes.writerIndex(buffer().position()).writeBytes(batch, batch.readerIndex(), batch.readableBytes());
        buffer().position(bytes.writerIndex());
        batch.release();
    }
}
