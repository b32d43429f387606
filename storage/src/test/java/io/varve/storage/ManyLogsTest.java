// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.Directories.LOG;
import static io.varve.storage.Directories.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.storage.file.TimedFiles;
import io.varve.storage.testkit.SimFs;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ManyLogsTest {

    private static Map<LogId, LogSettings> logs(int count) {
        Map<LogId, LogSettings> logs = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            logs.put(new LogId(new UUID(7, 7), i), LogSettings.DEFAULT);
        }
        return logs;
    }

    private static DataDirectory reopened(SimFs disk) throws LogException {
        return Directories.open(disk.newProcess(), ROOT, LogSettings.DEFAULT);
    }

    @Test
    void shouldMakeAThousandLogsDurableWithOneFlush() throws Exception {
        SimFs disk = new SimFs(1);
        AtomicInteger flushes = new AtomicInteger();
        DataDirectory directory = Directories.format(
                new TimedFiles(disk.newProcess(), nanos -> flushes.incrementAndGet()), ROOT, LogSettings.DEFAULT);
        flushes.set(0);

        directory.createAll(logs(1_000));

        assertThat(flushes).hasValue(1);
        disk.losePower();
        try (DataDirectory again = reopened(disk)) {
            assertThat(again.logs().keySet()).isEqualTo(logs(1_000).keySet());
        }
    }

    @Test
    void shouldKeepOlderLogsWhenThePowerGoesWhileManyAreMade() throws Exception {
        for (long seed = 1; seed <= 50; seed++) {
            SimFs disk = new SimFs(seed);
            DataDirectory directory = Directories.format(disk.newProcess(), ROOT, LogSettings.DEFAULT);
            directory.create(LOG, LogSettings.DEFAULT);
            disk.crashAfter(2, true); // written, and not flushed
            assertThatThrownBy(() -> directory.createAll(logs(100))).isInstanceOf(LogException.class);

            try (DataDirectory again = reopened(disk)) {
                assertThat(again.logs()).as("seed " + seed).containsKey(LOG);
                again.createAll(logs(100));
            }
            try (DataDirectory again = reopened(disk)) {
                assertThat(again.logs()).as("seed " + seed).hasSize(101);
            }
        }
    }

    @Test
    void shouldReportNoDamageAfterAPowerLossWhileManyLogsAreCreated() throws Exception {
        for (long seed = 1; seed <= 60; seed++) {
            SimFs disk = new SimFs(seed);
            DataDirectory directory = Directories.format(disk.newProcess(), ROOT, LogSettings.DEFAULT);
            directory.create(LOG, LogSettings.DEFAULT);
            int count = seed % 2 == 0 ? 40 : 400; // less and more than a page of entries
            disk.crashAfter(2, true); // written, and not flushed
            assertThatThrownBy(() -> directory.createAll(logs(count))).isInstanceOf(LogException.class);

            StorageCheck check = StorageCheck.of(disk.newProcess(), ROOT);

            assertThat(check.problems())
                    .as("seed %d: %s", seed, check.findings())
                    .isZero();
            try (DataDirectory again = reopened(disk)) {
                assertThat(again.logs()).as("seed " + seed).containsKey(LOG);
            }
            assertThat(StorageCheck.of(disk.newProcess(), ROOT).findings())
                    .as("seed " + seed)
                    .isEmpty();
        }
    }

    @Test
    void shouldReportAHoleInTheCatalogueThatLostALogWithRecords() throws Exception {
        SimFs disk = new SimFs(1);
        LogId written = new LogId(new UUID(7, 7), 20);
        try (DataDirectory directory = Directories.format(disk.newProcess(), ROOT, LogSettings.DEFAULT)) {
            directory.createAll(logs(400));
            directory.find(written).orElseThrow().stage(Batches.at(0, 1, Batches.produced(1, "a")));
        }
        byte[] catalogue = disk.contents(ROOT.resolve("catalogue"));
        Arrays.fill(catalogue, 512, 1024, (byte) 0);
        disk.put(ROOT.resolve("catalogue"), catalogue);

        assertThat(StorageCheck.of(disk.newProcess(), ROOT).problems()).isEqualTo(1);
        try (DataDirectory again = reopened(disk)) {
            assertThat(again.logs()).containsKey(written);
        }
    }

    @Test
    void shouldNotBringBackADeletedLogByWhatAFullDiskLeftOfManyEntries() throws Exception {
        SimFs disk = new SimFs(1);
        DataDirectory directory = Directories.format(disk.newProcess(), ROOT, LogSettings.DEFAULT);
        disk.setCapacityBytes(disk.usedBytes() + 16_384);
        assertThatThrownBy(() -> directory.createAll(logs(1_000))).isInstanceOf(LogException.class);
        assertThat(disk.contents(ROOT.resolve("catalogue"))).hasSizeGreaterThan(1_000);
        disk.setCapacityBytes(Long.MAX_VALUE);

        LogId tenth = new LogId(new UUID(7, 7), 10);
        directory.create(tenth, LogSettings.DEFAULT);
        directory.delete(tenth);
        disk.crash();

        try (DataDirectory again = reopened(disk)) {
            assertThat(again.logs()).isEmpty();
        }
    }
}
