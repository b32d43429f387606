// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.IoPool.Step;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces segments with the compacted segment that was made from them, which must already be flushed. A single segment is replaced by a
 * rename. Several are replaced in these steps, with a directory flush after each:
 *
 * <ol>
 *   <li>The new file is renamed to {@code BASE-END.swap}. From here on, recovery completes the swap.
 *   <li>All old segments except the first are deleted.
 *   <li>The new file is renamed over the first segment.
 * </ol>
 *
 * <p>Indexes are only hints, and are rebuilt afterwards.
 *
 * <p><i>Confined to the log's I/O task.</i>
 */
final class SegmentSwap {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentSwap.class);

    /** The result of a swap. */
    enum Outcome {
        DONE,
        /** The index of an old segment is being rebuilt, so the caller must try again. */
        BUSY,
        /** The old segments were truncated or deleted meanwhile. */
        OBSOLETE
    }

    private final LogState state;
    private final FileStore files;
    private final List<Segment> replaced;
    private final Segment next;

    SegmentSwap(LogState state, List<Segment> replaced, Segment next) {
        this.state = state;
        this.files = state.home.files();
        this.replaced = replaced;
        this.next = next;
    }

    Outcome run(LogWriter writer) throws IOException {
        state.health.requireUsable();
        List<Segment> locked = new ArrayList<>();
        try {
            for (Segment segment : replaced) { // a concurrent rebuild would overwrite the new segment's index
                if (!segment.index().beginRebuild()) {
                    return Outcome.BUSY;
                }
                locked.add(segment);
            }
            return swap(writer);
        } finally {
            locked.forEach(segment -> segment.index().endRebuild());
        }
    }

    private Outcome swap(LogWriter writer) throws IOException {
        Segments swapped = state.segments().replacing(replaced, next);
        Segment last = replaced.get(replaced.size() - 1);
        if (swapped == null || state.segments().last() == last || last.endOffset() != next.endOffset()) {
            return Outcome.OBSOLETE;
        }
        List<Segment> held = new ArrayList<>();
        next.acquireTransient(); // opens the file under its temporary name
        try {
            for (Segment segment : replaced) { // keeps the files open, so that their space is freed in the background
                segment.acquireTransient();
                held.add(segment);
            }
            commit(writer, swapped);
        } finally {
            next.release();
            state.home.ioPool().execute(Step.DELETE, () -> release(held));
        }
        return Outcome.DONE;
    }

    private void commit(LogWriter writer, Segments swapped) throws IOException {
        Segment first = replaced.get(0);
        Path target = first.path();
        boolean several = replaced.size() > 1;
        if (several) {
            next.rename(state.directory.resolve(SegmentNames.swap(next.baseOffset(), next.endOffset())));
        }
        try {
            if (several) {
                files.forceDirectory(state.directory);
            }
            state.publish(swapped);
            for (Segment segment : replaced) {
                segment.replacedBy(next);
            }
            for (Segment segment : replaced.subList(1, replaced.size())) {
                segment.delete();
            }
            if (several) {
                // Otherwise a deleted segment could reappear and overlap the new one.
                files.forceDirectory(state.directory);
            }
            next.rename(target);
            files.forceDirectory(state.directory);
        } catch (IOException e) {
            throw writer.offline("replacing " + first + " with its compacted segment", e);
        }
    }

    private static void release(List<Segment> held) {
        for (Segment segment : held) {
            try {
                segment.release();
            } catch (IOException e) {
                LOG.warn("{}: could not close the segment after compaction: {}", segment, e.toString());
            }
        }
    }

    /** Completes the swaps that a crash interrupted. Recovery calls it before it lists the segments. */
    static void finishInterrupted(FileStore files, Path directory) throws IOException {
        for (String name : files.list(directory)) {
            OptionalLong base = SegmentNames.swapBase(name);
            if (base.isPresent()) {
                finish(files, directory, name, base.getAsLong());
            }
        }
    }

    private static void finish(FileStore files, Path directory, String swap, long base) throws IOException {
        long end = SegmentNames.swapEnd(swap).orElseThrow();
        for (String name : files.list(directory)) {
            OptionalLong other = SegmentNames.offset(name, SegmentNames.LOG);
            if (other.isPresent() && other.getAsLong() > base && other.getAsLong() < end) {
                new Segment(files, directory, other.getAsLong()).delete();
            }
        }
        FlushFailedException.forceDirectory(files, directory);
        files.rename(directory.resolve(swap), directory.resolve(SegmentNames.of(base, SegmentNames.LOG)));
        FlushFailedException.forceDirectory(files, directory);
        LOG.info("{}: completing the interrupted replacement of segments {} to {}", directory, base, end);
    }
}
