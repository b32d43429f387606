// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.broker.diagnostics.StallProblems;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.progress.ProgressView;
import io.varve.metadata.progress.Stall;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The stalls that this node knows of. Every node reports those of the others, because a stalled node may lack its own mark or fail to
 * answer a scrape. <i>Thread-safe.</i>
 */
public record StallMetrics(int nodeId, Supplier<MetadataImage> image, Supplier<ProgressView> progress)
        implements MultiCollector {

    @Override
    public MetricSnapshots collect() {
        ProgressView view = progress.get();
        Map<Labels, Integer> rows = new HashMap<>();
        for (BrokerImage node : image.get().brokers().values()) {
            node.liveness()
                    .slowness()
                    .filter(Slowness::isStall)
                    .or(() -> view.stall()
                            .filter(stall -> stall.nodeId() == node.id())
                            .map(Stall::mark))
                    .filter(mark -> !node.fenced())
                    .ifPresent(mark -> rows.put(labels(node.id(), mark.cause()), 1));
        }
        // A healthy node waits on its link to a stalled one.
        StallProblems.longWait(view)
                .filter(wait -> wait.cause() != Cause.LINK || rows.isEmpty())
                .ifPresent(wait -> rows.put(labels(nodeId, wait.cause()), 1));
        for (Cause cause : Cause.values()) {
            rows.putIfAbsent(labels(nodeId, cause), 0);
        }
        Series stalled = new Series(
                "varve_node_stalled",
                "1 while this node knows that the labelled node is stalled, by cause (disk, link, thread or metadata).");
        rows.forEach((labels, value) -> stalled.add(labels, value));
        return MetricSnapshots.of(stalled.gauge());
    }

    private static Labels labels(int node, Cause cause) {
        return Labels.of("cause", cause.name().toLowerCase(Locale.ROOT), "stalled_node", Integer.toString(node));
    }
}
