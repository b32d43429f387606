// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.progress.ProgressView;
import io.varve.metadata.progress.Wait;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class StallMetricsTest {

    @Test
    void aNodeReportsTheMarkOfAnotherInsteadOfItsOwnWaitForThatNode() {
        var id = new UUID(3, 3);
        var third = new BrokerImage(
                3,
                1,
                new BrokerImage.Identity(id, id),
                List.of(),
                "",
                FeatureRange.SUPPORTED,
                new BrokerImage.Liveness(false, false, 1),
                List.of());
        var marked = third.withSlowness(Optional.of(Slowness.ofStall(Cause.DISK, "storage directory", 1)));

        assertThat(stalled(marked)).containsExactly("varve_node_stalled{cause=\"disk\",stalled_node=\"3\"} 1.0");
        assertThat(stalled(third)).containsExactly("varve_node_stalled{cause=\"link\",stalled_node=\"1\"} 1.0");
    }

    private static List<String> stalled(BrokerImage other) {
        var wait = new Wait(Cause.LINK, "replication link to node 3", TimeUnit.SECONDS.toNanos(9));
        var view = new ProgressView(ProgressView.Contact.CONNECTED, false, List.of(wait), Optional.empty());
        try (NodeMetrics metrics = new NodeMetrics(1, "test")) {
            metrics.collect(new StallMetrics(1, () -> MetadataImage.EMPTY.plus(new BrokerRecord(other)), () -> view));
            return metrics.scrape()
                    .lines()
                    .filter(line -> line.startsWith("varve_node_stalled") && line.endsWith("1.0"))
                    .toList();
        }
    }
}
