// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.varve.record.BatchHeader;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.TolerantFile;
import io.varve.storage.segment.BatchScan;
import io.varve.storage.segment.IndexEntry;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.Segment;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the bounds of a segment's holes (H1). It never searches for a header, because a payload can contain valid batches: a hole ends where its
 * own header and the next one agree, or else at an index entry or at the segment's end. It opens the file anew, so it notices a deletion.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class HoleSearch implements Closeable {
    private final LogState state;
    private final Segment segment;
    private final TolerantFile stored;
    private final StoreFile file;
    private final long sizeBytes;
    private final long endOffset;
    private final ByteBuffer header = ByteBuffer.allocate(BatchHeader.SIZE_BYTES);
    private long offset;
    private long position;

    public HoleSearch(LogState state, Segment segment) throws IOException {
        this.state = state;
        this.segment = segment;
        sizeBytes = segment.sizeBytes();
        endOffset = segment.endOffset();
        stored = TolerantFile.open(state.home.files(), segment.path());
        file = segment.deferred().appendedTo(stored);
    }

    /** Moves to the last known position of a batch at or below {@code suspect}. */
    public void seek(long suspect) throws IOException {
        seek(segment.baseOffset(), 0);
        List<IndexEntry> entries = anchors();
        for (int i = entries.size() - 1; i >= 0 && position == 0; i--) {
            IndexEntry entry = entries.get(i);
            if (entry.offset() <= suspect && hasHeader(entry.offset(), entry.position())) {
                seek(entry.offset(), entry.position());
            }
        }
    }

    public void seek(long batchOffset, long batchPosition) {
        offset = batchOffset;
        position = batchPosition;
    }

    long offset() {
        return offset;
    }

    long position() {
        return position;
    }

    /**
     * Verifies batches up to the first intact one that ends above {@code lastOffset}, and returns the gaps on the way.
     *
     * @param within a gap that contains the current position, whose end need not be searched again
     */
    List<Gap> scanPast(long lastOffset, @Nullable Gap within) throws IOException {
        List<Gap> gaps = new ArrayList<>();
        for (String problem = verifyPast(lastOffset); problem != null; problem = verifyPast(lastOffset)) {
            Gap gap = bound(problem, within);
            gaps.add(gap);
            seek(gap.endOffset(), gap.endPosition());
            if (gaps.size() == LogHoles.MAX) {
                break;
            }
        }
        return gaps;
    }

    /** Verifies batches like {@link #scanPast}, but stops at the first invalid one and returns its problem. */
    @Nullable
    public String verifyPast(long lastOffset) throws IOException {
        int maxBatchBytes = state.settings().maxBatchBytes();
        try (BatchScan scan = new BatchScan(file, position, sizeBytes, offset, maxBatchBytes, state.chain())) {
            if (lastOffset <= offset) { // Each round of a repair checks every hole like this, while appends wait.
                scan.limitReadAhead(position);
            }
            while (offset < endOffset) {
                if (!scan.next()) {
                    return scan.problem() == null || position >= file.size() ? "the file ends here" : scan.problem();
                }
                scan.step();
                if (scan.offset() > endOffset) {
                    return "the batch reaches into the next segment, which begins at offset " + endOffset;
                }
                seek(scan.offset(), scan.position());
                if (offset > lastOffset) {
                    break;
                }
            }
        }
        return null;
    }

    private Gap bound(String problem, @Nullable Gap within) throws IOException {
        if (readHeader(position)) {
            long next = offset + BatchHeader.lastOffsetDelta(header, 0) + 1;
            long after = position + BatchHeader.PREFIX_BYTES + header.getInt(BatchHeader.LENGTH_AT);
            boolean isPlausible = next > offset && after >= position + BatchHeader.SIZE_BYTES && after <= sizeBytes;
            if (isPlausible && next < endOffset && hasHeader(next, after)) {
                return gap(next, after, problem);
            }
        }
        if (within != null && offset < within.endOffset() && !within.isAtSegmentEnd()) {
            return gap(within.endOffset(), Math.max(position, within.endPosition()), problem);
        }
        for (IndexEntry entry : within != null && offset < within.endOffset() ? List.<IndexEntry>of() : anchors()) {
            if (entry.offset() > offset
                    && entry.position() >= position
                    && hasHeader(entry.offset(), entry.position())) {
                return gap(entry.offset(), entry.position(), problem);
            }
        }
        return gap(endOffset, sizeBytes, problem);
    }

    private Gap gap(long gapEndOffset, long endPosition, String problem) {
        IOException failure = stored.failure();
        String detail = failure instanceof NoSuchFileException
                ? segment.path() + " is missing"
                : segment.path() + " at byte " + position + ": " + (failure == null ? problem : failure);
        return new Gap(segment, offset, position, gapEndOffset, endPosition, failure != null, detail);
    }

    private List<IndexEntry> anchors() throws IOException {
        long limit = Math.min(sizeBytes, file.size());
        return segment.index().entries().stream()
                .filter(entry -> entry.offset() < endOffset && entry.position() < limit)
                .toList();
    }

    private boolean hasHeader(long baseOffset, long at) throws IOException {
        return readHeader(at)
                && BatchHeader.magic(header, 0) == BatchHeader.MAGIC
                && BatchHeader.baseOffset(header, 0) == baseOffset;
    }

    private boolean readHeader(long at) throws IOException {
        return at + BatchHeader.SIZE_BYTES <= sizeBytes && file.read(header.clear(), at) == BatchHeader.SIZE_BYTES;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
