// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import java.util.Arrays;

/**
 * Measures gaps in each partition's acknowledgements. A pause lasts from the previous acknowledgement, or from the record's send if that is later,
 * until the record is acknowledged. Thread-safe.
 */
final class Pauses {
    private static final long NONE = 0;

    private final long[] lastNanos;
    private final boolean[] hasAcknowledged;
    private final long[] firstAfterNanos;
    private long killNanos = Long.MAX_VALUE;
    private long longestNanos;
    private int longestPartition;

    Pauses(int partitionCount) {
        lastNanos = new long[partitionCount];
        hasAcknowledged = new boolean[partitionCount];
        firstAfterNanos = new long[partitionCount];
    }

    synchronized void acknowledged(int partition, long sentNanos, long nowNanos) {
        long began =
                hasAcknowledged[partition] && lastNanos[partition] - sentNanos > 0 ? lastNanos[partition] : sentNanos;
        if (nowNanos - began > longestNanos) {
            longestNanos = nowNanos - began;
            longestPartition = partition;
        }
        hasAcknowledged[partition] = true;
        lastNanos[partition] = nowNanos;
        if (killNanos != Long.MAX_VALUE && sentNanos - killNanos >= 0 && firstAfterNanos[partition] == NONE) {
            firstAfterNanos[partition] = Math.max(1, nowNanos - killNanos);
        }
    }

    /** Records the time of the kill, for {@link #firstAfterKillMillis}. */
    synchronized void killed(long nowNanos) {
        killNanos = nowNanos;
        Arrays.fill(firstAfterNanos, NONE);
    }

    /** Returns the time from the kill to the first acknowledgement of a record sent after it, or -1 if there is none yet. */
    synchronized long firstAfterKillMillis(int partition) {
        return firstAfterNanos[partition] == NONE ? -1 : firstAfterNanos[partition] / 1_000_000;
    }

    synchronized long longestMillis() {
        return longestNanos / 1_000_000;
    }

    synchronized int longestPartition() {
        return longestPartition;
    }
}
