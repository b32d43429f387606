// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * The marker file of a clean shutdown, after which every log is flushed and checkpointed. It is durably deleted before anything else in the
 * directory is written, so it is never stale. Without it, recovery flushes everything again.
 *
 * <p><i>Confined to the thread that opens or closes the directory.</i>
 */
final class CleanStopMark {
    private static final long MAGIC = 0x5652_5643_4c4e_5331L; // VRVCLNS1

    private final FileStore files;
    private final Path directory;
    private final Path path;

    CleanStopMark(FileStore files, Path directory) {
        this.files = files;
        this.directory = directory;
        path = directory.resolve(".closed");
    }

    void set() throws IOException {
        SmallFile.replace(files, path, MAGIC, ByteBuffer.allocate(0));
    }

    /** Deletes the marker, and returns whether it existed and was intact. */
    boolean take() throws IOException {
        if (!files.exists(path)) {
            return false;
        }
        boolean whole = SmallFile.read(files, path, MAGIC).isPresent();
        files.delete(path);
        files.forceDirectory(directory);
        return whole;
    }
}
