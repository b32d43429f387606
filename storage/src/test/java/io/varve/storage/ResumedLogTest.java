// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.Directories.FOLDER;
import static io.varve.storage.Directories.LOG;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.record.BatchHeader;
import io.varve.storage.LogRepair.Outcome;
import io.varve.storage.directory.LogCopy;
import io.varve.storage.directory.MergedLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log that continues from its recovery point, and still has files with the batches above it (H9). */
class ResumedLogTest extends LogFixture {
    private static final Path SEGMENT = FOLDER.resolve("0".repeat(20) + ".log");

    /** Writes the offsets 0 to 5 through the journal, with the recovery point at 4, and crashes. */
    private void writeToJournal() throws Exception {
        create(LogSettings.DEFAULT);
        directory.close();
        directory = Directories.open(
                files.newProcess(),
                Directories.ROOT,
                LogSettings.DEFAULT,
                IoPool.of(Runnable::run),
                new JournalSettings(64 << 10, 16 << 10, 2, 0, 0));
        log = directory.find(LOG).orElseThrow();
        appendPairs(1, 2);
        log.flush().join();
        directory.checkpoint();
        appendPairs(1, 1);
        files.crash();
    }

    private void resume() throws Exception {
        open();
        assertThat(log.damage()).isPresent();
        log = directory.resume(LOG);
        assertThat(log.writtenEndOffset()).isEqualTo(4);
    }

    @Test
    void shouldFillItsHoleFromTheSalvagedBatchesAndThenDeleteThem() throws Exception {
        writeToJournal();
        files.remove(SEGMENT);
        resume();
        directory.deleteReplaced(LOG);
        assertThat(filesNamed(".salvaged")).as("while the log has a hole").hasSize(1);

        Donation salvaged = directory.donateReplaced(LOG, 0, 4, 1, 1000).orElseThrow();
        assertThat(log.repair().patch(0, salvaged).join()).isEqualTo(Outcome.APPLIED);
        assertThat(Batches.readAll(log, 1000)).hasSize(4);

        files.crash();
        open();
        assertThat(directory.replacedLogs()).containsExactly(LOG);
        directory.deleteReplaced(LOG);
        assertThat(filesNamed(".salvaged")).isEmpty();
        assertThat(directory.replacedLogs()).isEmpty();
    }

    @Test
    void shouldDumpTheBatchesThatHaveReplacedTheSalvagedOnes() throws Exception {
        writeToJournal();
        files.remove(SEGMENT);
        resume();
        assertThat(dump()).containsExactly(1000L, 1002L, 1004L);

        log.stage(Batches.at(4, 2, Batches.produced(7, "a", "b")));

        assertThat(dump()).containsExactly(1000L, 1002L, 7L);
    }

    @Test
    void shouldNotDumpTheBatchesThatRemainBeyondTheEndOfASealedSegment() throws Exception {
        create(LogSettings.DEFAULT);
        appendPairs(1, 2);
        log.checkpointHighWatermark(4);
        directory.checkpoint();
        appendPairs(1, 4);
        files.crash();
        files.flipBit(SEGMENT, 8 * 16);
        resume();
        log.stage(Batches.at(4, 2, Batches.produced(7, "a", "b")));
        directory.close();

        assertThat(dump()).containsExactly(1002L, 7L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDonateTheBatchesAboveItsRecoveryPointUntilItIsVerified(boolean isHeaderLost) throws Exception {
        create(LogSettings.DEFAULT);
        appendPairs(1, 2);
        log.checkpointHighWatermark(4);
        directory.checkpoint();
        appendPairs(1, 4);
        Donation first = log.repair().donate(0, 4, 1, 1000).orElseThrow();
        Donation above = log.repair().donate(6, 12, 1, 1000).orElseThrow();
        files.crash();
        byte[] bytes = files.contents(SEGMENT);
        Arrays.fill(bytes, isHeaderLost ? 0 : 16, isHeaderLost ? 70 : 17, (byte) 0);
        files.put(SEGMENT, bytes);
        resume();
        if (!isHeaderLost) { // Otherwise only the patch shows where they begin.
            assertThat(directory.donateReplaced(LOG, 6, 12, 1, 1000)).contains(above);
        }

        assertThat(log.repair().patch(0, first).join()).isEqualTo(Outcome.APPLIED);
        files.losePower();
        open();

        assertThat(directory.donateReplaced(LOG, 6, 12, 1, 1000)).contains(above);
        assertThat(filesNamed(".tail")).hasSize(1);
        assertThat(dump()).hasSize(6);
        directory.deleteReplaced(LOG);
        assertThat(directory.donateReplaced(LOG, 6, 12, 1, 1000)).isEmpty();
    }

    /** Returns the first timestamp of each batch. */
    private List<Long> dump() throws Exception {
        List<Long> timestamps = new ArrayList<>();
        LogCopy copy = new LogCopy.Directory(files, Directories.ROOT).read(LOG, FOLDER);
        new MergedLog(List.of(copy), List.of()).read(batch -> timestamps.add(BatchHeader.baseTimestamp(batch, 0)));
        return timestamps;
    }
}
