// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.health.NodeHealth;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Shows how the node's periodic tasks go: one that fails is in the node's health until it works again, and every failure is counted. <i>Thread-safe.</i>
 */
public final class TaskHealth implements TaskWatch {

    /** The reason under which a failing task is told. */
    public static final String REASON = "TASK_FAILED";

    private final NodeHealth health;
    private final Set<String> failing = ConcurrentHashMap.newKeySet();
    private final LongAdder failures = new LongAdder();

    public TaskHealth(NodeHealth health) {
        this.health = health;
    }

    @Override
    public void ran(String task, @Nullable Throwable failure) {
        if (failure != null) {
            failing.add(task);
            failures.increment();
            health.warn(
                    "task " + task,
                    REASON,
                    "the periodic task '%s' failed and will be retried: %s".formatted(task, sentence(failure)));
        } else if (failing.remove(task)) {
            health.clear("task " + task);
        }
    }

    @Override
    public void broke(String timer, Throwable failure) {
        failures.increment();
    }

    /** Tasks whose last run failed. */
    public int failing() {
        return failing.size();
    }

    /** Runs that failed since the start, of tasks that come again and of single events. */
    public long failures() {
        return failures.sum();
    }

    /** Our own exceptions say it in words; of others the class says more than the message. */
    private static String sentence(Throwable failure) {
        String message = failure.getMessage();
        boolean ours = failure.getClass().getName().startsWith("io.varve.");
        return ours && message != null ? message : failure.toString();
    }
}
