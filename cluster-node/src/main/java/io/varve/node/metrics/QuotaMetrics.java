// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.broker.quota.QuotaType;
import io.varve.broker.quota.ThrottledClients;
import io.varve.broker.quota.ThrottledClients.Throttled;
import java.util.List;

/** Exports the throttle time that quotas have caused, in total and for a bounded number of clients. <i>Thread-safe.</i> */
public record QuotaMetrics(ThrottledClients throttled) implements MultiCollector {

    @Override
    public MetricSnapshots collect() {
        return new MetricSnapshots(
                new Series(
                                "varve_quota_throttle_seconds",
                                "Time for which clients were throttled by this type of quota.")
                        .add(
                                List.of(QuotaType.values()),
                                type -> Labels.of("quota", type.key()),
                                throttled::totalSeconds)
                        .counter(),
                new Series(
                                "varve_quota_client_throttle_seconds",
                                "Throttle time that a client has caused; present for at most 100 clients, until each has"
                                        + " kept its quota for ten minutes.")
                        .add(throttled.recent(), QuotaMetrics::labels, Throttled::seconds)
                        .counter());
    }

    private static Labels labels(Throttled client) {
        return Labels.of(
                "quota", client.limit().type().key(), "principal", client.principal(), "client_id", client.clientId());
    }
}
