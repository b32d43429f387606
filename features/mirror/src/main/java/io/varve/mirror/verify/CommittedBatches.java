// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import io.varve.mirror.api.Fetched;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One side's batches as a {@code read_committed} consumer sees them. It holds one read at a time. <i>Confined to one thread.</i> */
final class CommittedBatches {
    /** @param batches without a gap between them, and each from position 0 */
    record Read(List<ByteBuffer> batches, List<Fetched.Aborted> aborted) {
        static final Read NOTHING = new Read(List.of(), List.of());
    }

    interface Log {
        /** Reads from the batch that contains the offset, or returns nothing if the log does not serve that offset. */
        Read read(long offset);
    }

    record Batch(ByteBuffer bytes, boolean isAborted) {
        long endOffset() {
            return BatchHeader.nextOffset(bytes, 0);
        }

        /** Whether it has records of an application, committed or not. */
        boolean hasData() {
            return !BatchHeader.isControl(bytes, 0) && BatchHeader.recordCount(bytes, 0) > 0;
        }

        boolean isVisible() {
            return hasData() && !isAborted;
        }
    }

    private final Log log;
    private final Queue<Batch> batches = new ArrayDeque<>();

    CommittedBatches(Log log) {
        this.log = log;
    }

    /** Returns the batch that contains the offset, or null if the log does not serve it. Offsets must not fall from call to call. */
    @Nullable
    Batch at(long offset) {
        dropBelow(offset);
        if (batches.isEmpty()) {
            add(log.read(offset));
            dropBelow(offset);
        }
        return batches.peek();
    }

    private void dropBelow(long offset) {
        while (!batches.isEmpty() && batches.peek().endOffset() <= offset) {
            batches.remove();
        }
    }

    private void add(Read read) {
        Queue<Fetched.Aborted> later = new ArrayDeque<>(read.aborted().stream()
                .sorted(Comparator.comparingLong(Fetched.Aborted::firstOffset))
                .toList());
        Set<Long> abortedProducers = new HashSet<>();
        for (ByteBuffer batch : read.batches()) {
            while (!later.isEmpty() && later.peek().firstOffset() < BatchHeader.nextOffset(batch, 0)) {
                abortedProducers.add(later.remove().producerId());
            }
            long producerId = BatchHeader.producerId(batch, 0);
            if (TransactionMarker.decode(batch, 0) != null) {
                abortedProducers.remove(producerId);
            }
            batches.add(
                    new Batch(batch, BatchHeader.isTransactional(batch, 0) && abortedProducers.contains(producerId)));
        }
    }
}
