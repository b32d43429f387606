// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.record.BatchHeader;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads consecutive batches of one file and fully verifies each, as recovery does above the recovery point (P33).
 *
 * <p><i>Confined to one thread.</i>
 */
public final class BatchScan implements AutoCloseable {
    private static final int BUFFER_BYTES = 1 << 20;

    private final StoreFile file;
    private final long limit;
    private final int maxBatchBytes;
    private final EpochChain chain;
    private ByteBuf memory;
    private ByteBuffer buffer;
    private long bufferPosition;
    private long readAheadEnd = Long.MAX_VALUE;
    private long position;
    private long offset;
    private int sizeBytes;
    private @Nullable String problem;

    public BatchScan(StoreFile file, long position, long limit, long offset, int maxBatchBytes, EpochChain chain) {
        this.file = file;
        this.position = position;
        this.limit = limit;
        this.offset = offset;
        this.maxBatchBytes = maxBatchBytes;
        this.chain = chain;
        memory = UnpooledByteBufAllocator.DEFAULT.directBuffer(
                (int) Math.max(BatchHeader.SIZE_BYTES, Math.min(BUFFER_BYTES, limit - position)));
        buffer = memory.nioBuffer(0, memory.capacity());
        buffer.limit(0);
        bufferPosition = position;
    }

    /** Reads no more than the current batch beyond this position, for a caller that will stop there. */
    public void limitReadAhead(long endPosition) {
        readAheadEnd = endPosition;
    }

    /** Loads and verifies the next batch. Returns false at the limit and at the first invalid batch. */
    public boolean next() throws IOException {
        if (position >= limit || problem != null) {
            return false;
        }
        long remaining = limit - position;
        if (available() < BatchHeader.SIZE_BYTES) {
            load(BatchHeader.SIZE_BYTES);
        }
        if (available() >= BatchHeader.SIZE_BYTES) {
            long size = (long) buffer.getInt(at() + BatchHeader.LENGTH_AT) + BatchHeader.PREFIX_BYTES;
            // No memory is allocated for an impossible length. The check below rejects it.
            if (size > available() && size <= remaining && size <= maxBatchBytes) {
                reserve((int) size);
                load((int) size);
            }
        }
        problem = BatchVerifier.problem(buffer, at(), available(), maxBatchBytes, offset, chain);
        sizeBytes = problem == null ? BatchHeader.sizeInBytes(buffer, at()) : 0;
        return problem == null;
    }

    private int available() {
        return (int) (buffer.limit() - (position - bufferPosition));
    }

    private void reserve(int size) {
        if (size > memory.capacity()) {
            memory.release();
            memory = UnpooledByteBufAllocator.DEFAULT.directBuffer(size);
            buffer = memory.nioBuffer(0, memory.capacity()).limit(0);
            bufferPosition = position;
        }
    }

    /** Moves the unread bytes to the front of the buffer, and reads on behind them. */
    private void load(int neededBytes) throws IOException {
        int kept = buffer.position(at()).compact().position();
        long wanted = Math.min(Math.max(neededBytes, readAheadEnd - position), limit - position);
        buffer.limit((int) Math.min(buffer.capacity(), wanted));
        int read = file.read(buffer, position + kept);
        buffer.position(0).limit(kept + read);
        bufferPosition = position;
    }

    /** Advances past the loaded batch. */
    public void step() {
        offset = BatchHeader.nextOffset(buffer, at());
        position += sizeBytes;
    }

    public ByteBuffer batch() {
        return buffer;
    }

    public int at() {
        return (int) (position - bufferPosition);
    }

    public long position() {
        return position;
    }

    public long offset() {
        return offset;
    }

    /** Returns why {@link #next} stopped before the limit, or null if it did not. */
    @Nullable
    public String problem() {
        return problem;
    }

    /** Returns whether the rest of the file is all zeros, which is space that was allocated but never written. */
    public boolean onlyZerosFollow() throws IOException {
        ByteBuffer block = ByteBuffer.allocate(64 * 1024);
        long at = position;
        while (at < limit) {
            block.clear().limit((int) Math.min(block.capacity(), limit - at));
            int read = file.read(block, at);
            if (read == 0) {
                return true;
            }
            for (int i = 0; i < read; i++) {
                if (block.get(i) != 0) {
                    return false;
                }
            }
            at += read;
        }
        return true;
    }

    @Override
    public void close() {
        memory.release();
    }
}
