// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * The settings of the {@link io.varve.storage.journal.Journal}, which flushes the batches of many logs together.
 *
 * <p><i>Immutable.</i>
 *
 * @param maxGroupBytes a larger group is flushed in its log's own segment, to avoid writing it twice; 0 disables the journal
 * @param fileBytes the maximum size of a journal file
 * @param files the maximum number of journal files; while all are in use, logs flush their own segments
 * @param writeBehindBytes how many journaled bytes may wait in memory to be written to their segments
 * @param writeBehindFromBytes a smaller segment gets every batch at once, so that the files of a lightly used topic are always complete
 */
public record JournalSettings(
        int maxGroupBytes, long fileBytes, int files, long writeBehindBytes, long writeBehindFromBytes) {
    /** The reasons for these values are in docs/adr/0001-flushing-at-scale.md. */
    public static final JournalSettings DEFAULT = new JournalSettings(128 << 10, 64L << 20, 8, 32L << 20, 64 << 10);

    /** Each log flushes its own segment. */
    public static final JournalSettings OFF = new JournalSettings(0, 4096, 2, 0, 0);

    public JournalSettings {
        if (maxGroupBytes < 0 || fileBytes < 4096 || files < 2 || writeBehindBytes < 0) {
            throw new IllegalArgumentException("journal settings out of range: " + maxGroupBytes + " bytes, " + files
                    + " files of " + fileBytes + " bytes, " + writeBehindBytes + " bytes written behind");
        }
    }

    public JournalSettings withWriteBehindBytes(long bytes) {
        return new JournalSettings(maxGroupBytes, fileBytes, files, bytes, writeBehindFromBytes);
    }
}
