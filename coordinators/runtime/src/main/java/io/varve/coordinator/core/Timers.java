// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import io.varve.loop.Ages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The clock and the delayed write operations of one shard, at most one per key. Confined to the coordinator's loop. */
public final class Timers {
    record Timer(String key, long dueMillis, long number, long retryMillis, Supplier<Step<Done>> operation)
            implements Comparable<Timer> {
        @Override
        public int compareTo(Timer other) {
            int byTime = Long.compare(dueMillis, other.dueMillis);
            return byTime != 0 ? byTime : Long.compare(number, other.number);
        }
    }

    /**
     * What an operation did to a timer.
     *
     * @param before the previous timer, or null if there was none
     * @param leftMillis the time that the previous timer had left
     */
    record Change(String key, @Nullable Timer before, long leftMillis) {}

    private final Map<String, Timer> byKey = new HashMap<>();
    private final NavigableSet<Timer> byTime = new TreeSet<>();
    private long nowMillis;
    private long wallMillis;
    private Ages ages = Ages.UNKNOWN;
    private long numbers;
    private @Nullable List<Change> changes; // not null while an operation runs

    void now(long steadyMillis, long clockMillis, Ages current) {
        ages = current;
        nowMillis = steadyMillis;
        wallMillis = clockMillis;
    }

    /** Returns monotonic time, of which only differences are meaningful. */
    public long steadyMillis() {
        return nowMillis;
    }

    /** Returns the time since the Unix epoch. */
    public long wallMillis() {
        return wallMillis;
    }

    /** Returns the ages by which idle state is deleted (K7). */
    public Ages ages() {
        return ages;
    }

    /**
     * Schedules an operation, replacing any other with this key.
     *
     * @param retryMillis the delay before another attempt if the operation fails or its records are rejected; negative for no retry
     */
    public void set(String key, long delayMillis, long retryMillis, Supplier<Step<Done>> operation) {
        recordChange(key);
        remove(key);
        Timer timer = new Timer(key, nowMillis + Math.max(0, delayMillis), numbers++, retryMillis, operation);
        byKey.put(key, timer);
        byTime.add(timer);
    }

    public void cancel(String key) {
        recordChange(key);
        remove(key);
    }

    private void recordChange(String key) {
        if (changes != null) {
            Timer before = byKey.get(key);
            changes.add(new Change(key, before, before == null ? 0 : before.dueMillis - nowMillis));
        }
    }

    private void remove(String key) {
        Timer timer = byKey.remove(key);
        if (timer != null) {
            byTime.remove(timer);
        }
    }

    public boolean isSet(String key) {
        return byKey.containsKey(key);
    }

    /** Records all changes until {@link #stopRecording}, so that they can be undone. */
    void startRecording() {
        changes = new ArrayList<>();
    }

    List<Change> stopRecording() {
        List<Change> all = changes == null ? List.of() : changes;
        changes = null;
        return all;
    }

    /**
     * Undoes a change; the caller undoes later changes first. A timer that was extended keeps its new deadline, so that a rejected write does not make a
     * session expire sooner.
     */
    void undo(Change change) {
        Timer now = byKey.get(change.key);
        Timer before = change.before;
        if (before == null) {
            remove(change.key);
        } else {
            long leftMillis = now == null ? change.leftMillis : now.dueMillis - nowMillis;
            set(change.key, leftMillis, before.retryMillis, before.operation);
        }
    }

    /** Removes and returns the next timer that is due, or returns null. */
    @Nullable
    Timer due() {
        if (byTime.isEmpty() || byTime.first().dueMillis > nowMillis) {
            return null;
        }
        Timer timer = byTime.first();
        remove(timer.key);
        return timer;
    }

    /** Returns when the next timer is due, or {@link Long#MAX_VALUE} if none is set. */
    long nextMillis() {
        return byTime.isEmpty() ? Long.MAX_VALUE : byTime.first().dueMillis;
    }

    void clear() {
        byKey.clear();
        byTime.clear();
    }
}
