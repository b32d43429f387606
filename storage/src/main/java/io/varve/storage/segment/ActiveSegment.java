// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Chunk;
import io.varve.storage.LogException;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.FullDisk;
import io.varve.storage.file.IoAction;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The writable end of a log. It creates, writes, flushes, rolls and closes the last segment. {@link LogWriter} decides when, and handles the
 * failures.
 *
 * <p><i>Confined to the log's I/O task.</i>
 */
final class ActiveSegment {
    private static final Logger LOG = LoggerFactory.getLogger(ActiveSegment.class);

    private final LogState state;
    private final FileStore files;
    private final LongConsumer onRoll;
    private @Nullable SegmentWriter active;

    /** @param onRoll receives the base offset of the new segment after each roll */
    ActiveSegment(LogState state, LongConsumer onRoll) {
        this.state = state;
        this.onRoll = onRoll;
        files = state.home.files();
    }

    /** Returns the writer of the last segment, or null if its file is not open for writing. */
    @Nullable
    SegmentWriter openWriter() {
        return active;
    }

    /** Appends the chunks, rolling whenever a segment is full, and raises the written end offset. */
    void write(List<Chunk> chunks) throws IOException {
        int next = 0;
        while (next < chunks.size()) {
            SegmentWriter writer = writerFor(chunks, next);
            int count = writer.fitting(chunks, next, state.settings().segmentSizeBytes());
            try {
                writer.write(chunks, next, count);
            } finally {
                state.offsets.written(writer.segment().endOffset());
            }
            next += count;
        }
    }

    private SegmentWriter writerFor(List<Chunk> group, int next) throws IOException {
        Segment last = state.segments().last();
        SegmentWriter writer = last == null ? create(group.get(next).baseOffset()) : writerOf(last);
        return writer.fitting(group, next, state.settings().segmentSizeBytes()) > 0 ? writer : rollFrom(writer);
    }

    private SegmentWriter writerOf(Segment last) throws IOException {
        SegmentWriter writer = active;
        if (writer == null) {
            writer = SegmentWriter.resume(state, last);
            active = writer;
        }
        return writer;
    }

    private SegmentWriter create(long baseOffset) throws IOException {
        createDirectory();
        return begin(createFile(baseOffset));
    }

    private SegmentWriter createFile(long baseOffset) throws IOException {
        return SegmentWriter.create(state, new Segment(files, state.directory, baseOffset));
    }

    private SegmentWriter begin(SegmentWriter writer) throws IOException {
        active = writer; // first, so that a failure closes its file
        files.forceDirectory(state.directory);
        state.publish(state.segments().with(writer.segment()));
        return writer;
    }

    /** Durably creates the log's directory if the log has no segment. */
    void createDirectory() throws IOException {
        if (state.segments().isEmpty()) {
            files.createDirectories(state.directory);
            // Even if it existed: a crash may have preceded this flush.
            files.forceDirectory(state.home.logsDirectory());
        }
    }

    /**
     * Starts a new segment, unless the active segment is empty.
     *
     * @param freesSpace whether the sealed segment is deleted next, so that the new one may take the room of the ballast (H15)
     * @return false if the disk has no room for another file; the log is then unchanged, and continues in its active segment
     */
    boolean roll(boolean freesSpace) throws IOException {
        Segment last = state.segments().last();
        if (last == null || last.endOffset() == last.baseOffset()) {
            return true;
        }
        SegmentWriter full = writerOf(last);
        flush();
        List<SegmentWriter> next = new ArrayList<>();
        IoAction create = () -> next.add(createFile(last.endOffset()));
        try {
            if (freesSpace) {
                state.home.borrowBallast(create);
            } else {
                create.run();
            }
        } catch (IOException e) {
            if (FullDisk.isCauseOf(e)) {
                return false;
            }
            throw e;
        }
        seal(full, next.getFirst());
        return true;
    }

    /** Seals the full segment and creates the next. Recovery relies on the full segment being flushed before the next one exists. */
    private SegmentWriter rollFrom(SegmentWriter full) throws IOException {
        flush();
        return seal(full, createFile(full.segment().endOffset()));
    }

    private SegmentWriter seal(SegmentWriter full, SegmentWriter next) throws IOException {
        Segment segment = full.segment();
        try {
            segment.index().seal(segment.endOffset(), (int) segment.sizeBytes(), segment.newestTimestamp());
        } catch (IOException e) {
            LOG.warn(
                    "{}: could not complete its index, which will be rebuilt when the segment is opened: {}",
                    segment,
                    e.toString());
        }
        close();
        begin(next);
        onRoll.accept(segment.endOffset());
        return next;
    }

    /** Flushes everything that was written. A failed flush is never retried, and takes the directory offline (P36). */
    void flush() throws IOException {
        SegmentWriter.writeDeferred(state, active);
        long end = state.offsets.writtenEnd();
        Segment last = state.segments().last();
        if (state.offsets.segmentFlushedEnd() == end || last == null) {
            return;
        }
        SegmentWriter writer = writerOf(last);
        try {
            writer.force();
        } catch (IOException e) {
            LogException offline = LogException.of("log " + state.id + ": flush of " + writer.segment(), e);
            state.home.goOffline(offline);
            throw offline;
        }
        state.offsets.flushed(end);
    }

    /** Closes the active segment's file. The next write reopens it. */
    void close() {
        SegmentWriter writer = active;
        active = null;
        if (writer != null) {
            try {
                writer.close();
            } catch (IOException e) {
                LOG.warn("{}: close failed: {}", writer.segment(), e.toString());
            }
        }
    }
}
