// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.health.NodeHealth;
import io.varve.node.upkeep.TaskHealth;
import org.junit.jupiter.api.Test;

class NodeGaugesTest {

    /** The registry holds the sources of its counters only weakly. */
    @Test
    void shouldGoOnCountingAfterAGarbageCollection() {
        TaskHealth tasks = new TaskHealth(new NodeHealth());
        try (NodeMetrics metrics = new NodeMetrics(1, "test")) {
            new NodeGauges(metrics.registry()).bindTasks(tasks);
            assertThat(metrics.scrape()).contains("varve_task_failures_total 0.0");

            System.gc();
            tasks.ran("retention", new IllegalStateException("once"));

            assertThat(metrics.scrape()).contains("varve_task_failures_total 1.0", "varve_tasks_failing 1.0");
        }
    }
}
