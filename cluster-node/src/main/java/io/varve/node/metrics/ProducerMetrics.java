// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.replication.producer.ProducerMemory;

/** Shows how many producers were evicted for lack of memory. <i>Thread-safe.</i> */
public record ProducerMetrics(ProducerMemory memory) implements MultiCollector {

    @Override
    public MetricSnapshots collect() {
        return new MetricSnapshots(new Series(
                        "varve_producer_evictions",
                        "Producers that a replica forgot for lack of memory, after producer.min.idle.ms (idle) or"
                                + " before it (early). A retry of a producer that was evicted early can be stored twice.")
                .add(Labels.of("kind", "idle"), memory.evictedIdle())
                .add(Labels.of("kind", "early"), memory.evictedEarly())
                .counter());
    }
}
