// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.runtime;

import org.jspecify.annotations.Nullable;

/** Observes the tasks of a {@link SteadyTimer}. It is called on the timer's thread and must not block. */
public interface TaskWatch {

    /** Ignores every event, so failures are only logged. */
    TaskWatch NONE = new TaskWatch() {
        @Override
        public void ran(String task, @Nullable Throwable failure) {}

        @Override
        public void broke(String timer, Throwable failure) {}
    };

    /**
     * Called after each run of a periodic task.
     *
     * @param task the task's human-readable name
     * @param failure what the task threw, or null if it succeeded
     */
    void ran(String task, @Nullable Throwable failure);

    /** Called when a one-time task has thrown. The timer keeps running. */
    void broke(String timer, Throwable failure);
}
