// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.loop.Loop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Items that each wait for at most the same time. All share one timer, because a loop's timers cannot be cancelled. Confined to the loop. */
final class BoundedWaits<T> {
    private final Loop loop;
    private final long timeoutNanos;
    private final Consumer<T> onTimeout;
    private final Map<T, Long> deadlines = new LinkedHashMap<>(); // in ascending order
    private boolean isScheduled;

    /** @param onTimeout receives an item that has been removed because its time is up */
    BoundedWaits(Loop loop, Duration timeout, Consumer<T> onTimeout) {
        this.loop = loop;
        this.timeoutNanos = timeout.toNanos();
        this.onTimeout = onTimeout;
    }

    /** An item that is already waiting keeps its deadline. */
    void add(T item) {
        deadlines.putIfAbsent(item, loop.nowNanos() + timeoutNanos);
        schedule(timeoutNanos);
    }

    void remove(T item) {
        deadlines.remove(item);
    }

    int size() {
        return deadlines.size();
    }

    /** Returns a copy. */
    List<T> items() {
        return List.copyOf(deadlines.keySet());
    }

    private void schedule(long delayNanos) {
        if (!isScheduled) {
            isScheduled = true;
            loop.schedule(delayNanos, this::expire);
        }
    }

    private void expire() {
        isScheduled = false;
        List<T> expired = new ArrayList<>();
        for (Map.Entry<T, Long> one : deadlines.entrySet()) {
            long leftNanos = one.getValue() - loop.nowNanos();
            if (leftNanos > 0) {
                schedule(leftNanos);
                break;
            }
            expired.add(one.getKey());
        }
        expired.forEach(deadlines::remove);
        expired.forEach(onTimeout);
    }
}
