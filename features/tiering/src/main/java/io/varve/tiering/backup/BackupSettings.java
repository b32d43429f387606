// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import java.time.Duration;

/**
 * The times and sizes of backups. <i>Immutable.</i>
 *
 * @param intervalMillis the time between two rounds of checkpoints
 * @param deleteDelayMillis how long a removed prefix can still be restored (O14)
 * @param idleMillis how long nothing must have been written to an unowned prefix before an operator may purge it
 * @param checkpointsKept how many of the newest rounds are kept, besides the restore points (O17)
 * @param tickMillis how often a node looks for work
 * @param retryMillis the pause after a failed step, and the shortest time between two rounds
 * @param groupTimeoutMillis how long a restore tries to write the offsets of a group while all coordinators answer, before it skips the group
 */
public record BackupSettings(
        long intervalMillis,
        long deleteDelayMillis,
        long idleMillis,
        int checkpointsKept,
        long tickMillis,
        long retryMillis,
        long groupTimeoutMillis) {
    /** The age from which a round is overdue. With a short interval, a failover or a slow start must not look like a stalled backup. */
    long staleMillis() {
        return Math.max(60_000, 3 * intervalMillis);
    }

    public static BackupSettings of(Duration interval, Duration deleteDelay) {
        return new BackupSettings(
                interval.toMillis(), deleteDelay.toMillis(), Duration.ofDays(1).toMillis(), 288, 250, 2000, 30_000);
    }
}
