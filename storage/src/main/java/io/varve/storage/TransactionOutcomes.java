// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Determines the outcomes of the transactions that have records in a range of offsets, from the markers in the log itself. Compaction and the dump tools
 * use it, so that neither depends on derived files. <i>Confined to one thread.</i>
 */
public final class TransactionOutcomes {
    private final long fromOffset;
    private final long transactionsMax;
    private long untilOffset;

    /** The first offset of each transaction whose marker was not seen yet, by producer id. */
    private final Map<Long, Long> open = new HashMap<>();

    private final NavigableSet<AbortedRange> aborted = new TreeSet<>(
            Comparator.comparingLong(AbortedRange::producerId).thenComparingLong(AbortedRange::markerOffset));

    /** @param transactionsMax how many open and aborted transactions are tracked; the range ends before the first one that does not fit */
    public TransactionOutcomes(long fromOffset, long untilOffset, long transactionsMax) {
        this.fromOffset = fromOffset;
        this.untilOffset = untilOffset;
        this.transactionsMax = transactionsMax;
    }

    /** Takes the log's batches in offset order, also those beyond the range. A marker must be whole; of other batches the header suffices. */
    public void note(ByteBuffer batch, int at) {
        if (!BatchHeader.isTransactional(batch, at) || BatchHeader.recordCount(batch, at) == 0) {
            return;
        }
        long producerId = BatchHeader.producerId(batch, at);
        long offset = BatchHeader.baseOffset(batch, at);
        TransactionMarker marker = TransactionMarker.decode(batch, at);
        if (marker != null) {
            Long firstOffset = open.remove(producerId);
            if (firstOffset != null && !marker.commit()) {
                aborted.add(new AbortedRange(producerId, firstOffset, offset));
            }
        } else if (BatchHeader.nextOffset(batch, at) > fromOffset
                && offset < untilOffset
                && !open.containsKey(producerId)) {
            if (open.size() + (long) aborted.size() < transactionsMax) {
                open.put(producerId, offset);
            } else {
                untilOffset = offset;
            }
        }
    }

    /** Returns the offset up to which the outcome of every record in the range is known. */
    public long decidedEndOffset() {
        long endOffset = untilOffset;
        for (long firstOffset : open.values()) {
            endOffset = Math.min(endOffset, firstOffset);
        }
        return Math.max(fromOffset, endOffset);
    }

    /** Returns whether a data batch in the range belongs to an aborted transaction. */
    public boolean isAborted(ByteBuffer header, int at) {
        if (!BatchHeader.isTransactional(header, at)) {
            return false;
        }
        long producerId = BatchHeader.producerId(header, at);
        long offset = BatchHeader.baseOffset(header, at);
        AbortedRange next = aborted.higher(new AbortedRange(producerId, offset, offset));
        return next != null && next.producerId() == producerId && next.firstOffset() <= offset;
    }

    /** Returns whether a data batch in the range belongs to a transaction that has no marker. */
    public boolean isOpen(ByteBuffer header, int at) {
        return BatchHeader.isTransactional(header, at)
                && open.getOrDefault(BatchHeader.producerId(header, at), Long.MAX_VALUE)
                        <= BatchHeader.baseOffset(header, at);
    }
}
