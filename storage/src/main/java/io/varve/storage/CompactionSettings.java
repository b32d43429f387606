// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.time.Duration;

/**
 * Whether and when a log is compacted. Compaction retains only the last record of each key.
 *
 * <p><i>Immutable.</i>
 *
 * @param enabled whether the log is compacted; if not, the other settings are ignored
 * @param minDirtyRatio a pass is due when this share of the log's bytes, from 0 to 1, has not been compacted yet
 * @param minLagMillis a segment with a record younger than this is not compacted; 0 disables the limit
 * @param maxLagMillis a pass is due, whatever the ratio, when all records of an uncompacted segment are older than this
 * @param deleteRetentionMillis how long a tombstone is retained after a pass has removed the earlier records of its key
 */
public record CompactionSettings(
        boolean enabled, double minDirtyRatio, long minLagMillis, long maxLagMillis, long deleteRetentionMillis) {
    /** Compaction is disabled. The other values are Kafka's defaults. */
    public static final CompactionSettings OFF = new CompactionSettings(
            false, 0.5, 0, Long.MAX_VALUE, Duration.ofDays(1).toMillis());

    public CompactionSettings {
        if (!(minDirtyRatio >= 0 && minDirtyRatio <= 1)
                || minLagMillis < 0
                || maxLagMillis < 1
                || deleteRetentionMillis < 0) {
            throw new IllegalArgumentException("compaction settings out of range: ratio " + minDirtyRatio + ", lag "
                    + minLagMillis + " to " + maxLagMillis + " ms, delete retention " + deleteRetentionMillis + " ms");
        }
    }
}
