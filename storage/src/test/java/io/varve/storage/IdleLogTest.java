// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Ages;
import io.varve.storage.testkit.SimFs;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Logs that are written now and then, and housekeeping in between. */
class IdleLogTest extends LogFixture {
    private static final LogSettings SETTINGS = LogSettings.DEFAULT.withIndexIntervalBytes(200);
    private static final LogSettings KEEPS_AN_HOUR = SETTINGS.withRetention(LogSettings.UNLIMITED, 3_600_000);
    private static final Path SEGMENT = Directories.ROOT.resolve("logs/" + Directories.LOG + "/00000000000000000000");

    private static void tidyTwice(PartitionLog log) {
        log.tidy(1).join();
        log.tidy(2).join();
    }

    @Test
    void shouldHoldNoFileOpenWhileNothingIsWritten() throws Exception {
        create(SETTINGS);
        int before = files.openFiles();
        Batches.append(log, 1, "value");
        assertThat(files.openFiles()).isEqualTo(before + 1);
        tidyTwice(log);
        assertThat(files.openFiles()).isEqualTo(before);
        Batches.append(log, 1, "value");
        assertThat(Batches.readAll(log, 1000)).containsExactly("0:value", "1:value");
    }

    @Test
    void shouldHoldNoFileOpenWhileRetentionLooksAtIt() throws Exception {
        create(KEEPS_AN_HOUR);
        int before = files.openFiles();
        Batches.append(log, 1, "value");
        long now = 3_600_001; // the batch is of 1, so it is just young enough
        for (int pass = 0; pass < 4; pass++) {
            assertThat(log.retentionStart(Ages.at(now), 1)).isZero();
            log.tidy(pass).join();
        }
        assertThat(files.openFiles()).isEqualTo(before);
    }

    @Test
    void shouldCloseAtOnceWhatOnlyUpkeepReads() throws Exception {
        create(KEEPS_AN_HOUR);
        int before = files.openFiles();
        Batches.append(log, 1, "value");
        log.roll().join();
        Batches.append(log, 1, "value");
        tidyTwice(log);

        assertThat(log.retentionStart(Ages.at(3_600_001), 2)).isZero();
        assertThat(files.openFiles()).isEqualTo(before);
        assertThat(log.scrub(0, 1000).bytes()).isPositive();
        assertThat(files.openFiles()).isEqualTo(before);
        log.replayBatches(0, 2, (header, at) -> {});
        assertThat(files.openFiles()).isEqualTo(before);

        assertThat(Batches.readAll(log, 1000)).containsExactly("0:value", "1:value");
        assertThat(files.openFiles()).isGreaterThan(before); // a reader comes again
    }

    @Test
    void shouldIndexALogThatIsIdleAfterEveryBatch() throws Exception {
        create(SETTINGS);
        for (int i = 0; i < 30; i++) {
            Batches.append(log, 1, "value");
            tidyTwice(log);
        }
        long entries = files.contents(Path.of(SEGMENT + ".index")).length / 16;
        assertThat(entries).isGreaterThanOrEqualTo(log.sizeBytes() / 200 / 2);
    }

    @Test
    void shouldNotFlushEveryLogAgainAfterACleanStop() throws Exception {
        DataDirectory directory = Directories.format(files.newProcess(), Directories.ROOT, SETTINGS);
        for (int i = 0; i < 20; i++) {
            Batches.append(directory.create(new LogId(new UUID(1, 2), i), SETTINGS), 1, "value");
        }
        directory.close();
        SimFs crashed = files.copy(2);
        crashed.newProcess().delete(Directories.ROOT.resolve(".closed"));

        assertThat(opensWithFewFlushes(files)).isTrue();
        assertThat(opensWithFewFlushes(crashed)).isFalse();
    }

    private static boolean opensWithFewFlushes(SimFs disk) throws Exception {
        disk.failAfter(SimFs.Operation.FORCE, 15);
        try {
            DataDirectory opened = Directories.open(disk.newProcess(), Directories.ROOT, SETTINGS);
            disk.clearFaults();
            opened.close();
            return true;
        } catch (LogException e) {
            return false;
        }
    }
}
