// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.NonWritableChannelException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A read-only file on which a lasting I/O error looks like the end of the file (H1). A read returns the bytes before the first unreadable
 * block, so a bad sector costs only the batches on it. A file that is missing or cannot be opened is empty. <i>Thread-safe.</i>
 */
public final class TolerantFile implements StoreFile {
    /** The unit in which the kernel reports read errors. */
    public static final int BLOCK_BYTES = 4096;

    private static final int ATTEMPTS = 2;

    private final @Nullable StoreFile file;
    private volatile @Nullable IOException failure; // volatile: set by any reader

    private TolerantFile(@Nullable StoreFile file, @Nullable IOException failure) {
        this.file = file;
        this.failure = failure;
    }

    public static TolerantFile open(FileStore files, Path path) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return new TolerantFile(files.open(path, FileStore.Mode.READ), null);
            } catch (IOException e) {
                requireFaultOfFile(e);
                if (attempt == ATTEMPTS) {
                    return new TolerantFile(null, e);
                }
            }
        }
    }

    /** Returns whether a file for which an {@code open} has failed cannot be opened for reading either, so that the fault is its own. */
    public static boolean cannotBeOpened(FileStore files, Path path, IOException failure) throws IOException {
        requireFaultOfFile(failure);
        try (TolerantFile probe = open(files, path)) {
            return !probe.isOpen();
        }
    }

    /** Throws a failure that says nothing about the file. */
    public static void requireFaultOfFile(IOException e) throws IOException {
        if (e instanceof ClosedChannelException
                || e instanceof InterruptedIOException
                || DescriptorShortage.isCauseOf(e)
                || FullDisk.isCauseOf(e)) {
            throw e;
        }
    }

    /** Returns the last error that this file has hidden, or null. */
    public @Nullable IOException failure() {
        return failure;
    }

    @Override
    public int read(ByteBuffer into, long at) throws IOException {
        if (file == null) {
            return 0;
        }
        int start = into.position();
        try {
            return file.read(into, at);
        } catch (IOException e) {
            requireFaultOfFile(e);
            return readBlocks(file, into.position(start), at);
        }
    }

    private int readBlocks(StoreFile open, ByteBuffer into, long at) throws IOException {
        int total = 0;
        for (int failures = 0; failures < ATTEMPTS && total < into.remaining(); ) {
            int wanted = (int) Math.min(into.remaining() - total, BLOCK_BYTES - (at + total) % BLOCK_BYTES);
            try {
                int read = open.read(into.slice(into.position() + total, wanted), at + total);
                total += read;
                failures = read < wanted ? ATTEMPTS : 0;
            } catch (IOException e) {
                requireFaultOfFile(e);
                failure = ++failures == ATTEMPTS ? e : failure;
            }
        }
        into.position(into.position() + total);
        return total;
    }

    @Override
    public long size() throws IOException {
        return file == null ? 0 : file.size();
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
        return file != null && file.isOpen();
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
