// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import java.time.Duration;

/**
 * The sizes and times of a node's uploads. <i>Immutable.</i>
 *
 * @param objectBytes the size of a data object at most, unless it has only one batch
 * @param blockBytes the size of a block at most, likewise
 * @param pageEntries the number of data objects that a page lists
 * @param uploadBytes the heap for the objects that are being read or uploaded (O12)
 * @param uploadInterval how often a partition uploads less than a full object (O3)
 */
public record TieringSettings(
        int objectBytes, int blockBytes, int pageEntries, long uploadBytes, Duration uploadInterval, Timers timers) {
    public static final TieringSettings DEFAULT =
            new TieringSettings(8 << 20, 1 << 20, 256, 16 << 20, Duration.ofMinutes(5), Timers.DEFAULT);

    /**
     * @param tick how often every partition is checked for work, unless the upload interval is shorter
     * @param backoffMin the delay after a failure, which doubles with each further one up to {@code backoffMax}
     * @param trimTimeout how long a trim waits for the store
     * @param sweepInterval how often a partition is searched for orphans (O13)
     * @param fullUploadAge the age at which the backup of a compacted log is replaced, if the log was compacted since (O16)
     */
    public record Timers(
            Duration tick,
            Duration backoffMin,
            Duration backoffMax,
            Duration trimTimeout,
            Duration sweepInterval,
            Duration fullUploadAge) {
        public static final Timers DEFAULT = new Timers(
                Duration.ofMillis(250),
                Duration.ofMillis(500),
                Duration.ofSeconds(15),
                Duration.ofSeconds(10),
                Duration.ofDays(1),
                Duration.ofDays(7));
    }

    /** Returns the defaults with what a node's settings and its memory plan determine. */
    public static TieringSettings of(long uploadBytes, Duration uploadInterval) {
        return new TieringSettings(
                DEFAULT.objectBytes,
                DEFAULT.blockBytes,
                DEFAULT.pageEntries,
                uploadBytes,
                uploadInterval,
                DEFAULT.timers);
    }
}
