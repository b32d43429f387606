// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.record.InvalidBatchException;
import io.varve.record.KeyCursor;
import io.varve.storage.TransactionOutcomes;
import io.varve.storage.segment.BatchCursor;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Passes the batches of one segment to a {@link CompactedWriter}, without the records that compaction removes.
 *
 * <p><i>Confined to one thread.</i>
 */
final class SegmentFilter {
    /**
     * The inputs that decide whether a record is retained.
     *
     * @param expiryMillis the time by which tombstones and markers expire, which is earlier than {@code nowMillis} after a gap (K7)
     * @param horizonMax a tombstone or marker whose removal needs a higher tombstone horizon stays, whatever its age
     */
    record Rules(
            long endOffset,
            LastProducerBatches producers,
            TransactionOutcomes outcomes,
            CompactionMark mark,
            long nowMillis,
            long expiryMillis,
            long retention,
            long horizonMax) {
        Rules withoutExpiry() {
            return new Rules(endOffset, producers, outcomes, mark, nowMillis, expiryMillis, retention, 0);
        }
    }

    private final Rules rules;
    private final Predicate<KeyCursor> isSuperseded;
    private final MarkerExpiry markers;
    private final BatchCursor cursor;
    private final CompactedWriter writer;
    private boolean endsAtChange;
    private boolean markersChanged;
    private long removed;
    private long withoutKey;
    private long removedTombstonesEnd;
    private long firstTombstone = CompactionMark.NONE_LEFT;

    SegmentFilter(
            LogState state,
            Segment segment,
            Rules rules,
            Predicate<KeyCursor> isSuperseded,
            MarkerExpiry markers,
            CompactedWriter writer) {
        this.rules = rules;
        this.isSuperseded = isSuperseded;
        this.markers = markers;
        this.writer = writer;
        cursor = new BatchCursor(state, List.of(segment));
    }

    /** Makes the filter end after the first batch that it changes. */
    void endAtFirstChange() {
        endsAtChange = true;
    }

    /** Continues until about {@code maxBytes} were read, and returns the actual number. */
    long advance(long maxBytes) throws IOException {
        return cursor.advance(maxBytes, this::rewrite);
    }

    boolean isAtEnd() {
        return cursor.isAtEnd();
    }

    /** Returns whether the output differs from the segment so far. The writer must have had no other input. */
    boolean isChanged() {
        return removed > 0 || markersChanged || writer.hasMergedBatches();
    }

    private boolean rewrite(ByteBuffer batch, int at) throws IOException {
        boolean last = rules.producers.isLast(batch, at);
        if (!BatchHeader.isControl(batch, at) && BatchHeader.recordCount(batch, at) == 0) {
            addEmpty(batch, at, last);
        } else if (BatchHeader.baseOffset(batch, at) >= rules.endOffset) {
            writer.add(batch, at);
        } else if (BatchHeader.isControl(batch, at)) {
            rewriteMarker(batch, at, last);
        } else {
            rewriteData(batch, at, last);
        }
        return !(endsAtChange && isChanged());
    }

    private void rewriteMarker(ByteBuffer batch, int at, boolean last) throws IOException {
        // T20: a marker can outlast later ones. The horizon must rise even then, because a leader restarts the copy of
        // a follower that it has reset only if the horizon changes.
        long horizon = Math.max(BatchHeader.nextOffset(batch, at), rules.mark.tombstoneHorizon() + 1);
        boolean mayRemove = horizon <= Math.min(rules.horizonMax, rules.endOffset);
        ByteBuffer marker = markers.rewrite(batch, at, last, mayRemove, rules.nowMillis);
        markersChanged |= marker == null || BatchHeader.crc(marker, 0) != BatchHeader.crc(batch, at);
        if (marker == null) {
            removedTombstonesEnd = Math.max(removedTombstonesEnd, horizon);
            writer.addEmpty(batch, at);
        } else {
            writer.add(marker, 0);
        }
    }

    private void rewriteData(ByteBuffer batch, int at, boolean last) throws IOException {
        ByteBuffer thinned = thinned(batch, at);
        markers.noteData(batch, at, thinned == null || BatchHeader.recordCount(thinned, 0) > 0);
        if (thinned == null) {
            writer.add(batch, at);
        } else if (BatchHeader.recordCount(thinned, 0) == 0) {
            addEmpty(thinned, 0, last);
        } else {
            writer.add(thinned, 0);
        }
    }

    private void addEmpty(ByteBuffer batch, int at, boolean lastOfProducer) throws IOException {
        if (lastOfProducer) {
            writer.add(batch, at);
        } else {
            writer.addEmpty(batch, at);
        }
    }

    private @Nullable ByteBuffer thinned(ByteBuffer batch, int at) {
        if (rules.outcomes.isAborted(batch, at)) { // T19
            removed += BatchHeader.recordCount(batch, at);
            return BatchFilter.withoutRecords(batch, at);
        }
        try {
            return BatchFilter.thin(batch, at, LogCompaction.MAX_DECOMPRESSED_BYTES, this::retains);
        } catch (InvalidBatchException unreadable) {
            // Its records cannot be decoded, so the batch is retained unchanged.
            return null;
        }
    }

    private boolean retains(KeyCursor record) {
        long offset = record.offset();
        if (offset >= rules.endOffset) {
            return true;
        }
        if (record.keyLength() == KeyCursor.NO_KEY) {
            withoutKey++;
            return true;
        }
        boolean superseded = isSuperseded.test(record);
        boolean expired = !superseded
                && offset < rules.horizonMax
                && record.isTombstone()
                && rules.mark.isTombstoneExpired(offset, rules.expiryMillis, rules.retention);
        if (expired) {
            removedTombstonesEnd = Math.max(removedTombstonesEnd, offset + 1);
        }
        if (superseded || expired) {
            removed++;
            return false;
        }
        if (record.isTombstone() && firstTombstone == CompactionMark.NONE_LEFT) {
            firstTombstone = offset;
        }
        return true;
    }

    /** Returns the size of the output so far, or that of the segment as an estimate if the filter has ended at a change. */
    long outputBytes(Segment segment) {
        return endsAtChange ? segment.sizeBytes() : writer.sizeBytes();
    }

    MarkerExpiry markers() {
        return markers;
    }

    long removed() {
        return removed;
    }

    long withoutKey() {
        return withoutKey;
    }

    /** Returns the tombstone horizon that the removed tombstones and markers need, or 0 if none was removed. */
    long removedTombstonesEnd() {
        return removedTombstonesEnd;
    }

    /** Returns the offset of the first retained tombstone, or {@link CompactionMark#NONE_LEFT}. */
    long firstTombstone() {
        return firstTombstone;
    }
}
