// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.broker.data.RackTraffic;

/** Shows how much of what consumers read crosses racks. <i>Thread-safe.</i> */
public record RackMetrics(RackTraffic traffic) implements MultiCollector {

    @Override
    public MetricSnapshots collect() {
        Series counter = new Series(
                "varve_consumer_read_bytes",
                "Bytes of batches read for consumers, by the role of the replica (leader, follower)"
                        + " and by the consumer's rack compared with this node's (same, other, unknown).");
        for (RackTraffic.Path path : RackTraffic.Path.values()) {
            counter.add(Labels.of("replica", path.replica, "client_rack", path.rack), traffic.bytes(path));
        }
        return new MetricSnapshots(counter.counter());
    }
}
