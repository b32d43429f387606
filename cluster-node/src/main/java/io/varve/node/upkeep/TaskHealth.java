// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Counts the failures of the node's periodic tasks. A failed task is a health warning until it succeeds again. <i>Thread-safe.</i> */
public final class TaskHealth implements TaskWatch {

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
                    HealthReason.TASK_FAILED,
                    "the periodic task '%s' failed and will be retried: %s".formatted(task, describe(failure)));
        } else if (failing.remove(task)) {
            health.clear("task " + task);
        }
    }

    @Override
    public void broke(String timer, Throwable failure) {
        failures.increment();
    }

    /** Returns the number of tasks whose last run failed. */
    public int failing() {
        return failing.size();
    }

    /** Returns how often periodic tasks and single events have failed since the start. */
    public long failures() {
        return failures.sum();
    }

    /** Describes a failure. Varve's messages explain themselves, but other exceptions need their class name. */
    private static String describe(Throwable failure) {
        String message = failure.getMessage();
        boolean ours = failure.getClass().getName().startsWith("io.varve.");
        return ours && message != null ? message : failure.toString();
    }
}
