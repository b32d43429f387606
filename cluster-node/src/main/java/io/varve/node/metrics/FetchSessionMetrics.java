// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.broker.data.FetchSessionMemory;

/** Exports the number and the memory of Kafka consumers' fetch sessions. <i>Thread-safe.</i> */
public record FetchSessionMetrics(FetchSessionMemory memory) implements MultiCollector {

    @Override
    public MetricSnapshots collect() {
        FetchSessionMemory.Usage usage = memory.usage();
        return new MetricSnapshots(
                Series.gauge("varve_fetch_sessions", "Open fetch sessions of Kafka consumers.", usage.sessions()),
                Series.gauge(
                        "varve_fetch_session_used_bytes",
                        "State memory that is charged to fetch sessions.",
                        usage.usedBytes()),
                Series.gauge(
                        "varve_fetch_session_limit_bytes",
                        "State memory that fetch sessions may take now.",
                        usage.limitBytes()),
                Series.counter(
                        "varve_fetch_session_refusals",
                        "Fetches that got no session for lack of memory.",
                        usage.refusals()),
                Series.counter(
                        "varve_fetch_session_evictions",
                        "Fetch sessions evicted as unused or for lack of memory.",
                        usage.evictions()));
    }
}
