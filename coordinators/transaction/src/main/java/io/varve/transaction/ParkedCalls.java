// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction;

import io.varve.loop.Loop;
import io.varve.memory.SharedSum;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/** Requests that wait for the markers of their id's previous transaction (T7). <i>Confined to the coordinator's loop.</i> */
final class ParkedCalls {
    static final int PARKED_MAX = 20_000;

    private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private record Parked(long deadlineNanos, Runnable retry) {}

    private final Loop loop;
    private final BiConsumer<String, Runnable> together;
    private final Map<String, List<Parked>> byId = new LinkedHashMap<>();
    private final SharedSum count;
    private boolean isSweepScheduled;

    /** @param together runs the retries of an id so that they share a write */
    ParkedCalls(Loop loop, SharedSum count, BiConsumer<String, Runnable> together) {
        this.count = count;
        this.together = together;
        this.loop = loop;
    }

    /** Runs {@code retry} once, when the id is unblocked or the deadline has passed. Returns false instead if the call may not wait. */
    boolean park(String id, long deadlineNanos, Runnable retry) {
        if (count.total() >= PARKED_MAX || deadlineNanos - loop.nowNanos() <= 0) {
            return false;
        }
        byId.computeIfAbsent(id, absent -> new ArrayList<>(1)).add(new Parked(deadlineNanos, retry));
        count.add(1);
        scheduleSweep();
        return true;
    }

    /** Retries the id's calls in their order, after the current event. */
    void wake(String id) {
        List<Parked> calls = byId.remove(id);
        if (calls != null) {
            count.add(-calls.size());
            loop.post(() ->
                    together.accept(id, () -> calls.forEach(call -> call.retry().run())));
        }
    }

    void wakeAll() {
        List.copyOf(byId.keySet()).forEach(this::wake);
    }

    private void scheduleSweep() {
        if (isSweepScheduled || byId.isEmpty()) {
            return;
        }
        isSweepScheduled = true;
        loop.schedule(SWEEP_NANOS, () -> {
            isSweepScheduled = false;
            List<String> overdue = byId.entrySet().stream()
                    .filter(calls ->
                            calls.getValue().stream().anyMatch(call -> call.deadlineNanos() - loop.nowNanos() <= 0))
                    .map(Map.Entry::getKey)
                    .toList();
            overdue.forEach(this::wake);
            scheduleSweep();
        });
    }
}
