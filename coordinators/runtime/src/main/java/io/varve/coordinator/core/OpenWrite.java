// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Records that are appended together, and the operations that wait for them. A batch has at most one producer, so a write with transactional records or
 * markers has several batches, which share one flush (T21).
 */
final class OpenWrite {
    private static final int INITIAL_BYTES = 1024;

    final long baseOffset;
    /** Each receives null when the records are committed, and otherwise the error. */
    final List<Consumer<io.varve.proto.v1.@Nullable Error>> waiting = new ArrayList<>();

    /** The timer changes of these operations, in order. */
    final List<Timers.Change> timers = new ArrayList<>();

    private final int maxBytes;
    private final List<ByteBuffer> closed = new ArrayList<>(0);
    private int closedBytes;
    private @Nullable BatchBuilder open;
    private long producerId; // of the open batch
    private short producerEpoch;
    private int count;

    /** @param maxBytes the limit for all batches together */
    OpenWrite(long baseOffset, int maxBytes) {
        this.baseOffset = baseOffset;
        this.maxBytes = maxBytes;
    }

    long endOffset() {
        return baseOffset + count;
    }

    /** Returns whether records of this size, beginning with this entry, fit into one batch of this write. */
    boolean hasRoom(Entry first, int recordBytes) {
        int usedBytes = closedBytes + (open == null ? 0 : open.estimatedSizeBytes());
        return usedBytes + (continuesBatch(first) ? 0 : BatchHeader.SIZE_BYTES) + recordBytes <= maxBytes;
    }

    private boolean continuesBatch(Entry entry) {
        return open != null
                && !(entry instanceof MarkerEntry)
                && entry.producerId() == producerId
                && entry.producerEpoch() == producerEpoch;
    }

    /** Adds an entry for which the write has room. */
    void add(long nowMillis, Entry entry) {
        if (!continuesBatch(entry)) {
            closeBatch();
        }
        count++;
        if (entry instanceof MarkerEntry end) {
            keep(end.marker().encode(nowMillis));
            return;
        }
        if (open == null) {
            open = new BatchBuilder(BatchCodec.NONE, maxBytes, INITIAL_BYTES);
            producerId = entry.producerId();
            producerEpoch = entry.producerEpoch();
        }
        if (!open.tryAppend(nowMillis, entry.key(), entry.value(), List.of())) {
            throw new IllegalStateException("the record does not fit into a batch of " + maxBytes + " bytes");
        }
    }

    /** Returns the batches, back to back. Nothing can be added afterwards. */
    ByteBuffer build() {
        closeBatch();
        if (closed.size() == 1) {
            return closed.get(0);
        }
        ByteBuffer all = ByteBuffer.allocate(closedBytes);
        closed.forEach(all::put);
        return all.flip();
    }

    private void closeBatch() {
        if (open == null) {
            return;
        }
        ByteBuffer batch = open.build();
        open = null;
        if (producerId != BatchHeader.NO_PRODUCER_ID) {
            BatchHeader.setProducer(batch, 0, producerId, producerEpoch, BatchHeader.NO_SEQUENCE, true);
        }
        keep(batch);
    }

    private void keep(ByteBuffer batch) {
        closed.add(batch);
        closedBytes += batch.remaining();
    }

    static int sizeUpperBound(Entry entry) {
        byte[] value = entry.value();
        return BatchBuilder.sizeUpperBound(entry.key().length, value == null ? 0 : value.length, List.of())
                - BatchHeader.SIZE_BYTES;
    }
}
