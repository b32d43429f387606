// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.broker.data.FetchSessionMemory;

/** Exports the number and the memory of Kafka consumers' fetch sessions. <i>Thread-safe.</i> */
public record FetchSessionMetrics(FetchSessionMemory memory) implements MultiCollector {

    @Override
    public MetricSnapshots collect() {
        FetchSessionMemory.Usage usage = memory.usage();
        return new MetricSnapshots(
                new Series("varve_fetch_sessions", "Open fetch sessions of Kafka consumers.")
                        .add(Labels.EMPTY, usage.sessions())
                        .gauge(),
                new Series("varve_fetch_session_used_bytes", "State memory that is charged to fetch sessions.")
                        .add(Labels.EMPTY, usage.usedBytes())
                        .gauge(),
                new Series("varve_fetch_session_limit_bytes", "State memory that fetch sessions may take now.")
                        .add(Labels.EMPTY, usage.limitBytes())
                        .gauge(),
                new Series("varve_fetch_session_refusals", "Fetches that got no session for lack of memory.")
                        .add(Labels.EMPTY, usage.refusals())
                        .counter(),
                new Series("varve_fetch_session_evictions", "Fetch sessions evicted as unused or for lack of memory.")
                        .add(Labels.EMPTY, usage.evictions())
                        .counter());
    }
}
