// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The file system operations that the log needs. Only forced changes are guaranteed to survive a power loss:
 * {@link StoreFile#force} makes a file's contents durable, and {@link #forceDirectory} makes names durable. No method
 * follows a symbolic link below the directory that it is given.
 *
 * <p><i>Thread-safe.</i>
 */
public interface FileStore {
    /** How a file is opened. */
    enum Mode {
        /** Opens an existing file for reading. */
        READ,
        /** Opens an existing file for reading and writing. */
        WRITE,
        /** Creates a file, and fails if it exists. */
        CREATE,
        /** Creates a file, or empties it if it exists. */
        REPLACE
    }

    /** Opens a file. The caller must close it. */
    StoreFile open(Path file, Mode mode) throws IOException;

    boolean exists(Path path) throws IOException;

    /** Returns whether the path is a directory. A symbolic link to a directory is not one. */
    boolean isDirectory(Path path) throws IOException;

    /** Returns the sorted names of the directory's entries. */
    List<String> list(Path directory) throws IOException;

    /** Creates the directory, with mode 0700, and any missing parents. An existing directory is left unchanged. */
    void createDirectories(Path directory) throws IOException;

    /** Atomically renames {@code from} to {@code to}, replacing the target. Both must be in the same directory. */
    void rename(Path from, Path to) throws IOException;

    /** Deletes a file or an empty directory. A missing path is not an error. */
    void delete(Path path) throws IOException;

    /** Makes the directory's entries durable. */
    void forceDirectory(Path directory) throws IOException;

    /**
     * Takes an exclusive lock, which is released when the result is closed or the process ends.
     *
     * @throws LockedException if the lock is already held
     */
    Closeable lock(Path file) throws IOException;

    /** Returns the number of bytes that this process can still write. */
    long freeBytes(Path directory) throws IOException;

    /** Thrown when a lock is already held. */
    final class LockedException extends IOException {
        private static final long serialVersionUID = 1L;

        /** @param holder the process id that the lock's holder wrote into the file */
        public LockedException(Path file, String holder) {
            super(file + " is locked by process " + (holder.isBlank() ? "unknown" : holder.strip()));
        }
    }
}
