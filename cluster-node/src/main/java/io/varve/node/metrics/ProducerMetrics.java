// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.replication.producer.ProducerMemory;

/** Shows how many producers were evicted for lack of memory. <i>Thread-safe.</i> */
public final class ProducerMetrics implements MultiCollector {
    private final ProducerMemory memory;

    public ProducerMetrics(ProducerMemory memory) {
        this.memory = memory;
    }

    @Override
    public MetricSnapshots collect() {
        return new MetricSnapshots(CounterSnapshot.builder()
                .name("varve_producer_evictions")
                .help("Producers that a replica forgot for lack of memory, after producer.min.idle.ms (idle) or"
                        + " before it (early). A retry of a producer that was evicted early can be stored twice.")
                .dataPoint(point("idle", memory.evictedIdle()))
                .dataPoint(point("early", memory.evictedEarly()))
                .build());
    }

    private static CounterDataPointSnapshot point(String kind, long entries) {
        return CounterDataPointSnapshot.builder()
                .labels(Labels.of("kind", kind))
                .value(entries)
                .build();
    }
}
