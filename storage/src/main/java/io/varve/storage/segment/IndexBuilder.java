// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.record.BatchTimes;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the batches of one segment in order, as they are written or recovered, and adds an index entry after each index interval.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class IndexBuilder {
    private static final Logger LOG = LoggerFactory.getLogger(IndexBuilder.class);
    private static final int DAMAGED_ENTRIES_MAX = 16;

    private final Segment segment;
    private final int intervalBytes;
    private long lastEntryPosition;
    private long newestTimestamp = SegmentIndex.NO_TIMESTAMP;

    public IndexBuilder(Segment segment, int intervalBytes) {
        this.segment = segment;
        this.intervalBytes = intervalBytes;
    }

    /** Returns a builder that continues after the segment's published batches. */
    static IndexBuilder resume(Segment segment, int intervalBytes) {
        IndexBuilder builder = new IndexBuilder(segment, intervalBytes);
        builder.lastEntryPosition = segment.index().lastPosition();
        builder.newestTimestamp = segment.newestTimestamp();
        return builder;
    }

    public long newestTimestamp() {
        return newestTimestamp;
    }

    public void addBatch(long offset, long position, ByteBuffer batch, int at) {
        addBatch(offset, position, BatchTimes.newestOfStored(batch, at));
    }

    /** Takes the next batch. If the disk is full, index entries are lost, but the log does not fail. */
    public void addBatch(long offset, long position, long maxTimestamp) {
        if (position > lastEntryPosition && position - lastEntryPosition >= intervalBytes) {
            lastEntryPosition = position;
            try {
                segment.index().add(new IndexEntry(offset, (int) position, newestTimestamp));
            } catch (IOException e) {
                LOG.warn("{}: could not write index entries, so reads will be slower: {}", segment, e.toString());
            }
        }
        newestTimestamp = Math.max(newestTimestamp, maxTimestamp);
    }

    /** Rebuilds the index of the whole segment. The returned walk shows where it stopped. */
    public HeaderWalk walkAll(StoreFile file, long sizeBytes) throws IOException {
        segment.index().reset();
        HeaderWalk walk = new HeaderWalk(file, 0, sizeBytes, segment.baseOffset());
        indexUntil(walk, Long.MAX_VALUE);
        return walk;
    }

    /** Walks to {@code offset} from the last valid index entry, and adds the missing entries on the way. */
    public HeaderWalk walkTo(StoreFile file, long sizeBytes, long offset) throws IOException {
        IndexEntry start = segment.index().recoverPrefix(offset, sizeBytes);
        HeaderWalk walk = new HeaderWalk(file, start.position(), sizeBytes, start.offset());
        // H1: a damaged header must not cost the entries before it, which are the bounds of holes.
        for (int dropped = 0; dropped < DAMAGED_ENTRIES_MAX && start.position() > 0 && !walk.next(); dropped++) {
            start = segment.index().recoverPrefix(start.offset(), sizeBytes);
            walk = new HeaderWalk(file, start.position(), sizeBytes, start.offset());
        }
        if (start.position() > 0 && !walk.next()) {
            segment.index().reset(); // the entry has a valid CRC but belongs to another log
            start = new IndexEntry(segment.baseOffset(), 0, SegmentIndex.NO_TIMESTAMP);
            walk = new HeaderWalk(file, 0, sizeBytes, start.offset());
        }
        lastEntryPosition = start.position();
        newestTimestamp = start.newestBefore();
        indexUntil(walk, offset);
        return walk;
    }

    private void indexUntil(HeaderWalk walk, long untilOffset) throws IOException {
        while (walk.offset() < untilOffset && walk.next() && walk.nextOffset() <= untilOffset) {
            addBatch(walk.offset(), walk.position(), walk.newestTimestamp());
            walk.step();
        }
    }
}
