// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.schemas;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.node.metrics.Series;
import io.varve.schemas.core.RegistryState;
import io.varve.schemas.log.LogTail;

/** This node's copy of the schema registry. Its requests are counted with all other calls. <i>Thread-safe.</i> */
public record SchemaMetrics(LogTail tail, long limitBytes) implements MultiCollector {
    @Override
    public MetricSnapshots collect() {
        LogTail.Copy copy = tail.copy();
        RegistryState state = copy.state();
        return new MetricSnapshots(
                gauge(
                        "versions",
                        "Schema versions on this node, including soft-deleted ones.",
                        state.versions().size()),
                gauge("memory_bytes", "Estimated heap that the schema registry takes.", (double) state.heapBytes()),
                gauge("memory_limit_bytes", "Heap of the schema registry at which registration stops.", (double)
                        limitBytes),
                gauge(
                        "skipped_records",
                        "Records of the registry's topic that this node cannot use.",
                        state.skipped().size()),
                gauge(
                        "lag_seconds",
                        "Time since this node last reached the end of the registry's topic; 0 if there is none.",
                        copy.topic() == null ? 0 : tail.lagMillis() / 1000.0));
    }

    private static GaugeSnapshot gauge(String name, String help, double value) {
        return Series.gauge("varve_schema_" + name, help, value);
    }
}
