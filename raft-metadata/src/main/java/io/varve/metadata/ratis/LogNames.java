// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Flushes the directory that holds the Raft segments and the vote file. Ratis flushes only file contents, so a power loss could undo the creation
 * or replacement of a file. <i>Thread-safe.</i>
 */
final class LogNames {
    /** Two changes within one tick of the kernel's clock look like one. */
    private static final long TICK_MILLIS = 100;

    private final Path directory;
    private final TermFile term; // guarded by this
    // The directory's modification time at the last flush, or null if it was too recent to rely on. Both fields are
    // guarded by this.
    private @Nullable FileTime durable;
    private boolean reachable;

    LogNames(Path directory) {
        this.directory = directory;
        this.term = new TermFile(directory);
    }

    /** Flushes the directory unless it is unchanged since the last flush. */
    synchronized void force() throws IOException {
        var changed = Files.getLastModifiedTime(directory);
        if (changed.equals(durable)) {
            return;
        }
        term.mark();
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
