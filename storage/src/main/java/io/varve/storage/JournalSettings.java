// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * When and where many logs are flushed together: see {@link io.varve.storage.journal.Journal}.
 *
 * @param fromLogs the journal is used while at least this many logs of the directory have received the most recent batches; below it each log flushes its own file,
 *     unless its group is very small. {@link #NEVER} for never
 * @param maxGroupBytes a log with more than this to flush at once flushes its own file: it would be written twice otherwise
 * @param fileBytes a file of the journal is full from here on
 * @param files how many files there may be; while all of them are needed, logs flush their own files
 * @param writeBehindBytes how much of the journal's contents may wait in memory to be written to the logs' own files
 * @param writeBehindFromBytes a smaller segment gets every batch at once, so that the files of a lightly used topic are always complete
 *     <p><i>immutable</i>
 */
public record JournalSettings(
        int fromLogs, int maxGroupBytes, long fileBytes, int files, long writeBehindBytes, long writeBehindFromBytes) {
    /** For {@link #fromLogs}. */
    public static final int NEVER = Integer.MAX_VALUE;

    /** Measured: docs/adr/0001-flushing-at-scale.md. */
    public static final JournalSettings DEFAULT = new JournalSettings(16, 128 << 10, 64L << 20, 8, 32L << 20, 64 << 10);

    public JournalSettings {
        if (fromLogs < 1 || maxGroupBytes < 0 || fileBytes < 4096 || files < 2 || writeBehindBytes < 0) {
            throw new IllegalArgumentException(
                    "journal settings out of range: from " + fromLogs + " logs, " + maxGroupBytes + " bytes, " + files
                            + " files of " + fileBytes + " bytes, " + writeBehindBytes + " bytes written behind");
        }
    }

    /** Creates settings with which logs write each batch to their own files at once. */
    public JournalSettings(int fromLogs, int maxGroupBytes, long fileBytes, int files) {
        this(fromLogs, maxGroupBytes, fileBytes, files, 0, 0);
    }

    public JournalSettings withWriteBehindBytes(long bytes) {
        return new JournalSettings(fromLogs, maxGroupBytes, fileBytes, files, bytes, writeBehindFromBytes);
    }
}
