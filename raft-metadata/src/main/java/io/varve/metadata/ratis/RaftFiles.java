// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.storage.file.BoundedFiles;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.RealFiles;
import io.varve.storage.file.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** {@link SmallFile} for the Raft directory, which is always on the real file system and where a damaged file stops the start. */
final class RaftFiles {
    /** The way out where the voter cannot be replaced, because the other voters are not a majority. */
    static final String DAMAGE_HINT =
            "restore the file, or run varve node recover-quorum on a voter whose log is intact (docs/operations/metadata-quorum.md)";

    private static final FileStore FILES = new BoundedFiles(new RealFiles(), Integer.MAX_VALUE);

    private RaftFiles() {}

    /** Returns empty if there is no such file. */
    static Optional<Map<String, String>> read(Path directory, String name) throws IOException {
        try {
            return SmallFile.readProperties(FILES, directory.resolve(name));
        } catch (SmallFile.DamagedException e) {
            throw damaged(directory.resolve(name), String.valueOf(e.getMessage()));
        }
    }

    static void write(Path directory, String name, Map<String, String> values) throws IOException {
        SmallFile.replaceProperties(FILES, directory.resolve(name), values);
    }

    static void replace(Path directory, String name, String content) throws IOException {
        replace(directory, name, content.getBytes(StandardCharsets.UTF_8));
    }

    static void replace(Path directory, String name, byte[] content) throws IOException {
        SmallFile.replaceRaw(FILES, directory.resolve(name), ByteBuffer.wrap(content));
    }

    static void forceDirectory(Path directory) throws IOException {
        FILES.forceDirectory(directory);
    }

    static long freeBytes(Path directory) throws IOException {
        return FILES.freeBytes(directory);
    }

    static RaftStartException damaged(Path file, String why) {
        return new RaftStartException(RaftStartException.Kind.DAMAGED, file + " is damaged: " + why, DAMAGE_HINT);
    }
}
