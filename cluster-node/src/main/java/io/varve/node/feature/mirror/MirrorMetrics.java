// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.mirror;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.mirror.MirrorLinks.Sample;
import io.varve.node.metrics.Series;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** The mirror links, as this node sees them. A cluster without links has none of these metrics. <i>Thread-safe.</i> */
public record MirrorMetrics(Supplier<List<Sample>> samples) implements MultiCollector {
    @Override
    public MetricSnapshots collect() {
        List<Sample> all = samples.get();
        List<Sample> coordinated =
                all.stream().filter(link -> link.checkpointAgeMillis() >= 0).toList();
        // X21: a link whose topics are all promoted has no checkpoint age.
        List<Sample> watched = all.stream()
                .filter(link -> link.checkpointAgeMillis() >= 0 || link.sourceWritesAfterPromotion() > 0)
                .toList();
        return new MetricSnapshots(
                series(
                                "copied_bytes",
                                "Bytes of batches that this node has copied from the link's source and committed.",
                                all,
                                link -> link.copy().copiedBytes())
                        .counter(),
                series(
                                "skipped_offsets",
                                "Offsets that the source deleted before this node could copy them.",
                                all,
                                link -> link.copy().skippedOffsets())
                        .counter(),
                series(
                                "source_errors",
                                "Failures of this node's requests for the source's records, leaders and offsets.",
                                all,
                                link -> link.copy().sourceErrors())
                        .counter(),
                series(
                                "lag_offsets",
                                "Offsets that the source has reported and that the mirror partitions led by this node lack.",
                                all,
                                link -> link.copy().lagOffsets())
                        .gauge(),
                series(
                                "lag_seconds",
                                "Longest time since a mirror partition led by this node had all of the source's records;"
                                        + " paused topics do not count.",
                                all,
                                link -> link.copy().lagMillis() / 1000.0)
                        .gauge(),
                series(
                                "paused_topics",
                                "Mirror topics of the link that are paused; every node reports all of them.",
                                all,
                                link -> link.copy().pausedTopics())
                        .gauge(),
                series(
                                "checkpoint_age_seconds",
                                "Age of the group offsets that the link has copied last; only the link's coordinator"
                                        + " reports it.",
                                coordinated,
                                link -> link.checkpointAgeMillis() / 1000.0)
                        .gauge(),
                series(
                                "source_writes_after_promotion",
                                "Offsets that the source's topics have gained since they were promoted; only"
                                        + " the link's coordinator reports it.",
                                watched,
                                Sample::sourceWritesAfterPromotion)
                        .gauge());
    }

    private static Series series(String name, String help, List<Sample> links, ToDoubleFunction<Sample> value) {
        return new Series("varve_mirror_" + name, help).add(links, link -> Labels.of("link", link.link()), value);
    }
}
