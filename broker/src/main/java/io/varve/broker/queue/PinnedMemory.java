// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;

/**
 * The memory that one core's batches keep alive beyond their own sizes. A core limits the sizes of its batches, but each of them pins the whole
 * buffer of its read (Q10). <i>Thread-safe.</i>
 */
final class PinnedMemory {
    private static final long EXCESS_BYTES_MAX = 4 << 20;

    private final AtomicLong excessBytes = new AtomicLong();

    /**
     * Counts a read until all its batches are released.
     *
     * @return receives the size of each batch that is released
     */
    IntConsumer add(int memoryBytes, int batchesBytes) {
        if (batchesBytes > 0) {
            excessBytes.addAndGet(memoryBytes - batchesBytes);
        }
        AtomicInteger held = new AtomicInteger(batchesBytes);
        return size -> excessBytes.addAndGet(held.addAndGet(-size) == 0 ? size - memoryBytes : size);
    }

    boolean isExcessive() {
        return excessBytes.get() > EXCESS_BYTES_MAX;
    }
}
