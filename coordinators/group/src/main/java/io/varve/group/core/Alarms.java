// SPDX-License-Identifier: Apache-2.0
package io.varve.group.core;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Operations for later, one for each key. A new one takes the place of the one before. */
public final class Alarms {
    /** @param retryMillis when to try again if its records were not stored; below 0 for never */
    record Alarm(String key, long dueMillis, long number, long retryMillis, Supplier<Step<Done>> operation)
            implements Comparable<Alarm> {
        @Override
        public int compareTo(Alarm other) {
            int byTime = Long.compare(dueMillis, other.dueMillis);
            return byTime != 0 ? byTime : Long.compare(number, other.number);
        }
    }

    /**
     * What an operation did to an alarm.
     *
     * @param before null if there was none
     * @param leftMillis that the one before still had
     */
    record Change(String key, @Nullable Alarm before, long leftMillis) {}

    private final Map<String, Alarm> byKey = new HashMap<>();
    private final NavigableSet<Alarm> byTime = new TreeSet<>();
    private long nowMillis;
    private long wallMillis;
    private long numbers;
    private @Nullable List<Change> changes; // while an operation runs that may be taken back

    void now(long steadyMillis, long clockMillis) {
        nowMillis = steadyMillis;
        wallMillis = clockMillis;
    }

    /** Never falls; means nothing else. */
    public long steadyMillis() {
        return nowMillis;
    }

    /** Since 1970. */
    public long wallMillis() {
        return wallMillis;
    }

    public void set(String key, long delayMillis, long retryMillis, Supplier<Step<Done>> operation) {
        note(key);
        remove(key);
        Alarm alarm = new Alarm(key, nowMillis + Math.max(0, delayMillis), numbers++, retryMillis, operation);
        byKey.put(key, alarm);
        byTime.add(alarm);
    }

    public void cancel(String key) {
        note(key);
        remove(key);
    }

    private void note(String key) {
        if (changes != null) {
            Alarm before = byKey.get(key);
            changes.add(new Change(key, before, before == null ? 0 : before.dueMillis - nowMillis));
        }
    }

    private void remove(String key) {
        Alarm alarm = byKey.remove(key);
        if (alarm != null) {
            byTime.remove(alarm);
        }
    }

    public boolean isSet(String key) {
        return byKey.containsKey(key);
    }

    /** From now on what is done to alarms is remembered, until {@link #changes}. */
    void remember() {
        changes = new ArrayList<>();
    }

    List<Change> changes() {
        List<Change> all = changes == null ? List.of() : changes;
        changes = null;
        return all;
    }

    /**
     * Takes a change back; later ones first. Time that was given since stays given: a member that was heard of is not lost sooner because its records were
     * refused.
     */
    void undo(Change change) {
        Alarm now = byKey.get(change.key);
        Alarm before = change.before;
        if (before == null) {
            remove(change.key);
        } else {
            long leftMillis = now == null ? change.leftMillis : now.dueMillis - nowMillis;
            set(change.key, leftMillis, before.retryMillis, before.operation);
        }
    }

    /** The next one that is due, which is forgotten; null if none is. */
    @Nullable
    Alarm due() {
        if (byTime.isEmpty() || byTime.first().dueMillis > nowMillis) {
            return null;
        }
        Alarm alarm = byTime.first();
        remove(alarm.key);
        return alarm;
    }

    /** When the next one is due; {@link Long#MAX_VALUE} for never. */
    long nextMillis() {
        return byTime.isEmpty() ? Long.MAX_VALUE : byTime.first().dueMillis;
    }

    void clear() {
        byKey.clear();
        byTime.clear();
    }
}
