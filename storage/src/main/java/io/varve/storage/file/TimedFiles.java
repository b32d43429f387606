// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Wraps a file system, and reports the duration of each file flush, including failed ones.
 *
 * <p><i>Thread-safe.</i>
 */
public final class TimedFiles implements FileStore {
    private final FileStore files;
    private final LongConsumer onFlush;

    /** @param onFlush receives the duration in nanoseconds, on the thread that flushed */
    public TimedFiles(FileStore files, LongConsumer onFlush) {
        this.files = files;
        this.onFlush = onFlush;
    }

    @Override
    public StoreFile open(Path file, Mode mode) throws IOException {
        StoreFile opened = files.open(file, mode);
        return mode == Mode.READ ? opened : new TimedFile(opened);
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return files.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) throws IOException {
        return files.isDirectory(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return files.list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        files.createDirectories(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        files.rename(from, to);
    }

    @Override
    public void delete(Path path) throws IOException {
        files.delete(path);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        files.forceDirectory(directory);
    }

    @Override
    public Closeable lock(Path file) throws IOException {
        return files.lock(file);
    }

    @Override
    public long freeBytes(Path directory) throws IOException {
        return files.freeBytes(directory);
    }

    private final class TimedFile implements StoreFile {
        private final StoreFile file;

        TimedFile(StoreFile file) {
            this.file = file;
        }

        @Override
        public void force() throws IOException {
            long began = System.nanoTime();
            try {
                file.force();
            } finally {
                onFlush.accept(System.nanoTime() - began);
            }
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public long write(ByteBuffer[] buffers, int first, int count, long at) throws IOException {
            return file.write(buffers, first, count, at);
        }

        @Override
        public int read(ByteBuffer into, long at) throws IOException {
            return file.read(into, at);
        }

        @Override
        public void truncate(long size) throws IOException {
            file.truncate(size);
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
