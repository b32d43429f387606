// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Damage;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Visits the batches of consecutive sealed segments in steps, and fully verifies each batch (I22). It holds no file between steps.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class BatchCursor {
    /** Receives the batches in offset order. */
    public interface Visitor {
        /** Returns false to stop. The cursor then stays before this batch. */
        boolean visit(ByteBuffer batch, int at) throws IOException;
    }

    private final LogState state;
    private final List<Segment> segments;
    private int index;
    private long position;
    private long offset;
    private boolean stopped;

    /** Starts at the first batch of the first segment. */
    public BatchCursor(LogState state, List<Segment> segments) {
        this.state = state;
        this.segments = segments;
        offset = segments.get(0).baseOffset();
    }

    /** Returns a cursor at the batch that contains {@code from}, which must be in one of the segments. */
    public static BatchCursor from(LogState state, List<Segment> segments, long from, BatchFinder finder)
            throws IOException {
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

    public boolean isAtEnd() {
        return stopped || index == segments.size();
    }

    /** Continues until at least {@code maxBytes} were read or the end is reached, and returns the number of bytes read. */
    public long advance(long maxBytes, Visitor visitor) throws IOException {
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
        scan.limitReadAhead(untilPosition);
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
        state.suspect.accept(at);
        return state.health.exception(new Damage(at, segment.path() + " at byte " + byteAt + ": " + why));
    }
}
