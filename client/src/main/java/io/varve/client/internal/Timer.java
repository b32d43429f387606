// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A single thread for scheduled tasks. It never runs the application's callbacks. <i>Thread-safe.</i> */
public final class Timer implements AutoCloseable {
    private final ScheduledThreadPoolExecutor executor;

    Timer(String name) {
        executor = new ScheduledThreadPoolExecutor(1, Daemons.named(name), (task, e) -> {});
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Runs a task after a delay. Tasks are discarded once the timer is closed. */
    public void after(long nanos, Runnable task) {
        executor.schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    /** Returns an executor for the timer's thread. Tasks are discarded once the timer is closed. */
    Executor now() {
        return executor;
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
