// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import io.varve.storage.file.FileStore.Mode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** Forwards to a file system, and lets a subclass observe the calls that change it. <i>Thread-safe.</i> */
public abstract class WatchedFiles implements FileStore {

    private final FileStore files;

    protected WatchedFiles(FileStore files) {
        this.files = files;
    }

    /** Receives each failure of a call that may need space, before the caller does. */
    protected void failed(IOException failure) {}

    protected void force(StoreFile file) throws IOException {
        watch(file::force);
    }

    private void watch(IoAction change) throws IOException {
        try {
            change.run();
        } catch (IOException e) {
            failed(e);
            throw e;
        }
    }

    @Override
    public StoreFile open(Path file, Mode mode) throws IOException {
        try {
            StoreFile opened = files.open(file, mode);
            return mode == Mode.READ ? opened : new WatchedFile(opened);
        } catch (IOException e) {
            failed(e);
            throw e;
        }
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
        watch(() -> files.createDirectories(directory));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        watch(() -> files.rename(from, to));
    }

    @Override
    public void delete(Path path) throws IOException {
        watch(() -> files.delete(path));
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        watch(() -> files.forceDirectory(directory));
    }

    @Override
    public Closeable lock(Path file) throws IOException {
        return files.lock(file);
    }

    @Override
    public long freeBytes(Path directory) throws IOException {
        return files.freeBytes(directory);
    }

    private final class WatchedFile implements StoreFile {

        private final StoreFile file;

        WatchedFile(StoreFile file) {
            this.file = file;
        }

        @Override
        public void force() throws IOException {
            WatchedFiles.this.force(file);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public long write(ByteBuffer[] buffers, int first, int count, long at) throws IOException {
            try {
                return file.write(buffers, first, count, at);
            } catch (IOException e) {
                failed(e);
                throw e;
            }
        }

        @Override
        public int read(ByteBuffer into, long at) throws IOException {
            return file.read(into, at);
        }

        @Override
        public void truncate(long size) throws IOException {
            watch(() -> file.truncate(size));
        }

        @Override
        public boolean isOpen() {
            return file.isOpen();
        }

        @Override
        public void close() throws IOException {
            watch(file::close);
        }
    }
}
