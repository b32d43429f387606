// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Verified batches that were recently read from the files of a node, kept for other readers of the same data. The oldest read is evicted first.
 * It is separate from the {@link TailCache}, so reading a backlog never evicts what followers need. <i>Thread-safe.</i>
 */
public final class ReadCache implements AutoCloseable {
    /** A cache that stores nothing. */
    public static final ReadCache NONE = new ReadCache(0);

    /** Each read is charged at least this much, which bounds the heap of small reads. */
    private static final int CHARGE_BYTES_MIN = 4 << 10;
    /** If less than half of what a reader wants is cached, it reads the file instead, unless at least this much is cached. */
    private static final int USEFUL_BYTES = 128 << 10;

    private record Run(Object source, long baseOffset, long endOffset, ByteBuf batches) {}

    private final long budgetBytesMax;
    private volatile long budgetBytes; // volatile: written under the lock, read without it
    // Guarded by this.
    private final Map<Object, NavigableMap<Long, Run>> runs = new HashMap<>();
    private final Queue<Run> byAge = new ArrayDeque<>();
    private long sizeBytes;

    public ReadCache(long budgetBytes) {
        this.budgetBytesMax = budgetBytes;
        this.budgetBytes = budgetBytes;
    }

    public long budgetBytes() {
        return budgetBytes;
    }

    /** Sets the budget to the memory that is available now, up to the initial budget, and evicts what exceeds it. */
    public void limit(long availableBytes) {
        long next = Math.max(0, Math.min(budgetBytesMax, availableBytes));
        if (next != budgetBytes) {
            synchronized (this) {
                budgetBytes = next;
                evictTo(next);
            }
        }
    }

    /**
     * Retains whole, consecutive batches that begin at index 0.
     *
     * @param source identifies their file; equal sources must have equal bytes at equal offsets
     */
    public void add(Object source, ByteBuf batches) {
        if (!batches.isReadable() || charge(batches) > budgetBytes) {
            return;
        }
        ByteBuffer bytes = batches.nioBuffer();
        long baseOffset = BatchHeader.baseOffset(bytes, 0);
        long endOffset = baseOffset;
        for (int at = 0; at < bytes.limit(); at += BatchHeader.sizeInBytes(bytes, at)) {
            endOffset = BatchHeader.nextOffset(bytes, at);
        }
        synchronized (this) {
            NavigableMap<Long, Run> known = runs.computeIfAbsent(source, absent -> new TreeMap<>());
            if (!known.containsKey(baseOffset)) {
                Run run = new Run(source, baseOffset, endOffset, batches.retainedDuplicate());
                known.put(baseOffset, run);
                byAge.add(run);
                sizeBytes += charge(batches);
                evictTo(budgetBytes);
            }
        }
    }

    /**
     * Returns batches within the limits of {@link PartitionLog#read}, or null if too few are cached. The caller owns one reference. A part
     * of a cached read is copied, because a slice would pin more memory than its reader is charged for.
     */
    public @Nullable ByteBuf read(
            Object source, long offset, int maxBytes, long endOffset, ByteBufAllocator allocator) {
        ByteBuf cached = retain(source, offset);
        if (cached == null) {
            return null;
        }
        try {
            ByteBuffer bytes = cached.nioBuffer();
            int from = 0;
            while (BatchHeader.nextOffset(bytes, from) <= offset) {
                from += BatchHeader.sizeInBytes(bytes, from);
            }
            int size = 0;
            long nextOffset = offset;
            while (from + size < bytes.limit()
                    && BatchHeader.nextOffset(bytes, from + size) <= endOffset
                    && (size == 0 || size + BatchHeader.sizeInBytes(bytes, from + size) <= maxBytes)) {
                nextOffset = BatchHeader.nextOffset(bytes, from + size);
                size += BatchHeader.sizeInBytes(bytes, from + size);
            }
            if (from + size == bytes.limit() && nextOffset < endOffset && size < Math.min(USEFUL_BYTES, maxBytes / 2)) {
                return null;
            }
            return size == bytes.limit() && cached.capacity() <= Math.max(size, maxBytes)
                    ? cached.retain()
                    : allocator.directBuffer(size, size).writeBytes(bytes.slice(from, size));
        } finally {
            cached.release();
        }
    }

    private synchronized @Nullable ByteBuf retain(Object source, long offset) {
        NavigableMap<Long, Run> known = runs.get(source);
        Map.Entry<Long, Run> floor = known == null ? null : known.floorEntry(offset);
        return floor == null || floor.getValue().endOffset <= offset
                ? null
                : floor.getValue().batches.retainedDuplicate();
    }

    private void evictTo(long limitBytes) {
        while (sizeBytes > limitBytes) {
            Run oldest = byAge.remove();
            NavigableMap<Long, Run> known = Objects.requireNonNull(runs.get(oldest.source));
            known.remove(oldest.baseOffset);
            if (known.isEmpty()) {
                runs.remove(oldest.source);
            }
            sizeBytes -= charge(oldest.batches);
            oldest.batches.release();
        }
    }

    private static int charge(ByteBuf batches) {
        return Math.max(CHARGE_BYTES_MIN, batches.capacity());
    }

    /** Releases everything. Call it after the last read. */
    @Override
    public synchronized void close() {
        evictTo(0);
    }
}
