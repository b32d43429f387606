// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.recovery;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.TolerantFile;
import io.varve.storage.segment.HeaderWalk;
import io.varve.storage.segment.IndexBuilder;
import io.varve.storage.segment.IndexEntry;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.Segment;
import io.varve.storage.segment.SegmentNames;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the sealed segments of a log. One that is missing, truncated or without valid structure keeps its offsets and its index, and is
 * noted as a suspect, which becomes a hole (H1). <i>Confined to one thread.</i>
 */
final class SealedSegments {
    private static final Logger LOG = LoggerFactory.getLogger(SealedSegments.class);

    private final LogState state;
    private final FileStore files;
    private final List<Long> suspects;

    /** @param suspects receives the offsets that must be examined */
    SealedSegments(LogState state, List<Long> suspects) {
        this.state = state;
        this.suspects = suspects;
        files = state.home.files();
    }

    /** Returns segments for all offsets from the log start offset to the last base offset. */
    List<Segment> open(List<Long> bases, long logStart) throws IOException {
        long offset = bases.get(0);
        if (offset > logStart) { // The index of the missing first segment may still give its base offset.
            offset = SegmentNames.offsets(files, state.directory, SegmentNames.INDEX).stream()
                    .filter(base -> base <= logStart)
                    .reduce(logStart, (before, next) -> next);
        }
        List<Segment> segments = new ArrayList<>();
        for (long next : bases) {
            while (offset < next) {
                Segment segment = new Segment(files, state.directory, offset);
                try (StoreFile file = TolerantFile.open(files, segment.path())) {
                    open(segment, file, next);
                }
                segments.add(segment);
                offset = segment.endOffset();
            }
        }
        return segments;
    }

    /** @param nextBase the base offset of the next file; the segment ends earlier if files are missing in between */
    private void open(Segment segment, StoreFile file, long nextBase) throws IOException {
        long size = file.size();
        long[] newest = new long[1];
        if (segment.index().openSealed(nextBase, size, newest) && size > 0) {
            segment.publish(nextBase, size, newest[0]);
            return;
        }
        HeaderWalk walk = new HeaderWalk(file, 0, size, segment.baseOffset());
        while (walk.offset() < nextBase && walk.next()) {
            walk.step();
        }
        boolean isWhole = size > 0 && walk.position() == size && walk.offset() <= nextBase;
        if (isWhole && walk.offset() == nextBase) {
            rebuildIndex(segment, file, nextBase);
            return;
        }
        segment.index().openDamaged();
        IndexEntry end = segment.index().entries().stream()
                .filter(entry -> entry.offset() > segment.baseOffset() && entry.offset() <= nextBase)
                .filter(entry -> entry.position() >= size)
                .reduce((before, next) -> next)
                .orElse(null);
        if (end != null) {
            segment.publish(end.offset(), end.position(), end.newestBefore());
        } else if (isWhole) {
            rebuildIndex(segment, file, walk.offset());
        } else { // Its age is unknown, so retention by time waits for the repair.
            segment.publish(nextBase, size, Long.MAX_VALUE);
        }
        suspects.add(walk.previousPosition() < 0 ? segment.baseOffset() : walk.previousOffset());
        suspects.add(Math.min(walk.offset(), segment.endOffset() - 1));
        suspects.add(segment.endOffset() - 1);
    }

    private void rebuildIndex(Segment segment, StoreFile file, long endOffset) throws IOException {
        LOG.info("log {}: rebuilding the index of segment {}", state.id, segment.baseOffset());
        long size = file.size();
        IndexBuilder builder = new IndexBuilder(segment, state.settings().indexIntervalBytes());
        builder.walkAll(file, size);
        try {
            segment.index().seal(endOffset, (int) size, builder.newestTimestamp());
        } catch (IOException e) { // the index is only a hint, and a full disk must not prevent reads (P36)
            LOG.warn("{}: could not complete its index; the next start tries again: {}", segment, e.toString());
        }
        segment.publish(endOffset, size, builder.newestTimestamp());
    }
}
