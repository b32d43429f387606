// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.LongAdder;

/**
 * One record batch in its own reference-counted buffer. The disk, the followers and the tailing readers share the same bytes, so the bytes
 * do not change once the chunk is staged.
 *
 * <p>Every {@link #retain} needs a {@link #release}. Tests detect leaks with {@link #openCount()}. With {@code -Dvarve.chunk.poison=true},
 * the last release overwrites the bytes, which exposes any use after release.
 *
 * <p><i>Thread-safe</i> once staged, and confined to the partition loop before that.
 */
public final class Chunk {
    private static final AtomicIntegerFieldUpdater<Chunk> REFERENCES =
            AtomicIntegerFieldUpdater.newUpdater(Chunk.class, "references");
    private static final LongAdder OPEN = new LongAdder();
    private static final LongAdder OPEN_BYTES = new LongAdder();
    private static final boolean POISON = Boolean.getBoolean("varve.chunk.poison");
    private static final int POISON_BYTE = 0xDB;
    private static final ThreadLocal<LongAdder> OPEN_BY_THREAD = ThreadLocal.withInitial(LongAdder::new);

    private final ByteBuf buffer;
    private final ByteBuffer bytes;
    private final int sizeBytes;
    private final int lastOffsetDelta;
    private final int recordCount;
    private long producerId;
    private short producerEpoch;
    private int baseSequence;
    private final boolean transactional;
    private long baseOffset;
    private int leaderEpoch;
    private long maxTimestamp;
    private long tombstoneHorizonMax = Long.MAX_VALUE;
    private boolean readOnly;
    private volatile int references = 1; // volatile: updated by any thread through REFERENCES

    private Chunk(ByteBuf buffer, ByteBuffer bytes) {
        this.buffer = buffer;
        this.bytes = bytes;
        sizeBytes = buffer.readableBytes();
        lastOffsetDelta = BatchHeader.lastOffsetDelta(bytes, 0);
        recordCount = BatchHeader.recordCount(bytes, 0);
        transactional = BatchHeader.isTransactional(bytes, 0);
        baseOffset = BatchHeader.baseOffset(bytes, 0);
        leaderEpoch = BatchHeader.partitionLeaderEpoch(bytes, 0);
        reloadHeader();
        countOpen(1);
    }

    /** Reads the fields that {@code ProducedHeader} may have rewritten. Only the chunk's sole owner may call this, before the append. */
    public void reloadHeader() {
        producerId = BatchHeader.producerId(bytes, 0);
        producerEpoch = BatchHeader.producerEpoch(bytes, 0);
        baseSequence = BatchHeader.baseSequence(bytes, 0);
        maxTimestamp = BatchHeader.maxTimestamp(bytes, 0);
    }

    private void countOpen(long change) {
        OPEN.add(change);
        OPEN_BYTES.add(change * sizeBytes);
        if (POISON) {
            OPEN_BY_THREAD.get().add(change);
        }
    }

    /**
     * Wraps {@code owned} and takes over the caller's reference to it. Its readable bytes must be exactly one batch that has passed
     * {@code BatchCheck}.
     *
     * @throws IllegalArgumentException if their length is not that of one batch; the buffer is then released
     */
    public static Chunk of(ByteBuf owned) {
        int size = owned.readableBytes();
        if (size < BatchHeader.SIZE_BYTES || owned.nioBufferCount() != 1) {
            owned.release();
            throw new IllegalArgumentException("a chunk of " + size + " bytes is not a batch in a single buffer");
        }
        ByteBuffer view = owned.nioBuffer();
        ByteBuffer bytes = view.position() == 0 && view.capacity() == size ? view : view.slice();
        if (BatchHeader.sizeInBytes(bytes, 0) != size) {
            long message = BatchHeader.sizeInBytes(bytes, 0);
            owned.release();
            throw new IllegalArgumentException(
                    "a chunk of " + size + " bytes contains a batch of " + message + " bytes");
        }
        return new Chunk(owned, bytes);
    }

    /** As {@link #of}, with a copy of the buffer's remaining bytes. The buffer's position does not move. */
    public static Chunk copyOf(ByteBuffer batch, ByteBufAllocator allocator) {
        int size = batch.remaining();
        return of(allocator.directBuffer(size, size).writeBytes(batch.duplicate()));
    }

    /**
     * Splits a buffer of whole batches, as {@link PartitionLog#read} returns it, into one read-only chunk per batch. It takes over the
     * caller's reference to the buffer.
     */
    public static List<Chunk> split(ByteBuf batches) {
        List<Chunk> chunks = new ArrayList<>();
        try {
            while (batches.isReadable()) {
                int lengthAt = batches.readerIndex() + BatchHeader.LENGTH_AT;
                Chunk chunk = of(batches.readRetainedSlice(BatchHeader.PREFIX_BYTES + batches.getInt(lengthAt)));
                chunk.makeReadOnly();
                chunks.add(chunk);
            }
        } finally {
            batches.release();
        }
        return chunks;
    }

    /**
     * Returns a read-only empty batch that covers the offsets of {@code empty} from {@code fromOffset} on. Compaction merges adjacent empty
     * batches, so a replica's log can end inside one. {@code empty} must have no records and no producer id.
     */
    public static Chunk restOfEmpty(Chunk empty, long fromOffset) {
        if (empty.recordCount != 0
                || empty.producerId >= 0
                || fromOffset <= empty.baseOffset
                || fromOffset >= empty.endOffset()) {
            throw new IllegalArgumentException(empty + " cannot be cut to an empty batch from offset " + fromOffset);
        }
        ByteBuffer rest = BatchFilter.empty(fromOffset, empty.endOffset(), empty.leaderEpoch, empty.maxTimestamp);
        Chunk chunk = copyOf(rest, UnpooledByteBufAllocator.DEFAULT);
        chunk.makeReadOnly();
        return chunk;
    }

    /** Returns the number of chunks in this process that still have a reference. */
    public static long openCount() {
        return OPEN.sum();
    }

    /**
     * Returns the number of chunks that this thread has created, minus those that it has freed. A single-threaded test detects its own leaks
     * with it while other tests run.
     */
    public static long openCountOfThread() {
        if (!POISON) {
            throw new IllegalStateException("chunks are counted by thread only with -Dvarve.chunk.poison=true");
        }
        return OPEN_BY_THREAD.get().sum();
    }

    /** Returns the total size of the chunks that {@link #openCount()} counts. */
    public static long openBytes() {
        return OPEN_BYTES.sum();
    }

    /** Sets the base offset and the leader epoch, neither of which the batch's CRC covers. The chunk must not be staged yet. */
    public void assign(long newBaseOffset, int newLeaderEpoch) {
        checkWritable();
        BatchHeader.assign(bytes, 0, newBaseOffset, newLeaderEpoch);
        baseOffset = newBaseOffset;
        leaderEpoch = newLeaderEpoch;
    }

    /** Sets the timestamp of all records to the log append time, and recomputes the CRC. The chunk must not be staged yet. */
    public void assignLogAppendTime(long millis) {
        checkWritable();
        BatchHeader.assignLogAppendTime(bytes, 0, millis);
        maxTimestamp = millis;
    }

    private void checkWritable() {
        if (readOnly) {
            throw new IllegalStateException("chunk at " + baseOffset + " is staged and read-only");
        }
    }

    /** Forbids further changes to the bytes. {@link PartitionLog#stage} calls it, and so must any code that shares the chunk earlier. */
    public void makeReadOnly() {
        readOnly = true;
    }

    public long baseOffset() {
        return baseOffset;
    }

    /** Returns the offset of the last record. */
    public long lastOffset() {
        return baseOffset + lastOffsetDelta;
    }

    /** Returns the offset after the last record. */
    public long endOffset() {
        return baseOffset + lastOffsetDelta + 1;
    }

    public int recordCount() {
        return recordCount;
    }

    /** Returns whether the batch has fewer records than offsets, as a compacted batch or a filler has. */
    public boolean isSparse() {
        return recordCount <= lastOffsetDelta;
    }

    /** Returns the offset to which this batch raises a log's tombstone horizon, or 0. A sparse batch may have lost tombstones on another replica. */
    public long tombstoneHorizon() {
        return isSparse() ? Math.min(endOffset(), tombstoneHorizonMax) : 0;
    }

    /** States that no replica of this partition has removed a tombstone of the batch at or above {@code offset} (X10). Call it before staging. */
    public void limitTombstoneHorizon(long offset) {
        tombstoneHorizonMax = offset;
    }

    public int sizeBytes() {
        return sizeBytes;
    }

    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns the header's max timestamp, in milliseconds since the Unix epoch. */
    public long maxTimestamp() {
        return maxTimestamp;
    }

    /**
     * Returns {@link #maxTimestamp}, or the newest record timestamp if a leader of an earlier release accepted the batch without a
     * plausible max timestamp.
     */
    public long newestTimestamp() {
        return BatchTimes.newestOfStored(bytes, 0);
    }

    /** Returns the producer id, which is negative if the batch has none. */
    public long producerId() {
        return producerId;
    }

    public short producerEpoch() {
        return producerEpoch;
    }

    public int baseSequence() {
        return baseSequence;
    }

    /** Returns whether the batch belongs to a transaction. A marker does. */
    public boolean isTransactional() {
        return transactional;
    }

    /**
     * Returns the whole batch without adding a reference. Use {@code retainedSlice} for a slice that must outlive the caller's reference to
     * this chunk.
     */
    public ByteBuf buffer() {
        return buffer;
    }

    /** Returns a new view of the whole batch, at position 0. Like {@link #buffer()}, it shares the chunk's memory and adds no reference. */
    public ByteBuffer nioBuffer() {
        return bytes.duplicate();
    }

    /**
     * Adds a reference.
     *
     * @throws IllegalStateException if the last reference was already released
     */
    public Chunk retain() {
        int before = REFERENCES.getAndIncrement(this);
        if (before <= 0) {
            REFERENCES.decrementAndGet(this);
            throw new IllegalStateException("chunk at " + baseOffset + " was already released");
        }
        return this;
    }

    /** Releases one reference. The last release also releases the buffer. */
    public void release() {
        int left = REFERENCES.decrementAndGet(this);
        if (left < 0) {
            REFERENCES.incrementAndGet(this);
            throw new IllegalStateException("chunk at " + baseOffset + " was already released");
        }
        if (left > 0) {
            return;
        }
        countOpen(-1);
        if (POISON && buffer.refCnt() == 1) { // otherwise a network write may still be using a slice
            for (int i = 0; i < sizeBytes; i++) {
                bytes.put(i, (byte) POISON_BYTE);
            }
        }
        buffer.release();
    }

    @Override
    public String toString() {
        return "chunk [" + baseOffset + ", " + endOffset() + ") of epoch " + leaderEpoch + ", " + sizeBytes + " bytes";
    }
}
