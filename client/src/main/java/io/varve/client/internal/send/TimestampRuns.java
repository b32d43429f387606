// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import java.util.Arrays;

/** The timestamps of a batch's records. Consecutive records of the same millisecond share an entry. <i>Not thread-safe.</i> */
final class TimestampRuns {
    private static final int FIRST_RUNS = 4;

    /** For each run, the index of its first record and then its timestamp. */
    private long[] entries = new long[2 * FIRST_RUNS];

    private int runs;
    private int records;
    private long lastMs;

    void add(long timestampMs) {
        if (runs == 0 || timestampMs != lastMs) {
            if (2 * runs == entries.length) {
                entries = Arrays.copyOf(entries, 2 * entries.length);
            }
            entries[2 * runs] = records;
            entries[2 * runs + 1] = timestampMs;
            lastMs = timestampMs;
            runs++;
        }
        records++;
    }

    int runs() {
        return runs;
    }

    /** Returns the index of a run's first record, or the number of records for the run after the last. */
    int start(int run) {
        return run == runs ? records : (int) entries[2 * run];
    }

    long timestampMs(int run) {
        return entries[2 * run + 1];
    }
}
