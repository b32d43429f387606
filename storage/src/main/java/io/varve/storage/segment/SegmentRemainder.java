// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.LogException;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the end of a log's first segment into a new segment, so that the deleted records before it stop using space (H15). The log start offset
 * must be durable: once the copy has its name, recovery deletes the old segment as one that lies below that offset.
 *
 * <p><i>Confined to the log's I/O task</i>, unless a method says otherwise.
 */
final class SegmentRemainder {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentRemainder.class);
    private static final int BLOCK_BYTES = 64 << 10;

    /** One flush of a whole segment would delay the flushes of appends. */
    private static final int FLUSH_BYTES = 8 << 20;

    private final LogState state;
    private final FileStore files;
    private final Segment first;
    private final long position;
    private final Segment copy;
    private final Path temporary;

    /**
     * @param from the batch that contains the log start offset
     * @param kind a part of the temporary file's name, because a disk can fill up and need a copy while another is being written
     */
    SegmentRemainder(LogState state, Segment first, HeaderWalk from, String kind) {
        this.state = state;
        files = state.home.files();
        this.first = first;
        position = from.position();
        copy = new Segment(files, state.directory, from.offset());
        temporary = state.directory.resolve(SegmentNames.of(copy.baseOffset(), kind + SegmentNames.TEMPORARY));
    }

    long sizeBytes() {
        return first.sizeBytes() - position;
    }

    /** Durably writes the copy under a temporary name. The first segment must be sealed. Any thread may call it. */
    void write(ColdReads reads) throws IOException {
        try (StoreFile file = files.open(temporary, FileStore.Mode.REPLACE)) {
            reads.withSegmentTransient(first, (segment, source) -> copyBytes(source, file));
            FlushFailedException.force(file);
        } catch (FlushFailedException e) {
            var cause = new LogException(LogException.Kind.IO, temporary + ": flush failed: " + e.getMessage(), e);
            state.home.goOffline(cause); // P36
            throw cause;
        } catch (IOException e) {
            discard();
            throw e;
        }
    }

    /** Deletes the temporary file, if there is one. Any thread may call it. */
    void discard() {
        try {
            if (files.exists(temporary)) {
                files.delete(temporary);
            }
        } catch (IOException e) {
            LOG.warn("could not delete {}; the next start deletes it: {}", temporary, e.toString());
        }
    }

    /** Returns the new segment, which is durable. A failure before it has its name leaves the log unchanged. */
    Segment install(LogWriter writer) throws IOException {
        try (StoreFile file = files.open(temporary, FileStore.Mode.READ)) {
            if (state.offsets.start() > state.offsets.durableStart()) {
                state.offsets.checkpointStart();
            }
            index(file);
            files.rename(temporary, copy.path());
        } catch (IOException e) {
            discard();
            copy.index().delete();
            throw e;
        }
        try {
            files.forceDirectory(state.directory);
        } catch (IOException e) {
            throw writer.offline("replacing " + first + " with a copy of its end", e);
        }
        return copy;
    }

    private long copyBytes(StoreFile source, StoreFile target) throws IOException {
        ByteBuffer block = ByteBuffer.allocate((int) Math.min(BLOCK_BYTES, sizeBytes()));
        for (long at = 0; at < sizeBytes(); at += block.limit()) {
            block.clear().limit((int) Math.min(block.capacity(), sizeBytes() - at));
            if (source.read(block, position + at) < block.limit()) {
                throw new EOFException(first + " ends before byte " + (position + at + block.limit()));
            }
            target.writeFully(block.flip(), at);
            if ((at + BLOCK_BYTES) % FLUSH_BYTES == 0) {
                target.force();
            }
        }
        return sizeBytes();
    }

    private void index(StoreFile file) throws IOException {
        IndexBuilder builder = new IndexBuilder(copy, state.settings().indexIntervalBytes());
        HeaderWalk walk = builder.walkAll(file, sizeBytes());
        if (walk.problem() != null || walk.offset() != first.endOffset()) {
            throw new IOException("the copy of " + first + " ends at offset " + walk.offset() + ": " + walk.problem());
        }
        try {
            copy.index().seal(first.endOffset(), (int) sizeBytes(), builder.newestTimestamp());
        } catch (IOException e) { // The index is only a hint.
            LOG.warn("{}: could not complete its index; the next start tries again: {}", copy, e.toString());
        }
        copy.publish(first.endOffset(), sizeBytes(), builder.newestTimestamp());
    }
}
