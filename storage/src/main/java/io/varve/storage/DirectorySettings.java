// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.time.InstantSource;
import java.util.concurrent.Executor;

/**
 * The settings with which a storage directory is opened.
 *
 * <p><i>Immutable.</i>
 *
 * @param ioPool runs writes, flushes and recovery, one task per log at a time. Its threads must not be interrupted, because the JDK closes
 *     a file when a thread is interrupted while it reads or writes that file.
 * @param logDefaults the settings of the logs found on disk, until {@link PartitionLog#configure} is called
 * @param clock used only to name the directories of logs that are moved aside, and to expire them
 * @param journal when logs are flushed together through the journal
 */
public record DirectorySettings(IoPool ioPool, LogSettings logDefaults, InstantSource clock, JournalSettings journal) {
    /** Returns settings without a journal. */
    public static DirectorySettings of(Executor ioPool) {
        return new DirectorySettings(
                IoPool.of(ioPool), LogSettings.DEFAULT, InstantSource.system(), JournalSettings.OFF);
    }

    public DirectorySettings withJournal(JournalSettings other) {
        return new DirectorySettings(ioPool, logDefaults, clock, other);
    }

    public DirectorySettings withClock(InstantSource other) {
        return new DirectorySettings(ioPool, logDefaults, other, journal);
    }
}
