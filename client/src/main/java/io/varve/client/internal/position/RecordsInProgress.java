// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.position;

import io.varve.client.ConsumerRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The records of one partition that one poll has returned, which may be finished in any order. It keeps no keys or values, because a single
 * slow record would retain them all. <i>Thread-safe.</i>
 */
public final class RecordsInProgress {
    private final Position before;
    private final long[] offsets;
    private final int[] epochs;
    private final boolean[] finished;
    private int oldest; // The index of the first unfinished record.

    RecordsInProgress(Position before, List<? extends ConsumerRecord<?, ?>> records) {
        this.before = before;
        this.offsets = new long[records.size()];
        this.epochs = new int[records.size()];
        this.finished = new boolean[records.size()];
        for (int i = 0; i < offsets.length; i++) {
            offsets[i] = records.get(i).offset();
            epochs[i] = records.get(i).leaderEpoch();
        }
    }

    /** Notes that the record with this index has been processed. */
    public synchronized void finish(int index) {
        finished[index] = true;
        finishFirst(oldest);
    }

    /** Notes that so many records have been processed, counted from the first. */
    public synchronized void finishFirst(int count) {
        oldest = Math.max(oldest, Math.min(count, finished.length));
        while (oldest < finished.length && finished[oldest]) {
            oldest++;
        }
    }

    /** Stops waiting for the records from one offset up to, and excluding, another. */
    synchronized void finishBetween(long from, long end) {
        for (int i = oldest; i < offsets.length; i++) {
            finished[i] |= offsets[i] >= from && offsets[i] < end;
        }
        finishFirst(oldest);
    }

    /** Returns the position from which the oldest unfinished record is read again, or null if there is none. */
    synchronized @Nullable Position beforeOldest() {
        if (oldest == offsets.length) {
            return null;
        }
        return oldest == 0 ? before : before.at(offsets[oldest - 1] + 1, epochs[oldest - 1]);
    }
}
