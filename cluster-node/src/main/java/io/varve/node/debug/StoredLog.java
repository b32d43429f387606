// SPDX-License-Identifier: Apache-2.0
package io.varve.node.debug;

import io.varve.storage.LogId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A folder under {@code logs} of a storage directory. <i>Immutable.</i>
 *
 * @param directory the storage directory
 */
public record StoredLog(LogId id, Path directory, Path folder) {
    /** Returns the log that a folder's name stands for, including {@code ID.MILLIS.stray} and {@code ID.MILLIS.damaged}. */
    static Optional<LogId> idOf(String folderName) {
        try {
            return Optional.of(LogId.parse(folderName.replaceFirst("\\.\\d+\\.(stray|damaged)$", "")));
        } catch (IllegalArgumentException notALog) {
            return Optional.empty();
        }
    }

    /** Returns whether the node stopped using this log because it was damaged or the metadata did not know it. */
    public boolean isSetAside() {
        return !folder.endsWith(id.toString());
    }

    /** Returns whether the log was set aside because the metadata did not know it. */
    boolean isStray() {
        return folder.toString().endsWith(".stray");
    }

    /** Returns the total size of the log's segments. */
    public long sizeBytes() throws IOException {
        long bytes = 0;
        for (Path segment : RecordDump.segments(folder)) {
            bytes += Files.size(segment);
        }
        return bytes;
    }
}
