// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.node.config.ScrubConfig;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.replication.MissingSnapshots;
import io.varve.storage.Chunk;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.DirectorySettings;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.testkit.SimFs;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ScrubberTest {
    private static final Path ROOT = Path.of("/data");
    private static final Duration WEEK = Duration.ofDays(7);
    private static final int LOGS = 3;
    private static final int BATCHES = 12;

    private final SimFs files = new SimFs(1);
    private final NodeHealth health = new NodeHealth();
    private final List<Long> snapshotsAskedFrom = new ArrayList<>();
    private Instant now = Instant.parse("2027-01-01T00:00:00Z");
    private long rate = Long.MAX_VALUE;
    private DataDirectory directory;
    private Scrubber scrubber;
    private long sealedBytes;

    @BeforeEach
    void write() throws LogException {
        DataDirectory.format(files, ROOT, new DirectoryIdentity(new UUID(1, 1), 1, new UUID(2, 2), 1));
        directory = DataDirectory.open(files, ROOT, DirectorySettings.of(Runnable::run));
        for (int partition = 0; partition < LOGS; partition++) {
            PartitionLog log = directory.create(new LogId(new UUID(7, 7), partition), LogSettings.DEFAULT);
            for (int i = 0; i < BATCHES; i++) {
                BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 20);
                builder.tryAppend(1, (byte[]) null, new byte[100], List.of());
                Chunk chunk = Chunk.copyOf(builder.build(-1, (short) -1, -1), UnpooledByteBufAllocator.DEFAULT);
                chunk.assign(i, 1);
                log.stage(chunk);
                log.roll().join();
            }
            log.checkpointHighWatermark(BATCHES);
            sealedBytes += log.sizeBytes();
        }
        scrubber = scrubber();
    }

    @AfterEach
    void close() throws LogException {
        directory.close();
    }

    @Test
    void shouldReadEachBatchOnceInAPassThatRestartsInterrupt() throws LogException { // H4
        long read = 0;
        for (int restarts = 0; scrubber.passes() == 0; restarts++) {
            assertThat(restarts).isLessThan(LOGS * BATCHES);
            restart();
            for (int i = 0; i < 5; i++) {
                scrubber.step(Math.min(rate, 1 << 20));
            }
            read += scrubber.bytes();
        }

        assertThat(read).isEqualTo(sealedBytes);
    }

    @Test
    void shouldStartItsPassesAtDifferentLogs() throws LogException { // H4
        Set<LogId> first = new HashSet<>();
        for (int pass = 0; pass < 20; pass++) {
            scrubber.step(Math.min(rate, 1 << 20));
            first.add(directory.scrubPosition().log());
            finishPass();
            now = now.plus(WEEK);
            restart();
        }

        assertThat(first).isEqualTo(directory.logs().keySet());
    }

    @Test
    void shouldContinuePastHolesAndCountTheirLogOnce() throws LogException { // H4
        List<Path> segments = files.files().keySet().stream()
                .filter(file -> file.toString().endsWith(".log"))
                .sorted()
                .toList();
        long batchBytes = sealedBytes / (LOGS * BATCHES);
        files.flipBit(segments.get(1), 8 * (batchBytes - 10));
        files.flipBit(segments.get(5), 8 * (batchBytes - 10));

        finishPass();

        assertThat(scrubber.damaged()).isOne();
        assertThat(scrubber.bytes()).isEqualTo(sealedBytes - 2 * batchBytes);
    }

    @Test
    void shouldSaveItsPositionEveryMinute() throws LogException {
        scrubber.step(Math.min(rate, 1 << 20));
        scrubber.step(Math.min(rate, 1 << 20));
        assertThat(directory.scrubPosition().offset()).isZero();

        now = now.plusSeconds(60);
        scrubber.step(Math.min(rate, 1 << 20));

        assertThat(directory.scrubPosition().offset()).isEqualTo(1);
    }

    @Test
    void shouldContinueItsPauseAfterARestart() throws LogException {
        finishPass();
        now = now.plus(WEEK).minusSeconds(1);
        restart();

        assertThat(scrubber.step(Math.min(rate, 1 << 20)).pause()).isEqualTo(Duration.ofSeconds(1));
        assertThat(scrubber.logsLeft()).isZero();

        now = now.plusSeconds(1);
        scrubber.step(Math.min(rate, 1 << 20));
        assertThat(scrubber.logsLeft()).isEqualTo(LOGS);
    }

    @Test
    void shouldWarnWhileAPassTakesMoreThanAWeekUnlessItIsDisabled() throws LogException {
        scrubber.step(Math.min(rate, 1 << 20));
        now = now.plus(WEEK).plusSeconds(7200);
        restart();

        scrubber.step(Math.min(rate, 1 << 20));
        assertThat(scrubber.overdueSeconds()).isEqualTo(7200);
        assertThat(health.warnings()).singleElement().satisfies(warning -> {
            assertThat(warning.reason()).isEqualTo(HealthReason.SCRUB_OVERDUE);
            assertThat(warning.message()).contains("170 hours", "168", "3 logs left");
        });

        rate = 0;
        scrubber.step(Math.min(rate, 1 << 20));
        assertThat(health.warnings()).isEmpty();

        rate = Long.MAX_VALUE;
        finishPass();
        scrubber.step(Math.min(rate, 1 << 20));
        assertThat(health.warnings()).isEmpty();
        assertThat(scrubber.overdueSeconds()).isZero();
    }

    @Test
    void shouldAskForMissingSnapshotsAndScrubTheLogEvenIfThatFails() throws LogException { // H19
        directory.logs().values().iterator().next().configure(LogSettings.DEFAULT.withSegmentSizeBytes(128));

        finishPass();

        assertThat(snapshotsAskedFrom).containsExactly(0L, 3L);
        assertThat(scrubber.bytes()).isEqualTo(sealedBytes);
    }

    private CompletableFuture<Optional<MissingSnapshots.Added>> addSnapshot(LogId log, long fromOffset) {
        snapshotsAskedFrom.add(fromOffset);
        return fromOffset == 0
                ? CompletableFuture.completedFuture(Optional.of(new MissingSnapshots.Added(3, 500)))
                : CompletableFuture.failedFuture(new LogException(LogException.Kind.DISK_FULL, "the disk is full"));
    }

    private void finishPass() throws LogException {
        for (int steps = 0; scrubber.passes() == 0; steps++) {
            assertThat(steps).isLessThan(1000);
            scrubber.step(Math.min(rate, 1 << 20));
        }
    }

    private void restart() throws LogException {
        scrubber.suspend();
        directory.close();
        directory = DataDirectory.open(files, ROOT, DirectorySettings.of(Runnable::run));
        scrubber = scrubber();
    }

    private Scrubber scrubber() {
        return new Scrubber(directory, new ScrubConfig(rate, WEEK), this::addSnapshot, health, () -> now);
    }
}
