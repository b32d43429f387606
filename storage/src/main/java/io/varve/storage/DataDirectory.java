// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.varve.storage.directory.NewDirectory;
import io.varve.storage.directory.OpenDirectory;
import io.varve.storage.file.FileStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A storage directory: its identity, its logs and the files that they share. It is locked for as long as it is open.
 *
 * <pre>
 * meta.properties     cluster id, node id, directory id, format version
 * .lock               locked by the process whose id it contains
 * catalogue           the list of logs; append-only
 * epochs              all epoch chains; append-only, durable before the first batch of an epoch is written
 * topics              topic names, which the node writes for varve debug; nothing else depends on it
 * checkpoints         high watermark, recovery point and log start offset of all logs; replaced as a whole
 * timers              the ages of the active segments and the position of the scrub; replaced as a whole
 * journal/NN.journal  batches of many logs that were flushed together
 * logs/ID/            BASE.log, .index, .timeindex and .producers, the list holes, and the marker file damaged
 * </pre>
 *
 * <p>Only {@link #open}, {@link #delete}, {@link #setAside}, {@link #startAfresh} and {@link #close} wait for another
 * thread, and only through {@link IoPool#await}. Behaviour is deterministic: it depends on the calls, the files and
 * {@link DirectorySettings#clock}, and not on other clocks, random numbers or hash order.
 *
 * <p><i>Thread-safe.</i> The methods block on file I/O, except for the accessors, such as {@link #logs}, {@link #find},
 * {@link #identity} and {@link #failure}.
 */
public interface DataDirectory extends AutoCloseable {
    /**
     * Formats {@code path} as a storage directory, and creates it with mode 0700 if it is missing.
     *
     * @throws LogException FOREIGN if the directory is already formatted or is not empty
     */
    static void format(FileStore files, Path path, DirectoryIdentity identity) throws LogException {
        NewDirectory.format(files, path, identity);
    }

    /**
     * Reads the directory's identity without taking the lock.
     *
     * @throws LogException NOT_FORMATTED, DAMAGED, or FOREIGN if the format is newer than this release
     */
    static DirectoryIdentity identify(FileStore files, Path path) throws LogException {
        return NewDirectory.identify(files, path);
    }

    /** Returns how many logs {@link #open} would recover, without taking the lock. It returns 0 for a directory that {@link #open} would refuse. */
    static int countLogs(FileStore files, Path path) {
        return NewDirectory.countLogs(files, path);
    }

    /**
     * Takes the lock and recovers the logs in parallel on the I/O pool of {@code settings}. A damaged log is opened
     * too, and reports its {@link PartitionLog#damage}.
     */
    static DataDirectory open(FileStore files, Path path, DirectorySettings settings) throws LogException {
        return OpenDirectory.open(files, path, settings);
    }

    DirectoryIdentity identity();

    Path path();

    /** Returns the current logs, ordered by id. */
    Map<LogId, PartitionLog> logs();

    Optional<PartitionLog> find(LogId id);

    /**
     * Durably registers a new, empty log, whose directory is created by its first append. If the log exists, it is
     * returned with the new settings.
     */
    PartitionLog create(LogId id, LogSettings settings) throws LogException;

    /** Does what {@link #create} does for many logs, with shared flushes. After a failure, some of them may exist. */
    void createAll(Map<LogId, LogSettings> logs) throws LogException;

    /** Durably unregisters a log and deletes its files. Reads in progress finish first. An unknown id is ignored. */
    void delete(LogId id) throws LogException;

    /** Unregisters a log that the metadata does not list, but keeps its files under {@code ID.MILLIS.stray}. */
    void setAside(LogId id) throws LogException;

    /**
     * Replaces a damaged log with an empty one that starts at offset 0 (P34). The old files and their damage marker are
     * kept under {@code logs/ID.MILLIS.damaged}. The caller must have stopped using the old log, and must know that
     * another replica has the records. A crash leaves either the damaged log or the new one.
     */
    PartitionLog startAfresh(LogId id) throws LogException;

    /**
     * Puts a damaged log back into service with the records below its recovery point (H9). The controller must know that the replica may have
     * lost records. The result is still damaged if the log's leader epochs or all its files are lost.
     */
    PartitionLog resume(LogId id) throws LogException;

    /**
     * Returns the logs that have a replaced copy. That is a directory {@code logs/ID.MILLIS.damaged}, or a {@code .salvaged} or
     * {@code .unreadable} file of a log without holes.
     */
    Set<LogId> replacedLogs() throws LogException;

    /** Works like {@link LogRepair#donate} on the replaced copies of a log, newest first (H5). */
    Optional<Donation> donateReplaced(LogId id, long offset, long endOffset, int leaderEpoch, int maxBytes)
            throws LogException;

    /** Deletes the replaced copies of a log; single files in the background. The caller must have verified another copy (H10). */
    void deleteReplaced(LogId id) throws LogException;

    /**
     * Verifies the files that all logs share, and rewrites any that are damaged.
     *
     * @return the names of the files that were damaged
     */
    List<String> scrub() throws LogException;

    /** Returns the last position that was {@link #setScrubPosition set}, which is initially the stored one. */
    ScrubPosition scrubPosition();

    /** Sets the position that the next {@link #storeTimers} writes. */
    void setScrubPosition(ScrubPosition position);

    /**
     * Stores the long timers of the logs and the position of the scrub if they have changed, so that a restart does not reset them (H22).
     * {@link #close} does so too. A failure is only logged.
     */
    void storeTimers();

    /** Deletes the oldest of the logs that {@link #setAside} moved before a time, and returns whether there was one. */
    boolean deleteOldestStray(long beforeMillis) throws LogException;

    /** Removes the batches that are older than four calls from the journal, and deletes {@code journal.damaged} once every log is repaired (H23). */
    void eraseJournal() throws LogException;

    /**
     * Durably writes the checkpoints of all logs. Recovery starts from the recovery points of the last checkpoint. On a full disk it fails,
     * and leaves the ballast to deletions (H15).
     */
    void checkpoint() throws LogException;

    /**
     * Returns the operating system's words if the disk has refused any call for lack of space, inodes or quota, and still refuses a probe of a
     * few small files (H14). Without such a refusal, it does no I/O.
     */
    Optional<String> probeSpace() throws LogException;

    /** Sets the space that repairs and erasures may reserve for their copies of segments (H16). It is unlimited until then. */
    void limitRewrites(CompactionSpace space);

    /** Returns the number of bytes that this process can still write to the file system. */
    long freeBytes() throws LogException;

    /** Returns how many batches the logs with {@link Durability#FLUSHED} have received since the directory was opened. */
    long flushedLogBatches();

    /**
     * Returns why the directory is offline, or empty if it is online. A failed flush takes the directory and all its
     * logs offline (P36).
     */
    Optional<LogException> failure();

    /** Sets the listener that is called once, on an I/O thread, when the directory goes offline. */
    void onOffline(Consumer<LogException> listener);

    /**
     * Releases the staged chunks without touching any file, to simulate the death of the process. Operations in flight
     * never complete. The I/O pool must have stopped, or be stepwise and drop its pending steps too.
     */
    void abandon();

    /** Writes and flushes the staged chunks, writes a checkpoint and releases the lock. Idempotent. */
    @Override
    void close() throws LogException;
}
