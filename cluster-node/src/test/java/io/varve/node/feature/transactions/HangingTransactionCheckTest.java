// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.loop.Ages;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.TopicMode;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import io.varve.storage.Durability;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class HangingTransactionCheckTest {
    private static final UUID ID = new UUID(1, 1);
    private static final MetadataImage IMAGE =
            MetadataImage.EMPTY.plus(new MetadataRecord.TopicRecord(ID, "orders", new TreeMap<>(), Durability.FLUSHED));

    private final NodeHealth health = new NodeHealth();
    private final HangingTransactionCheck check = new HangingTransactionCheck(health, Duration.ofMinutes(1));

    private static NamedPartition orders(int partition) {
        return new NamedPartition("orders", partition);
    }

    @Test
    void shouldWarnFromFiveMinutesAfterTheLongestTimeoutUntilTheTransactionEnds() {
        var open = Map.of(orders(0), 1_000L, orders(3), 0L, orders(4), 300_000L);

        check.update(open, IMAGE, Ages.at(360_000));
        assertThat(health.warnings()).isEmpty();

        check.update(open, IMAGE, Ages.at(400_000));
        assertThat(health.warnings()).singleElement().satisfies(warning -> {
            assertThat(warning.reason()).isEqualTo(HealthReason.HANGING_TRANSACTION);
            assertThat(warning.message()).contains("orders:3 for 400 s", "timeout is 60 s", "2 partitions");
        });
        assertThat(health.isReady()).isTrue();

        check.update(Map.of(), IMAGE, Ages.at(400_000));
        assertThat(health.warnings()).isEmpty();
    }

    @Test
    void shouldLeaveOutAMirrorButNotADemotedTopic() {
        var open = Map.of(orders(0), 0L);

        check.update(
                open,
                IMAGE.plus(new MetadataRecord.TopicModeRecord(ID, TopicMode.mirror("old", ID, 1))),
                Ages.at(400_000));
        assertThat(health.warnings()).isEmpty();

        check.update(open, IMAGE.plus(new MetadataRecord.TopicModeRecord(ID, TopicMode.readOnly(1))), Ages.at(400_000));
        assertThat(health.warnings()).hasSize(1);
    }
}
