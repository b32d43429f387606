// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.record.InvalidBatchException;
import io.varve.record.KeyCursor;
import io.varve.storage.TransactionOutcomes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites adjacent segments into one file, without the records that compaction removes.
 *
 * <p><i>Confined to one thread.</i>
 */
final class GroupRewrite implements AutoCloseable {
    /** The inputs that decide whether a record is retained. */
    record Rules(
            KeyMap latest,
            long endOffset,
            LastProducerBatches producers,
            TransactionOutcomes outcomes,
            MarkerExpiry markers,
            CompactionMark mark,
            long nowMillis,
            long retention) {}

    private final LogState state;
    private final List<Segment> group;
    private final Rules rules;
    private final KeyHash hash = new KeyHash();
    private final Path path;
    private final BatchCursor cursor;
    private final CompactedWriter writer;
    private boolean markersChanged;
    private long removed;
    private long withoutKey;
    private long removedTombstonesEnd;
    private long firstTombstone = CompactionMark.NONE_LEFT;

    GroupRewrite(LogState state, List<Segment> group, Rules rules) throws IOException {
        this.state = state;
        this.group = group;
        this.rules = rules;
        path = state.directory.resolve(SegmentNames.of(group.get(0).baseOffset(), SegmentNames.COMPACTING));
        cursor = new BatchCursor(state, group);
        writer = new CompactedWriter(state.home.files(), path);
    }

    /** Continues until about {@code maxBytes} were read and written, and returns the actual number. */
    long advance(long maxBytes) throws IOException {
        long before = writer.sizeBytes();
        long read = cursor.advance(maxBytes / 2 + 1, this::rewrite);
        return read + writer.sizeBytes() - before;
    }

    boolean isAtEnd() {
        return cursor.isAtEnd();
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
        return true;
    }

    private void rewriteMarker(ByteBuffer batch, int at, boolean last) throws IOException {
        // T20: a marker can outlast later ones. The horizon must rise even then, because a leader restarts the copy of
        // a follower that it has reset only if the horizon changes.
        long horizon = Math.max(BatchHeader.nextOffset(batch, at), rules.mark.tombstoneHorizon() + 1);
        ByteBuffer marker = rules.markers.rewrite(batch, at, last, horizon <= rules.endOffset, rules.nowMillis);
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
        rules.markers.noteData(batch, at, thinned == null || BatchHeader.recordCount(thinned, 0) > 0);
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
        hash.of(record.memory(), record.keyAt(), record.keyLength());
        boolean superseded = rules.latest.get(hash) > offset;
        boolean expired = !superseded
                && record.isTombstone()
                && rules.mark.isTombstoneExpired(offset, rules.nowMillis, rules.retention);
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

    /** Flushes the file and returns it as a segment, or returns null if it is identical to the one segment that it was made from. */
    @Nullable
    Segment finish() throws IOException {
        writer.finish();
        writer.close();
        if (group.size() == 1 && writer.sizeBytes() == group.get(0).sizeBytes() && removed == 0 && !markersChanged) {
            return null;
        }
        Segment next =
                new Segment(state.home.files(), state.directory, group.get(0).baseOffset(), path);
        next.publish(group.get(group.size() - 1).endOffset(), writer.sizeBytes(), writer.newestTimestamp());
        return next;
    }

    List<Segment> group() {
        return group;
    }

    long sizeBytesBefore() {
        long sum = 0;
        for (Segment segment : group) {
            sum += segment.sizeBytes();
        }
        return sum;
    }

    long sizeBytesAfter() {
        return writer.sizeBytes();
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

    /** Deletes the file unless it has become a segment. */
    @Override
    public void close() throws IOException {
        writer.close();
        state.home.files().delete(path);
    }
}
