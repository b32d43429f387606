// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.storage.BatchVisitor;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.StoreFile;
import io.varve.storage.segment.ColdReads;
import io.varve.storage.segment.HeaderWalk;
import io.varve.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Visits the batch headers of a log below an offset, in steps. Markers are visited whole, after a CRC check. The run ends early at a header that is not
 * valid, because a skipped marker would give a transaction the outcome of the next one. It holds no file between steps.
 *
 * <p><i>Confined to one thread.</i>
 */
final class HeaderCursor {
    /** The most that reading one header costs. */
    private static final long HEADER_COST_BYTES = 8 * 1024;

    private final List<Segment> segments;
    private final long endOffset;
    private final ColdReads reads;
    private int index;
    private long position;
    private long offset;
    private boolean isDamaged;

    /** @param segments all segments of the log, including the active one */
    HeaderCursor(List<Segment> segments, long endOffset, ColdReads reads) {
        this.segments = segments;
        this.endOffset = endOffset;
        this.reads = reads;
        offset = segments.get(0).baseOffset();
    }

    boolean isAtEnd() {
        return index == segments.size();
    }

    /** Returns whether the run ended at an invalid header below this offset. */
    boolean endedAtDamageBelow(long belowOffset) {
        return isDamaged && offset < belowOffset;
    }

    /** Continues until about {@code maxBytes} were read, and returns the number of bytes read. */
    long advance(long maxBytes, BatchVisitor visitor) throws IOException {
        long read = 0;
        while (read < maxBytes && !isAtEnd()) {
            long budget = maxBytes - read;
            read += reads.withSegmentTransient(
                    segments.get(index), (segment, file) -> advance(segment, file, budget, visitor));
        }
        return read;
    }

    private long advance(Segment segment, StoreFile file, long maxBytes, BatchVisitor visitor) throws IOException {
        if (segment != segments.get(index)) { // H15: the position means nothing in a copy of the segment's end.
            throw new LogException(
                    Kind.OUT_OF_RANGE, segments.get(index) + " was replaced while its headers were read");
        }
        long size = segment.sizeBytes();
        HeaderWalk walk = new HeaderWalk(file, position, size, offset);
        long read = 0;
        while (read < maxBytes && walk.next()) {
            if (walk.nextOffset() > endOffset) {
                index = segments.size();
                return read;
            }
            int sizeBytes = BatchHeader.sizeInBytes(walk.header(), walk.at());
            if (mayBeMarker(walk.header(), walk.at(), sizeBytes)) {
                visitor.visit(reads.checkedMarker(segment, walk), 0);
            } else {
                visitor.visit(walk.header(), walk.at());
            }
            read += Math.min(HEADER_COST_BYTES, sizeBytes);
            walk.step();
        }
        position = walk.position();
        offset = walk.offset();
        if (walk.problem() != null) { // The readers of the records report the damage.
            isDamaged = true;
            index = segments.size();
        } else if (position >= size) {
            index++;
            position = 0;
        }
        return read;
    }

    /** The size also identifies a marker whose control flag is damaged. */
    private static boolean mayBeMarker(ByteBuffer header, int at, int sizeBytes) {
        return BatchHeader.isControl(header, at)
                || (BatchHeader.isTransactional(header, at) && sizeBytes <= TransactionMarker.SIZE_BYTES_MAX);
    }
}
