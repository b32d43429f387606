// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Damage;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Goes through the batches of neighbouring sealed segments a little at a time, and checks each in full (I22). Between two turns it holds no file.
 *
 * <p><i>confined to one thread</i>
 */
final class BatchCursor {
    /** Sees one batch after another. */
    interface Visitor {
        /** False to see no more; this batch counts as not seen. */
        boolean visit(ByteBuffer batch, int at) throws IOException;
    }

    private final LogState state;
    private final List<Segment> segments;
    private int index;
    private long position;
    private long offset;
    private boolean stopped;

    /** From the first batch of the first segment on. */
    BatchCursor(LogState state, List<Segment> segments) {
        this.state = state;
        this.segments = segments;
        offset = segments.get(0).baseOffset();
    }

    /** From the batch on that holds {@code from}, which must lie in one of the segments. */
    static BatchCursor from(LogState state, List<Segment> segments, long from, BatchFinder finder) throws IOException {
        BatchCursor cursor = new BatchCursor(state, segments);
        while (segments.get(cursor.index).endOffset() <= from) {
            cursor.index++;
        }
        Segment segment = segments.get(cursor.index);
        StoreFile file = segment.acquireTransient();
        try {
            HeaderWalk walk = finder.find(segment, file, from);
            cursor.position = walk.position();
            cursor.offset = walk.offset();
        } finally {
            segment.release();
        }
        return cursor;
    }

    boolean isAtEnd() {
        return stopped || index == segments.size();
    }

    /** Goes on until at least {@code maxBytes} were read or it is at the end; returns the bytes read. */
    long advance(long maxBytes, Visitor visitor) throws IOException {
        int maxBatchBytes = state.settings().maxBatchBytes();
        long read = 0;
        while (read < maxBytes && !isAtEnd()) {
            Segment segment = segments.get(index);
            long from = position;
            StoreFile file = segment.acquireTransient();
            try (BatchScan scan =
                    new BatchScan(file, position, segment.sizeBytes(), offset, maxBatchBytes, state.chain())) {
                advance(scan, from + maxBytes - read, visitor);
                if (scan.problem() != null) {
                    throw damaged(segment, scan.offset(), scan.position(), scan.problem());
                }
                position = scan.position();
                offset = scan.offset();
            } finally {
                segment.release();
            }
            read += position - from;
            if (position >= segment.sizeBytes() && !stopped) {
                next(segment);
            }
        }
        return read;
    }

    private void advance(BatchScan scan, long untilPosition, Visitor visitor) throws IOException {
        while (scan.position() < untilPosition && scan.next()) {
            if (!visitor.visit(scan.batch(), scan.at())) {
                stopped = true;
                return;
            }
            scan.step();
        }
    }

    private void next(Segment done) throws IOException {
        if (offset != done.endOffset()) {
            throw damaged(
                    done,
                    offset,
                    position,
                    "the segment ends here, but the next segment begins at offset " + done.endOffset());
        }
        index++;
        position = 0;
    }

    private IOException damaged(Segment segment, long at, long byteAt, String why) {
        return state.health.exception(new Damage(at, segment.path() + " at byte " + byteAt + ": " + why));
    }
}
