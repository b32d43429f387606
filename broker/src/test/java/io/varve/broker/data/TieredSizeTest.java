// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestRemoteLogs;
import io.varve.broker.fixture.TestRemoteLogs.Remote;
import io.varve.broker.inspection.LeaderDescriptions;
import io.varve.proto.v1.PartitionTiers;
import io.varve.replication.Partition;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class TieredSizeTest {
    private static final long BATCH = TestBatch.of(1, 100).length;

    @Test
    void shouldCountEachRecordOnceWhicheverTiersHaveIt(@TempDir Path path) {
        var setup = new TestDataPlane.Setup();
        setup.tiering = TestRemoteLogs.SETTINGS;
        try (var node = new TestDataPlane(path, setup)) {
            Partition partition = node.partition(0);
            Remote remote = setup.remote.of(partition);
            node.fill(0, 10, 100);
            remote.upload(2);
            remote.sizeBytes = 30 * BATCH;
            assertThat(tiers(node).getTotalSizeBytes())
                    .as("a log that is entirely on disk, whatever else the store has")
                    .isEqualTo(10 * BATCH);

            setup.remote.offload(partition, 4).upload(7);
            remote.sizeBytes = 7 * BATCH;
            assertThat(tiers(node).getLocalStartOffset()).isEqualTo(4);
            assertThat(tiers(node).getTotalSizeBytes()).isEqualTo(10 * BATCH);

            remote.isKnown = false;
            assertThat(tiers(node).hasTotalSizeBytes()).isFalse();
        }
    }

    private static PartitionTiers tiers(TestDataPlane node) {
        return LeaderDescriptions.tiers(
                node.image.get().topic(TestDataPlane.NAME).orElseThrow(),
                node.partition(0).tierStatus().orElseThrow(),
                Duration.ofMinutes(5));
    }
}
