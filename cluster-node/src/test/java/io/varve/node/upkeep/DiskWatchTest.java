// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.config.DiskConfig;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import io.varve.replication.DiskShortage;
import io.varve.storage.CompactionSpace.Reservation;
import io.varve.storage.LogException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskWatchTest {

    private final NodeHealth health = new NodeHealth();
    private final List<Optional<DiskShortage>> notifications = new ArrayList<>();
    private final DiskWatch disk = new DiskWatch(
            new DiskConfig(2000, 800, Duration.ofSeconds(1)), 7, Path.of("/var/lib/varve"), health, notifications::add);

    @Test
    void shouldWarnBelowTheSoftAndRefuseBelowTheHardWatermark() {
        disk.update(1999);
        assertThat(disk.refusal()).isNull();
        assertThat(health.warnings()).singleElement().extracting("reason").isEqualTo(HealthReason.DISK_NEARLY_FULL);

        disk.update(799);
        assertThat(health.warnings()).singleElement().extracting("reason").isEqualTo(HealthReason.DISK_FULL);
        assertThat(health.isReady()).as("reads go on").isTrue();
    }

    @Test
    void shouldStopHeldPartitionsBeforeItThrottlesAnyProducer() {
        disk.update(3000);
        assertThat(disk.isNearlyFull()).isFalse();

        disk.update(2999);
        assertThat(disk.isNearlyFull()).isTrue();
        assertThat(disk.throttleMillis()).isZero();
    }

    @Test
    void shouldNameTheNodeDirectoryAndFreeBytesInARefusal() {
        disk.update(799);

        assertThat(disk.refusal())
                .isEqualTo("node 7: the disk of /var/lib/varve has 799 bytes free and refuses appends"
                        + " until 900 bytes are free, an eighth more than disk.watermark.hard.bytes");
        disk.update(100);
        assertThat(disk.refusal()).contains(" 100 bytes free");
    }

    @Test
    void shouldTakeAppendsAgainOnlyWithSomeRoomAboveTheHardWatermark() {
        disk.update(10);
        disk.update(899);
        assertThat(disk.refusal()).isNotNull();

        disk.update(900);
        assertThat(disk.now().state()).isEqualTo(DiskWatch.State.SOFT);

        disk.update(2000);
        assertThat(disk.now().state()).isEqualTo(DiskWatch.State.OK);
        assertThat(health.warnings()).isEmpty();
    }

    @Test
    void shouldNotifyOnceWhenAppendsStopAndOnceWhenTheyResume() {
        disk.update(799);
        disk.update(700);
        assertThat(notifications)
                .singleElement()
                .isEqualTo(Optional.of(
                        new DiskShortage(health.warnings().get(0).message().replace("700", "799"), false)));

        disk.update(5000);
        assertThat(notifications).hasSize(2).endsWith(Optional.<DiskShortage>empty());
    }

    @Test
    void shouldNameTheThresholdAtWhichARecoveringDiskResumes() {
        var large = new DiskWatch(
                new DiskConfig(2L << 30, 1L << 30, Duration.ofSeconds(1)), 7, Path.of("/data"), health, shortage -> {});
        large.update(0);
        large.update(1_172_312_064);
        assertThat(large.refusal())
                .contains("has 1,172,312,064 bytes free and refuses appends until 1,207,959,552 bytes are free");
        large.update(900 << 20);
        assertThat(large.refusal()).contains("has 900 MiB free and refuses appends until 1.1 GiB are free");
    }

    @ParameterizedTest
    @CsvSource({"799, 600, 700", "200, 150, 175"})
    void shouldLetInternalTopicsUseAQuarterOfWhatRemains(long remaining, long floor, long resumes) { // H14
        disk.update(remaining);
        disk.update(floor);
        assertThat(stopsInternalTopics()).isFalse();
        disk.update(floor - 1);
        assertThat(stopsInternalTopics()).isTrue();
        assertThat(disk.refusal()).contains("even to internal topics");
        disk.update(resumes - 1);
        assertThat(stopsInternalTopics()).isTrue();
        disk.update(resumes);
        assertThat(stopsInternalTopics()).isFalse();
    }

    @Test
    void shouldStopInternalTopicsAtOnceOnADiskWithoutSpace() {
        disk.update(0);
        assertThat(stopsInternalTopics()).isTrue();
    }

    @Test
    void shouldNotStopInternalTopicsForTemporaryFiles() { // H16
        disk.update(799);
        try (Reservation reservation = disk.reserve(300)) {
            assertThat(reservation).isNotNull();
            disk.update(499);
            assertThat(stopsInternalTopics()).isFalse();
        }
    }

    @Test
    void shouldReserveOnlyHalfOfWhatRemainsBelowTheHardWatermark() { // H16
        disk.update(1000);
        assertThat(disk.reservableBytes()).isEqualTo(600);
        disk.update(300);
        assertThat(disk.reserve(151)).isNull();
        try (Reservation reservation = disk.reserve(100)) {
            assertThat(reservation).isNotNull();
            assertThat(disk.reservableBytes()).isEqualTo(50);
        }
        assertThat(disk.reservableBytes()).isEqualTo(150);
    }

    private boolean stopsInternalTopics() {
        return notifications.get(notifications.size() - 1).orElseThrow().stopsInternalTopics();
    }

    @Test
    void shouldThrottleMoreAsFreeSpaceShrinks() {
        disk.update(2000);
        assertThat(disk.throttleMillis()).isZero();
        disk.update(1700);
        assertThat(disk.throttleMillis()).isEqualTo(250);
        disk.update(1100);
        assertThat(disk.throttleMillis()).isEqualTo(750);
        disk.update(800);
        assertThat(disk.throttleMillis()).isEqualTo(1000);
        disk.update(1);
        assertThat(disk.throttleMillis()).isEqualTo(1000);
    }

    @Test
    void shouldStayOfflineOnceAWriteFailedHoweverMuchIsFree() {
        disk.failed(new LogException(LogException.Kind.IO, "log a-0: write at 5 failed: Input/output error"));
        disk.update(5000);

        assertThat(disk.now().state()).isEqualTo(DiskWatch.State.OFFLINE);
        assertThat(disk.now().message()).contains("node 7", "/var/lib/varve", "write at 5", "Input/output error");
        assertThat(health.isAlive()).as("only a restart can help").isFalse();
        assertThat(health.problems()).singleElement().extracting("reason").isEqualTo("KAFKA_STORAGE_ERROR");
    }

    @Test
    void shouldBeFullForAllTopicsWhileTheDiskRefusesWritesDespiteFreeBytes() { // H14
        disk.update(1 << 20, Optional.of("Disk quota exceeded"));

        assertThat(disk.refusal()).contains("/var/lib/varve", "Disk quota exceeded");
        assertThat(health.warnings()).singleElement().extracting("reason").isEqualTo(HealthReason.DISK_FULL);
        disk.update(1 << 20, Optional.empty());
        assertThat(notifications).hasSize(2).endsWith(Optional.empty());
        assertThat(notifications.getFirst().orElseThrow())
                .extracting("stopsInternalTopics")
                .isEqualTo(true);
    }
}
