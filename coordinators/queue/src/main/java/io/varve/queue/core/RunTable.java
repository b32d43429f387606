// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The unfinished records of one core, as runs that are indexed by offset and by state. It keeps the order of keys (Q15). */
final class RunTable {
    private static final Comparator<Run> BY_OFFSET = (a, b) -> Long.compare(a.first, b.first);

    /** A dead run also holds its reason, which can be twice as large as the run. */
    private static final int DEAD_WEIGHT = 3;

    private static final int KEY_BYTES = 64;

    // Other classes only read these sets.
    final NavigableSet<Run> all = new TreeSet<>(BY_OFFSET);
    final NavigableSet<Run> ready = new TreeSet<>(BY_OFFSET);
    final NavigableSet<Run> dead = new TreeSet<>(BY_OFFSET);
    final NavigableSet<Run> unscanned = new TreeSet<>(BY_OFFSET);
    final NavigableSet<Run> delayed =
            new TreeSet<>(Comparator.<Run>comparingLong(run -> run.dueMillis).thenComparing(BY_OFFSET));
    final NavigableSet<Run> acquired = new TreeSet<>(
            Comparator.<Run>comparingLong(run -> run.lock().deadlineMillis()).thenComparing(BY_OFFSET));

    private final PendingBudget budget;
    private final Map<Long, Run> lastOfKey = new HashMap<>();
    private final long[] recordsByState = new long[Run.State.values().length];
    private final Run probe = new Run(0, 0);
    private long readyRecords;
    private long unfinishedRecords;

    RunTable(PendingBudget budget) {
        this.budget = budget;
    }

    // ---- queries

    long records(Run.State state) {
        return recordsByState[state.ordinal()];
    }

    /** Returns the number of available records that no earlier record of their key holds back. */
    long readyRecords() {
        return readyRecords;
    }

    long unfinishedRecords() {
        return unfinishedRecords;
    }

    boolean isNodeFull() {
        return budget.stops(all.size());
    }

    String describeNodeBound() {
        return budget.describeBound();
    }

    long heapBytes() {
        return PendingBudget.RUN_BYTES * (all.size() + (DEAD_WEIGHT - 1L) * dead.size())
                + (long) KEY_BYTES * lastOfKey.size();
    }

    /** Returns the first run of a set in offset order that ends at or after an offset. */
    @Nullable
    Run from(NavigableSet<Run> runs, long offset) {
        probe.first = offset;
        Run floor = runs.floor(probe);
        return floor != null && floor.last >= offset ? floor : runs.higher(probe);
    }

    boolean hasAny(NavigableSet<Run> runs, long first, long last) {
        Run run = from(runs, first);
        return run != null && run.first <= last;
    }

    /** Returns a view of the runs that have records in a range. */
    NavigableSet<Run> overlapping(long first, long last) {
        Run start = from(all, first);
        return start == null || start.first > last || first > last
                ? Collections.emptyNavigableSet()
                : all.subSet(start, true, new Run(last, last), true);
    }

    /** Returns the offset of the first unfinished record of the key that has the most, or -1 if no record waits for another. */
    long longestKeyOffset() {
        long offset = -1;
        int longest = 0;
        for (Run run : all) {
            int length = 0;
            for (Run next = run.order == Run.Order.FREE ? run.nextOfKey : null; next != null; next = next.nextOfKey) {
                length++;
            }
            if (length > longest) {
                longest = length;
                offset = run.first;
            }
        }
        return offset;
    }

    // ---- changes

    /** Adds a run that overlaps no other. */
    void add(Run run) {
        all.add(run);
        index(run, 1);
    }

    /** Adds records that follow all others and have never been delivered. They extend the last run if that has the same state. */
    void append(long first, long last, long dueMillis, long keyHash) {
        Run tail = all.isEmpty() || keyHash != 0 ? null : all.last();
        if (tail != null && tail.last + 1 == first && isPlain(tail) && tail.dueMillis == dueMillis) {
            count(tail, last - tail.last);
            tail.last = last;
            return;
        }
        Run run = new Run(first, last);
        run.state = dueMillis == 0 ? Run.State.AVAILABLE : Run.State.DELAYED;
        run.dueMillis = dueMillis;
        chain(run, keyHash);
        add(run);
    }

    private static boolean isPlain(Run run) {
        return run.isWaiting() && run.failures == 0 && run.keyHash == 0 && run.order == Run.Order.FREE;
    }

    /** Splits the runs at both ends of a range, and returns those within it. */
    List<Run> cut(long first, long last) {
        if (first > last || !hasAny(all, first, last)) {
            return List.of();
        }
        splitBefore(first);
        splitBefore(last + 1);
        return new ArrayList<>(overlapping(first, last));
    }

    private void splitBefore(long offset) {
        Run lower = from(all, offset);
        if (lower == null || lower.first >= offset) {
            return;
        }
        Run upper = new Run(offset, lower.last);
        upper.state = lower.state;
        upper.order = lower.order;
        upper.failures = lower.failures;
        upper.wasAbandoned = lower.wasAbandoned;
        upper.dueMillis = lower.dueMillis;
        upper.lock = lower.lock;
        upper.reason = lower.reason;
        count(lower, -upper.count());
        lower.last = offset - 1;
        add(upper);
    }

    /** Makes a run available, or delayed if the due time is not 0. */
    void setWaiting(Run run, int failures, long dueMillis) {
        set(run, dueMillis == 0 ? Run.State.AVAILABLE : Run.State.DELAYED, failures, dueMillis, null);
    }

    void setAcquired(Run run, Run.Lock lock) {
        set(run, Run.State.ACQUIRED, run.failures, 0, lock);
    }

    void setDead(Run run, int failures, String reason) {
        set(run, Run.State.DEAD, failures, 0, null);
        run.reason = reason;
    }

    private void set(Run run, Run.State state, int failures, long dueMillis, Run.@Nullable Lock lock) {
        index(run, -1);
        run.state = state;
        run.failures = failures;
        run.dueMillis = dueMillis;
        run.lock = lock;
        index(run, 1);
    }

    /** Gives an unscanned run its key, or 0 for none. Runs must be scanned in offset order, and a run with a key has one record. */
    void setKey(Run run, long keyHash) {
        index(run, -1);
        chain(run, keyHash);
        index(run, 1);
    }

    /** Ends the scan of a range whose unscanned records are gone or unreadable, and therefore hold back no others. */
    void endScan(long first, long last) {
        if (hasAny(unscanned, first, last)) {
            for (Run run : cut(first, last)) {
                if (run.order == Run.Order.UNSCANNED) {
                    setKey(run, 0);
                }
            }
        }
    }

    private void chain(Run run, long keyHash) {
        run.keyHash = keyHash;
        Run previous = keyHash == 0 ? null : lastOfKey.put(keyHash, run);
        run.order = previous == null ? Run.Order.FREE : Run.Order.BLOCKED; // Q15
        if (previous != null) {
            previous.nextOfKey = run;
        }
    }

    /** Makes a run done. A blocked run stays in its key's chain until the records before it are done. */
    void remove(Run run) {
        index(run, -1);
        all.remove(run);
        run.state = Run.State.DONE;
        if (run.keyHash == 0 || run.order == Run.Order.BLOCKED) {
            return;
        }
        Run next = run.nextOfKey;
        while (next != null && next.state == Run.State.DONE) {
            next = next.nextOfKey;
        }
        if (next == null) {
            lastOfKey.remove(run.keyHash);
        } else {
            index(next, -1);
            next.order = Run.Order.FREE;
            index(next, 1);
        }
    }

    /** Drops all runs, and returns their share of the node's budget. */
    void clear() {
        all.forEach(run -> index(run, -1));
        all.clear();
        lastOfKey.clear();
    }

    /** Adds a run to the indexes and counts if the sign is 1, and removes it if the sign is -1. */
    private void index(Run run, int sign) {
        NavigableSet<Run> byState = switch (run.state) {
            case AVAILABLE -> run.order == Run.Order.FREE ? ready : null;
            case DELAYED -> delayed;
            case ACQUIRED -> acquired;
            case DEAD -> dead;
            case DONE -> throw new IllegalStateException("the record at offset " + run.first + " is done");
        };
        if (byState != null) {
            update(byState, run, sign);
        }
        if (run.order == Run.Order.UNSCANNED) {
            update(unscanned, run, sign);
        }
        count(run, sign * run.count());
        budget.add(run.state == Run.State.DEAD ? sign * DEAD_WEIGHT : sign);
    }

    private static void update(NavigableSet<Run> runs, Run run, int sign) {
        if (!(sign > 0 ? runs.add(run) : runs.remove(run))) {
            throw new IllegalStateException("the index of the run at offset " + run.first + " is inconsistent");
        }
    }

    private void count(Run run, long change) {
        recordsByState[run.state.ordinal()] += change;
        unfinishedRecords += change;
        if (run.state == Run.State.AVAILABLE && run.order == Run.Order.FREE) {
            readyRecords += change;
        }
    }
}
