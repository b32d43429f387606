// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.internal.Timer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;

/**
 * Runs tasks in order within a lane, and different lanes in parallel. A lane exists only while it has tasks, and holds no thread during a
 * backoff. <i>Thread-safe.</i>
 */
final class Lanes {
    /** A task, which may take several attempts. */
    interface Work {
        /** The result of a task's last attempt. */
        long FINISHED = -1;

        /** Returns how long to pause before the next attempt, or {@link #FINISHED}. Must not throw. */
        long attempt();
    }

    private final ExecutorService threads;
    private final Timer timer;
    private final Map<Object, ArrayDeque<Work>> lanes = new HashMap<>(); // guarded by this

    Lanes(ExecutorService threads, Timer timer) {
        this.threads = threads;
        this.timer = timer;
    }

    /** @param lane a key that is equal for tasks that must run in order */
    void add(Object lane, Work work) {
        boolean first;
        synchronized (this) {
            ArrayDeque<Work> waiting = lanes.computeIfAbsent(lane, l -> new ArrayDeque<>(2));
            waiting.add(work);
            first = waiting.size() == 1;
        }
        if (first) {
            threads.execute(() -> attempt(lane, work));
        }
    }

    private void attempt(Object lane, Work work) {
        long pauseNanos = work.attempt();
        if (pauseNanos != Work.FINISHED) {
            timer.after(pauseNanos, () -> threads.execute(() -> attempt(lane, work)));
            return;
        }
        Work next;
        synchronized (this) {
            ArrayDeque<Work> waiting = lanes.getOrDefault(lane, new ArrayDeque<>());
            waiting.poll();
            next = waiting.peek();
            if (next == null) {
                lanes.remove(lane);
            }
        }
        if (next != null) {
            threads.execute(() -> attempt(lane, next));
        }
    }
}
