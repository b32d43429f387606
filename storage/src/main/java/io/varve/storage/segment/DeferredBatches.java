// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Chunk;
import io.varve.storage.LogException;
import io.varve.storage.file.StoreFile;
import io.varve.storage.journal.WriteBehindBudget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.NonWritableChannelException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last batches of a segment, which are durable in the journal and not yet in the segment's file. They are written later with one system call.
 * Until then, readers get them from memory.
 *
 * <p><i>Thread-safe</i> for readers. Only the log's I/O task calls the other methods.
 */
public final class DeferredBatches {
    /** Larger writes are no cheaper per byte. */
    private static final int MAX_BYTES = 512 << 10;

    /** A small batch is charged this much, which bounds the heap and the number of buffers in one write. */
    private static final int MIN_CHUNK_BYTES = 1024;

    /** A file grows by whole blocks, so the first batch may need this much more of the reserved disk space. */
    private static final int BLOCK_BYTES = 4096;

    private List<Chunk> chunks = List.of(); // changed under this
    private long startPosition; // changed under this
    private long endPosition; // guarded by this
    private boolean discarded; // guarded by this
    private @Nullable WriteBehindBudget budget;
    private long chargedBytes;

    /** Charges the budget for a group that is about to be added. The charge lasts until {@link #written} or {@link #discard}. */
    boolean reserve(List<Chunk> group, WriteBehindBudget from) {
        long bytes = chargedBytes == 0 ? BLOCK_BYTES : 0;
        for (Chunk chunk : group) {
            bytes += Math.max(MIN_CHUNK_BYTES, chunk.sizeBytes());
        }
        if (chargedBytes + bytes > MAX_BYTES || !from.tryAcquire(bytes)) {
            return false;
        }
        budget = from;
        chargedBytes += bytes;
        return true;
    }

    /** Retains a group that belongs at {@code position}, which is the end of the segment. */
    synchronized void add(List<Chunk> group, long position) {
        if (chunks.isEmpty()) {
            chunks = new ArrayList<>();
            startPosition = position;
            endPosition = position;
        }
        for (Chunk chunk : group) {
            chunks.add(chunk.retain());
            endPosition += chunk.sizeBytes();
        }
    }

    boolean isCharged() {
        return chargedBytes > 0;
    }

    List<Chunk> chunks() {
        return chunks;
    }

    /** Returns the file position of the first of {@link #chunks}. */
    long startPosition() {
        return startPosition;
    }

    /** Releases the batches, because the file has them now. */
    synchronized void written() {
        chunks.forEach(Chunk::release);
        chunks = List.of();
        if (budget != null) {
            budget.release(chargedBytes);
            budget = null;
            chargedBytes = 0;
        }
    }

    /** Releases the batches of a closed log. The next start restores them from the journal. */
    synchronized void discard() {
        discarded |= !chunks.isEmpty();
        written();
    }

    /** Returns a read-only view of {@code file} that includes the batches. */
    public StoreFile appendedTo(StoreFile file) {
        return new View(file);
    }

    /** Copies the batches' part of a read into its place, and leaves the position of {@code into} unchanged. */
    private void copy(ByteBuffer into, long at) { // holds this
        long position = startPosition;
        for (Chunk chunk : chunks) {
            long from = Math.max(at, position);
            long to = Math.min(at + into.remaining(), position + chunk.sizeBytes());
            if (from < to) {
                into.put(into.position() + (int) (from - at), chunk.nioBuffer(), (int) (from - position), (int)
                        (to - from));
            }
            position += chunk.sizeBytes();
        }
    }

    private final class View implements StoreFile {
        private final StoreFile file;

        View(StoreFile file) {
            this.file = file;
        }

        @Override
        public int read(ByteBuffer into, long at) throws IOException {
            int fromFile = into.remaining();
            int fromMemory = 0;
            synchronized (DeferredBatches.this) {
                if (discarded) { // A short read would be taken for damage.
                    throw new LogException(LogException.Kind.CLOSED, "the log was closed during the read");
                }
                long end = Math.min(at + into.remaining(), endPosition);
                if (!chunks.isEmpty() && end > Math.max(at, startPosition)) {
                    fromFile = (int) Math.max(0, startPosition - at);
                    fromMemory = (int) (end - at) - fromFile;
                    copy(into, at);
                }
            }
            if (fromMemory == 0) {
                return file.read(into, at);
            }
            int read = fromFile == 0 ? 0 : file.read(into.slice(into.position(), fromFile), at);
            int total = read < fromFile ? read : read + fromMemory;
            into.position(into.position() + total);
            return total;
        }

        @Override
        public long size() throws IOException {
            synchronized (DeferredBatches.this) {
                if (!chunks.isEmpty()) {
                    return endPosition;
                }
            }
            return file.size();
        }

        @Override
        public long write(ByteBuffer[] buffers, int first, int count, long at) {
            throw new NonWritableChannelException();
        }

        @Override
        public void force() {
            throw new NonWritableChannelException();
        }

        @Override
        public void truncate(long size) {
            throw new NonWritableChannelException();
        }

        @Override
        public boolean isOpen() {
            return file.isOpen();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
