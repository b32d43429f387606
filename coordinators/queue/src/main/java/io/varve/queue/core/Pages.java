// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.coordinator.v1.StoredRun;
import io.varve.proto.coordinator.v1.StoredState;

/** Converts between runs and their stored pages (Q1). */
public final class Pages {
    /** The number of offsets that one page covers. */
    public static final int OFFSETS = 1_024;

    private Pages() {}

    /** Returns the number of the page that covers an offset. */
    public static long of(long offset) {
        return offset / OFFSETS;
    }

    static QueuePage encode(long page, RunTable table, boolean storesLocks) {
        long base = page * OFFSETS;
        long end = base + OFFSETS - 1;
        QueuePage.Builder encoded = QueuePage.newBuilder();
        Run start = null; // the first of the adjacent runs that are stored as one
        long last = 0;
        for (Run run : table.overlapping(base, end)) {
            if (start != null && (run.first != last + 1 || !isStoredAlike(start, run, storesLocks))) {
                encoded.addRuns(encode(start, base, last, storesLocks));
                start = null;
            }
            start = start == null ? run : start;
            last = Math.min(run.last, end);
        }
        if (start != null) {
            encoded.addRuns(encode(start, base, last, storesLocks));
        }
        return encoded.build();
    }

    private static boolean isStoredAlike(Run a, Run b, boolean storesLocks) {
        StoredState state = storedState(a, storesLocks);
        return state == storedState(b, storesLocks)
                && a.failures == b.failures
                && a.dueMillis == b.dueMillis
                && a.reason.equals(b.reason)
                && (state != StoredState.STORED_STATE_ACQUIRED
                        || (a.lock().receipt().equals(b.lock().receipt())
                                && a.lock().millis() == b.lock().millis()));
    }

    private static StoredState storedState(Run run, boolean storesLocks) {
        if (run.state == Run.State.DEAD) {
            return StoredState.STORED_STATE_DEAD;
        }
        return storesLocks && run.state == Run.State.ACQUIRED
                ? StoredState.STORED_STATE_ACQUIRED
                : StoredState.STORED_STATE_UNSPECIFIED;
    }

    private static StoredRun encode(Run run, long base, long last, boolean storesLocks) {
        long first = Math.max(run.first, base);
        StoredRun.Builder stored = StoredRun.newBuilder()
                .setFirst((int) (first - base))
                .setCount((int) (last - first + 1))
                .setState(storedState(run, storesLocks))
                .setFailures(run.failures)
                .setDueMs(run.dueMillis)
                .setReason(run.reason);
        if (stored.getState() == StoredState.STORED_STATE_ACQUIRED) {
            stored.setLockEpoch(run.lock().receipt().stateEpoch())
                    .setAcquisition(run.lock().receipt().acquisition())
                    .setLockMs(run.lock().millis());
        }
        return stored.build();
    }

    /** Adds the runs of a page that lie below the head's end offset. Returns whether the page has others, and must therefore be rewritten. */
    static boolean decode(long page, QueuePage stored, long endOffset, RunTable table, CoreContext context) {
        boolean exceedsEnd = false;
        for (StoredRun one : stored.getRunsList()) {
            long first = page * OFFSETS + one.getFirst();
            exceedsEnd |= first + one.getCount() > endOffset;
            if (first < endOffset) {
                table.add(decode(one, new Run(first, Math.min(first + one.getCount(), endOffset) - 1), context));
            }
        }
        return exceedsEnd;
    }

    private static Run decode(StoredRun stored, Run run, CoreContext context) {
        run.failures = stored.getFailures();
        run.order = context.settings.mode().isOrdered() ? Run.Order.UNSCANNED : Run.Order.FREE;
        if (stored.getState() == StoredState.STORED_STATE_DEAD) {
            run.state = Run.State.DEAD;
            run.reason = stored.getReason();
        } else if (stored.getState() == StoredState.STORED_STATE_ACQUIRED) { // Q8
            run.state = Run.State.ACQUIRED;
            run.lock = new Run.Lock(
                    null,
                    new Receipt(stored.getLockEpoch(), stored.getAcquisition()),
                    stored.getLockMs(),
                    context.steadyMillis + stored.getLockMs());
        } else if (stored.getDueMs() != 0) {
            run.state = Run.State.DELAYED;
            run.dueMillis = stored.getDueMs();
        }
        return run;
    }
}
