// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.broker.data.RackTraffic;

/** Shows how much of what consumers read crosses racks. <i>Thread-safe.</i> */
public final class RackMetrics implements MultiCollector {
    private final RackTraffic traffic;

    public RackMetrics(RackTraffic traffic) {
        this.traffic = traffic;
    }

    @Override
    public MetricSnapshots collect() {
        CounterSnapshot.Builder counter = CounterSnapshot.builder()
                .name("varve_consumer_read_bytes")
                .help("Bytes of batches read for consumers, by the role of the replica (leader, follower)"
                        + " and by the consumer's rack compared with this node's (same, other, unknown).");
        for (RackTraffic.Path path : RackTraffic.Path.values()) {
            counter.dataPoint(CounterDataPointSnapshot.builder()
                    .labels(Labels.of("replica", path.replica, "client_rack", path.rack))
                    .value(traffic.bytes(path))
                    .build());
        }
        return new MetricSnapshots(counter.build());
    }
}
