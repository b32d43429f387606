// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * The settings of the {@link io.varve.storage.journal.Journal}, which flushes the batches of many logs together.
 *
 * <p><i>Immutable.</i>
 *
 * @param fromLogs the journal is used while the directory's most recent batches went to at least this many logs. With fewer, each log
 *     flushes its own segment, until the directory has had 10,000 batches. {@link #NEVER} disables the journal.
 * @param maxGroupBytes a larger group is flushed in its log's own segment, to avoid writing it twice
 * @param fileBytes the maximum size of a journal file
 * @param files the maximum number of journal files; while all are in use, logs flush their own segments
 * @param writeBehindBytes how many journaled bytes may wait in memory to be written to their segments
 * @param writeBehindFromBytes a smaller segment gets every batch at once, so that the files of a lightly used topic are always complete
 */
public record JournalSettings(
        int fromLogs, int maxGroupBytes, long fileBytes, int files, long writeBehindBytes, long writeBehindFromBytes) {
    /** The value of {@link #fromLogs} that disables the journal. */
    public static final int NEVER = Integer.MAX_VALUE;

    /** The reasons for these values are in docs/adr/0001-flushing-at-scale.md. */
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
