// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import io.varve.record.ArraySource;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reuses the arrays of a producer's batches, which the JVM would otherwise zero, and copy in each collection while they
 * are in flight. <i>Thread-safe.</i>
 */
final class ArrayPool implements ArraySource {
    private static final int MIN_STEP_BYTES = 64;

    private final LongSupplier usedBytes;
    private final Map<Integer, ArrayDeque<byte[]>> freeByLength = new TreeMap<>(); // guarded by this
    private long limitBytes; // guarded by this
    private long freeBytes; // guarded by this

    /**
     * @param limitBytes the limit of the free arrays and the used bytes together, whenever an array is allocated
     * @param usedBytes the buffer memory that batches hold
     */
    ArrayPool(long limitBytes, LongSupplier usedBytes) {
        this.limitBytes = limitBytes;
        this.usedBytes = usedBytes;
    }

    @Override
    public byte[] take(int minBytes) {
        // There are four lengths per power of two, so that batches of similar sizes share arrays and waste little.
        int step = Math.max(MIN_STEP_BYTES, Integer.highestOneBit(minBytes) / 4);
        int length = Math.max(minBytes, (minBytes + step - 1) & -step);
        byte[] array = takeOrEvict(length);
        return array != null ? array : new byte[length];
    }

    private synchronized byte @Nullable [] takeOrEvict(int length) {
        ArrayDeque<byte[]> free = freeByLength.get(length);
        if (free != null && !free.isEmpty()) {
            freeBytes -= length;
            return free.pop(); // The most recent array is the most likely to be in the processor's cache.
        }
        evictDownTo(limitBytes - usedBytes.getAsLong());
        return null;
    }

    private void evictDownTo(long bytes) {
        for (ArrayDeque<byte[]> free : freeByLength.values()) {
            while (freeBytes > bytes && !free.isEmpty()) {
                freeBytes -= free.removeLast().length;
            }
        }
    }

    @Override
    public synchronized void recycle(byte[] array) {
        if (freeBytes + array.length <= limitBytes) {
            freeBytes += array.length;
            freeByLength
                    .computeIfAbsent(array.length, length -> new ArrayDeque<>())
                    .push(array);
        }
    }

    /**
     * Returns a buffer that recycles the array when its last reference is released. A message that gRPC has not framed yet
     * holds a reference, so it cannot send the records of a later batch, even after its stream was cancelled.
     */
    ByteBuf wrap(byte[] array, int sizeBytes) {
        ByteBuf buffer = new UnpooledHeapByteBuf(UnpooledByteBufAllocator.DEFAULT, array, array.length) {
            @Override
            protected void freeArray(byte[] released) {
                recycle(released);
            }
        };
        return buffer.writerIndex(sizeBytes);
    }

    /** Drops the free arrays, and all that are recycled later. */
    synchronized void close() {
        limitBytes = 0;
        evictDownTo(0);
    }
}
