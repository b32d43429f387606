// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.varve.mirror.MirrorLinks.Sample;
import io.varve.mirror.fetch.core.FetchTotals;
import java.util.List;
import org.junit.jupiter.api.Test;

class MirrorMetricsTest {
    @Test
    void shouldReportWritesToTheSourceWhenNoMirrorTopicIsLeft() { // X21
        var metrics = new MirrorMetrics(() -> List.of(new Sample("old", FetchTotals.NONE, -1, 7)));

        assertThat(metrics.collect().stream())
                .filteredOn(
                        metric -> metric.getMetadata().getName().equals("varve_mirror_source_writes_after_promotion"))
                .flatExtracting(MetricSnapshot::getDataPoints)
                .extracting(point -> ((GaugeDataPointSnapshot) point).getValue())
                .containsExactly(7.0);
    }
}
