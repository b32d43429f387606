// SPDX-License-Identifier: Apache-2.0
package org.apache.ratis.util;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Takes the place of the class with which Ratis 3.3.1 writes its term and vote, its configuration and the checksums of snapshots. The original
 * renames its temporary file on {@code close} even if a write has failed, so a full disk replaces a good file with an empty one. This class
 * collects the bytes, and renames only a file that has all of them.
 */
public final class AtomicFileOutputStream extends ByteArrayOutputStream {
    private static final Map<Path, Consumer<IOException>> WATCHERS = new ConcurrentHashMap<>();

    private final File file;
    private boolean closed;

    public AtomicFileOutputStream(File file) {
        this.file = file;
    }

    public static File getTemporaryFile(File file) {
        return new File(file.getPath() + ".tmp");
    }

    /**
     * Reports each failure in a directory before Ratis learns of it. Ratis would go on with a term or a configuration that is only in its memory.
     * Ratis' own class lacks this method, so a voter does not start with a wrong class path.
     */
    public static void watch(Path directory, Consumer<IOException> onFailure) {
        WATCHERS.put(directory.toAbsolutePath(), onFailure);
    }

    public static void unwatch(Path directory) {
        WATCHERS.remove(directory.toAbsolutePath());
    }

    /** Replaces the file, or leaves the directory as it was. The caller flushes the directory. An interrupt does not make it fail. */
    public static void replace(File file, byte[] content) throws IOException {
        File temporary = getTemporaryFile(file);
        try {
            try (var out = new FileOutputStream(temporary)) {
                out.write(content);
                out.getFD().sync();
            }
            Files.move(temporary.toPath(), file.toPath(), StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            var unused = temporary.delete();
            WATCHERS.getOrDefault(file.toPath().toAbsolutePath().getParent(), failure -> {})
                    .accept(e);
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        if (!closed) {
            closed = true;
            replace(file, toByteArray());
        }
    }
}
