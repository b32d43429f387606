// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.tiering;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.node.metrics.Series;
import io.varve.tiering.backup.Backups;
import java.util.function.Supplier;

/** The backups, as this node sees them. <i>Thread-safe.</i> */
public record BackupMetrics(Supplier<Backups.Status> status) implements MultiCollector {
    @Override
    public MetricSnapshots collect() {
        return new MetricSnapshots(Series.gauge(
                "varve_remote_checkpoint_age_seconds",
                "Age of the last checkpoint that was complete for all tiered topics; 0 except on the active controller.",
                status.get().checkpointAgeMillis() / 1000.0));
    }
}
