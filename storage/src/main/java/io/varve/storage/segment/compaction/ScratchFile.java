// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.segment.FlushFailedException;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.SegmentNames;
import io.varve.storage.segment.rewrite.SegmentRewrite;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The temporary file of a {@link KeySpill}: chains of numbered blocks of one size. No other process reads it, and recovery deletes it. Its contents
 * decide which records are removed, so each block has a checksum, which also covers the block's number and kind.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class ScratchFile implements AutoCloseable {
    /** A block begins with its CRC, the length of its payload, and the number of the next block of its chain. */
    static final int HEADER_BYTES = 16;

    /** The number that follows the last block of a chain. */
    static final long END = -1;

    private static final String NAME = "compaction-keys" + SegmentNames.TEMPORARY;
    private static final int LENGTH_AT = 4;
    private static final int NEXT_AT = 8;

    /** What the payload of a block consists of. */
    enum Kind {
        KEYS,
        OFFSETS
    }

    private final FileStore files;
    private final Path path;
    private final StoreFile file;
    private final int blockBytes;
    private final CRC32C crc = new CRC32C();
    private long bytesRead;
    private long bytesWritten;
    private long flushedBytes;

    ScratchFile(LogState state, int blockBytes) throws IOException {
        this.blockBytes = blockBytes;
        files = state.home.files();
        path = state.directory.resolve(NAME);
        file = files.open(path, FileStore.Mode.REPLACE);
    }

    /** Returns a buffer for a block, positioned at its payload. */
    static ByteBuffer newBlock(int payloadBytes) {
        return ByteBuffer.allocate(HEADER_BYTES + payloadBytes).position(HEADER_BYTES);
    }

    /** Writes a block whose payload ends at the buffer's position, and prepares the buffer for the next payload. */
    void write(long number, Kind kind, ByteBuffer block, long next) throws IOException {
        block.flip().putInt(LENGTH_AT, block.limit() - HEADER_BYTES).putLong(NEXT_AT, next);
        block.putInt(0, checksum(number, kind, block));
        bytesWritten += block.limit();
        file.writeFully(block, number * blockBytes);
        block.clear().position(HEADER_BYTES);
        if (bytesWritten - flushedBytes >= SegmentRewrite.FLUSH_BYTES) {
            FlushFailedException.force(file);
            flushedBytes = bytesWritten;
        }
    }

    /** Reads a block, whose payload then remains in the buffer, and returns the number of the next one. */
    long read(long number, Kind kind, ByteBuffer block) throws IOException {
        int read = file.read(block.clear(), number * blockBytes);
        bytesRead += read;
        int length = block.getInt(LENGTH_AT);
        if (length < 0
                || length > read - HEADER_BYTES
                || block.getInt(0) != checksum(number, kind, block.limit(HEADER_BYTES + length))) {
            throw new IOException(path + " is damaged at byte " + number * blockBytes);
        }
        return block.position(HEADER_BYTES).getLong(NEXT_AT);
    }

    private int checksum(long number, Kind kind, ByteBuffer block) {
        crc.reset();
        crc.update(block.array(), LENGTH_AT, block.limit() - LENGTH_AT);
        return (int) crc.getValue() ^ Long.hashCode(2 * number + (kind == Kind.KEYS ? 1 : 2));
    }

    long bytesRead() {
        return bytesRead;
    }

    long bytesWritten() {
        return bytesWritten;
    }

    /** Deletes the file. */
    @Override
    public void close() throws IOException {
        try {
            file.close();
        } finally {
            files.delete(path);
        }
    }
}
