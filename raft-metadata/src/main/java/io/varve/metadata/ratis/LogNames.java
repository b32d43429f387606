// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes the names in the directory of the Raft log durable: of segments, and of the file with term and vote. Ratis
 * flushes what is in its files, and never a directory, so after a power loss a file could be gone, or be the one that
 * it replaced. *Thread-safe.*
 */
final class LogNames {
    /** Two changes within one tick of the kernel's clock look like one. */
    private static final long TICK_MILLIS = 100;

    private final Path directory;
    // When the directory had changed last, if that was long enough ago to be sure; guarded by this, as is the next one.
    private @Nullable FileTime durable;
    private boolean reachable;

    LogNames(Path directory) {
        this.directory = directory;
    }

    /** Cheap when nothing changed. */
    synchronized void force() throws IOException {
        var changed = Files.getLastModifiedTime(directory);
        if (changed.equals(durable)) {
            return;
        }
        RaftFiles.forceDirectory(directory);
        if (!reachable) {
            for (var above : List.of(
                    directory.resolveSibling(""), directory.resolveSibling("").resolveSibling(""))) {
                RaftFiles.forceDirectory(above);
            }
            reachable = true;
        }
        durable = System.currentTimeMillis() - changed.toMillis() > TICK_MILLIS ? changed : null;
    }
}
