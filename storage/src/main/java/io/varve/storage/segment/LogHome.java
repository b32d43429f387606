// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.CompactionSpace;
import io.varve.storage.EpochEntry;
import io.varve.storage.IoPool;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.IoAction;
import io.varve.storage.journal.Journal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The services that a storage directory provides to its logs.
 *
 * <p><i>Thread-safe.</i>
 */
public interface LogHome {
    FileStore files();

    /** Returns the directory that contains one subdirectory per log. */
    Path logsDirectory();

    IoPool ioPool();

    /** Returns the journal, which flushes many logs together. */
    Journal journal();

    /** Durably records the start of a leader epoch. */
    void appendEpoch(LogId id, EpochEntry entry) throws IOException;

    /** Durably removes the epochs that start at or above {@code endOffset}. */
    void truncateEpochs(LogId id, long endOffset) throws IOException;

    /**
     * Removes all files of a log, atomically and durably.
     *
     * @param setsAside whether they are kept as a donor (H10), unless the log has the maximum number of such copies
     */
    void removeFiles(LogId id, boolean setsAside) throws IOException;

    /** Durably writes the checkpoints of all logs for a change that waits for them, if necessary in the room of the ballast. */
    void checkpointChange() throws LogException;

    /** Runs a write that a deletion depends on and that keeps little space. On a full disk, it runs again in the room of the ballast (H15). */
    void borrowBallast(IoAction write) throws IOException;

    /** Works like {@link #borrowBallast} for a write that keeps its space, which must not use up the room for checkpoints. */
    void spendBallast(IoAction write) throws IOException;

    /**
     * Returns whether a flush failed before this directory was opened, possibly with the same page cache. The kernel may then treat pages
     * as clean that never reached the disk, and they must be written again before a flush makes them durable.
     */
    boolean flushFailedBefore();

    /**
     * Returns whether the previous process closed this directory with every log flushed, so that recovery need not flush any file or
     * directory.
     */
    boolean closedCleanly();

    /** Takes the directory offline after a failed flush, because no later write can be trusted to become durable (P36). */
    void goOffline(LogException cause);

    Optional<LogException> failure();

    /** Returns the space that repairs and erasures may reserve (H16). */
    CompactionSpace rewriteSpace();
}
