// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The batches that a core holds for its next deliveries. Any batch may be dropped, because it can be read again (Q10). */
final class BatchCache {
    private static final long BYTES_MAX = 4 << 20;
    private static final long IDLE_MILLIS = 5_000;
    private static final long IDLE_MILLIS_IF_SHORT = 100;

    private final CoreContext context;
    private final RunTable table;
    private final NavigableMap<Long, QueueBatch> byLastOffset = new TreeMap<>();
    private long bytes;
    private long usedMillis;

    BatchCache(CoreContext context, RunTable table) {
        this.context = context;
        this.table = table;
    }

    /** Takes a reference to a batch, and keeps it if a record in it waits for a delivery. */
    void offer(QueueBatch batch) {
        if (!hasWaiting(batch)) {
            batch.release();
            return;
        }
        usedMillis = context.steadyMillis;
        bytes += batch.sizeBytes();
        QueueBatch replaced = byLastOffset.put(batch.lastOffset(), batch);
        if (replaced != null) {
            release(replaced);
        }
    }

    /** Returns the first batch that ends at or after an offset. */
    @Nullable
    QueueBatch from(long offset) {
        Map.Entry<Long, QueueBatch> entry = byLastOffset.ceilingEntry(offset);
        return entry == null ? null : entry.getValue();
    }

    /** Notes that records of a batch were acquired. */
    void used(QueueBatch batch) {
        usedMillis = context.steadyMillis;
        if (!hasWaiting(batch) && byLastOffset.remove(batch.lastOffset(), batch)) {
            release(batch);
        }
    }

    /** Drops what exceeds the size limit, the highest offsets first, or everything if no worker has taken records for a while. */
    void trim() {
        long idleMillis = context.steadyMillis - usedMillis;
        if (bytes > 0
                && idleMillis >= IDLE_MILLIS_IF_SHORT
                && (idleMillis >= IDLE_MILLIS || context.port.isMemoryShort())) {
            clear();
        }
        if (bytes > BYTES_MAX) {
            dropWhileLarge(batch -> !table.hasAny(table.ready, batch.baseOffset(), batch.lastOffset()));
            dropWhileLarge(batch -> byLastOffset.size() > 1);
        }
    }

    /** Drops the batches without a record that can be delivered now, whose memory the next read may need. */
    void dropUnready() {
        byLastOffset.values().removeIf(batch -> {
            boolean isUnready = !table.hasAny(table.ready, batch.baseOffset(), batch.lastOffset());
            if (isUnready) {
                release(batch);
            }
            return isUnready;
        });
    }

    private void dropWhileLarge(Predicate<QueueBatch> mayDrop) {
        Iterator<QueueBatch> batches = byLastOffset.descendingMap().values().iterator();
        while (bytes > BYTES_MAX && batches.hasNext()) {
            QueueBatch batch = batches.next();
            if (mayDrop.test(batch)) {
                batches.remove();
                release(batch);
            }
        }
    }

    void clear() {
        byLastOffset.values().forEach(this::release);
        byLastOffset.clear();
    }

    private void release(QueueBatch batch) {
        bytes -= batch.sizeBytes();
        batch.release();
    }

    private boolean hasWaiting(QueueBatch batch) {
        if (table.hasAny(table.ready, batch.baseOffset(), batch.lastOffset())) {
            return true;
        }
        for (Run run : table.overlapping(batch.baseOffset(), batch.lastOffset())) {
            if (run.isWaiting()) {
                return true;
            }
        }
        return false;
    }
}
