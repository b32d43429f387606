// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.tiering;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.broker.diagnostics.ProtectionCheck;
import io.varve.node.feature.FeatureContext;
import io.varve.node.metrics.Series;
import io.varve.proto.v1.ClusterCopy;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The active controller's last assessment of the copies of whole clusters, so that a scrape asks no other node. <i>Thread-safe.</i> */
final class ProtectionMetrics implements MultiCollector {
    private static final Set<String> DELIBERATE = Set.of("TOPIC_EXCLUDED", "TOPIC_NOT_SELECTED");
    private static final List<ClusterCopy> NONE =
            List.of(ClusterCopy.newBuilder().setName(ProtectionCheck.BACKUP).build());

    private final FeatureContext node;
    private final ProtectionCheck check;
    private volatile List<ClusterCopy> copies = NONE; // volatile: read by scrapes

    ProtectionMetrics(FeatureContext node, ProtectionCheck check) {
        this.node = node;
        this.check = check;
    }

    void refresh() {
        var unused = (node.isActiveController() ? check.copies() : CompletableFuture.completedFuture(NONE))
                .thenAccept(assessed -> copies = assessed);
    }

    @Override
    public MetricSnapshots collect() {
        var gaps = new Series(
                "varve_protection_gaps",
                "Problems of a whole-cluster backup or link, other than excluded topics; 0 except on the active controller.");
        var age = new Series(
                "varve_protection_restore_point_age_seconds",
                "Age of the newest point that a backup or link has in full; -1 if none is known, as on all nodes but the active controller.");
        for (ClusterCopy copy : copies) {
            Labels labels = Labels.of("copy", copy.getName());
            var problems = copy.getProblemsList().stream().filter(one -> !DELIBERATE.contains(one.getReason()));
            gaps.add(labels, copy.getWholeCluster() ? (double) problems.count() : 0);
            age.add(labels, copy.hasRestorePointAgeMs() ? copy.getRestorePointAgeMs() / 1000.0 : -1);
        }
        return new MetricSnapshots(gaps.gauge(), age.gauge());
    }
}
