// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Chunk;
import io.varve.storage.LogException;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.TolerantFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Appends chunks to the active segment with gathering writes, without copying or parsing their records.
 *
 * <p><i>Confined to the log's I/O task.</i>
 */
final class SegmentWriter {
    /** Positions and relative offsets in index entries are 32 bits. */
    private static final long MAX_RELATIVE = Integer.MAX_VALUE;

    private final Segment segment;
    private final StoreFile file;
    private final IndexBuilder index;

    private SegmentWriter(Segment segment, StoreFile file, IndexBuilder index) {
        this.segment = segment;
        this.file = file;
        this.index = index;
    }

    /** Creates the file of a new segment. Its name is not durable yet. */
    static SegmentWriter create(LogState state, Segment segment) throws IOException {
        StoreFile file = state.home.files().open(segment.path(), FileStore.Mode.CREATE);
        return new SegmentWriter(
                segment, file, new IndexBuilder(segment, state.settings().indexIntervalBytes()));
    }

    /** Opens an existing segment for appending. */
    static SegmentWriter resume(LogState state, Segment segment) throws IOException {
        return new SegmentWriter(
                segment,
                openOrReplace(state, segment),
                IndexBuilder.resume(segment, state.settings().indexIntervalBytes()));
    }

    /** H1: a file that is missing or cannot be opened becomes a hole in this log, instead of taking the directory offline. */
    private static StoreFile openOrReplace(LogState state, Segment segment) throws IOException {
        FileStore files = state.home.files();
        try {
            return files.open(segment.path(), FileStore.Mode.WRITE);
        } catch (IOException e) {
            if (!state.isFaultOfItsFiles(e) && !TolerantFile.cannotBeOpened(files, segment.path(), e)) {
                throw e;
            }
        }
        state.suspect.accept(segment.baseOffset()); // First, so that it runs before any deletion of kept files.
        state.kept.moveAside(segment);
        files.open(segment.path(), FileStore.Mode.CREATE).close();
        files.forceDirectory(state.directory);
        return files.open(segment.path(), FileStore.Mode.WRITE);
    }

    /** Writes the log's deferred batches, through {@code active} if the log has an open writer. */
    static void writeDeferred(LogState state, @Nullable SegmentWriter active) throws IOException {
        Segment last = state.segments().last();
        if (last == null || !last.deferred().isCharged()) {
            return;
        }
        SegmentWriter writer = active == null ? resume(state, last) : active;
        try {
            writer.write(List.of(), 0, 0);
        } catch (IOException e) {
            if (LogException.of("write", e).kind() != LogException.Kind.DISK_FULL) {
                throw e;
            }
            state.home.journal().useReserve();
            writer.write(List.of(), 0, 0);
        } finally {
            if (active == null) {
                writer.close();
            }
        }
    }

    /** Returns whether the log has deferred batches and its directory is online, as after a full disk. */
    static boolean canWriteDeferred(LogState state) {
        Segment last = state.segments().last();
        return last != null
                && last.deferred().isCharged()
                && state.home.failure().isEmpty();
    }

    Segment segment() {
        return segment;
    }

    /** Returns how many chunks, starting at index {@code from}, fit into this segment. An empty segment accepts at least one. */
    int fitting(List<Chunk> chunks, int from, int segmentSizeBytes) {
        long size = segment.sizeBytes();
        int next = from;
        while (next < chunks.size()) {
            Chunk chunk = chunks.get(next);
            boolean fits = size + chunk.sizeBytes() <= segmentSizeBytes
                    && chunk.lastOffset() - segment.baseOffset() < MAX_RELATIVE;
            if (size > 0 && !fits) {
                break;
            }
            size += chunk.sizeBytes();
            next++;
        }
        return next - from;
    }

    /**
     * Writes the deferred batches and {@code count} chunks. If that fails, the chunks that were written completely are published before the
     * exception is thrown.
     */
    void write(List<Chunk> chunks, int from, int count) throws IOException {
        DeferredBatches deferred = segment.deferred();
        int earlier = deferred.chunks().size();
        ByteBuffer[] buffers = new ByteBuffer[earlier + count];
        for (int i = 0; i < buffers.length; i++) {
            buffers[i] = (i < earlier ? deferred.chunks().get(i) : chunks.get(from + i - earlier)).nioBuffer();
        }
        int done = 0;
        try {
            long at = earlier == 0 ? segment.sizeBytes() : deferred.startPosition();
            while (done < buffers.length) {
                at += file.write(buffers, done, buffers.length - done, at); // may be short
                while (done < buffers.length && !buffers[done].hasRemaining()) {
                    done++;
                }
            }
        } finally {
            if (done >= earlier) {
                deferred.written();
                publish(chunks, from, done - earlier);
            }
        }
    }

    /** Publishes a group that is durable in the journal, and leaves it to a later {@link #write}. */
    void defer(List<Chunk> group) {
        segment.deferred().add(group, segment.sizeBytes());
        publish(group, 0, group.size());
    }

    private void publish(List<Chunk> chunks, int from, int count) {
        if (count == 0) {
            return;
        }
        long position = segment.sizeBytes();
        for (int i = from; i < from + count; i++) {
            Chunk chunk = chunks.get(i);
            index.addBatch(chunk.baseOffset(), position, chunk.newestTimestamp());
            position += chunk.sizeBytes();
        }
        segment.publish(chunks.get(from + count - 1).endOffset(), position, index.newestTimestamp());
    }

    void force() throws IOException {
        file.force();
    }

    /** Durably truncates the segment and its index before the batch at {@code offset} and {@code position}. */
    void truncate(long offset, long position) throws IOException {
        segment.publish(offset, position, segment.newestTimestamp());
        file.truncate(position);
        file.force();
        segment.index().openPrefix(offset, Math.max(1, position));
    }

    void close() throws IOException {
        file.close();
    }
}
