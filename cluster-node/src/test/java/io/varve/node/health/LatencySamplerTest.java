// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.LatencyReport;
import io.varve.metadata.LatencyReport.Quantiles;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LatencySamplerTest {
    private static final long SECOND = 1_000_000_000L;

    private final List<CompletableFuture<Void>> flushes = new ArrayList<>();
    private MetadataImage image = MetadataImage.EMPTY.plus(node(1)).plus(node(2));

    private Map<Integer, Long> roundTrips = Map.of(2, 7L);
    private long now;
    private final LatencySampler sampler =
            new LatencySampler(() -> now, this::flush, () -> CompletableFuture.completedFuture(null), () -> roundTrips);

    private static BrokerRecord node(int id) {
        var identity = new BrokerImage.Identity(new UUID(0, id), new UUID(1, id));
        return new BrokerRecord(new BrokerImage(
                id,
                id,
                identity,
                List.of(),
                "",
                FeatureRange.SUPPORTED,
                new BrokerImage.Liveness(false, false, id),
                List.of()));
    }

    private CompletableFuture<Void> flush() {
        var flush = new CompletableFuture<Void>();
        flushes.add(flush);
        return flush;
    }

    private Optional<LatencyReport> sample(int times, long flushNanos) {
        for (int i = 0; i < times; i++) {
            now += flushNanos;
            flushes.forEach(flush -> flush.complete(null));
            now += SECOND - flushNanos;
            sampler.sample(image);
        }
        return sampler.report();
    }

    @Test
    void shouldCallALatencySustainedOnlyAfterEightSamplesAndUntilItEnds() {
        assertThat(sample(10, 1)).isEmpty();
        assertThat(sample(7, 150).orElseThrow().disk()).isEqualTo(new Quantiles(1, 150));
        assertThat(sample(1, 150).orElseThrow().disk()).isEqualTo(new Quantiles(150, 150));
        assertThat(sample(1, 1).orElseThrow().disk()).isEqualTo(new Quantiles(1, 150));
    }

    @Test
    void shouldReportAFlushThatHangsWithoutStartingAnother() {
        for (; now <= 10 * SECOND; now += SECOND) {
            sampler.sample(image);
        }
        assertThat(sampler.report().orElseThrow().disk().sustainedNanos()).isEqualTo(3 * SECOND);
        assertThat(flushes).hasSize(1);
    }

    @Test
    void shouldForgetALinkThatNoLongerAnswers() {
        assertThat(sample(11, 1).orElseThrow().links()).containsExactly(new LatencyReport.Link(2, new Quantiles(7, 7)));
        roundTrips = Map.of();
        assertThat(sample(2, 1).orElseThrow().links()).isEmpty();
    }
}
