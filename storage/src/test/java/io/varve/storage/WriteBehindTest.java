// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.record.BatchHeader;
import io.varve.storage.directory.LogCopy;
import io.varve.storage.directory.MergedLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Batches that are durable in the journal and are written to their segments later. */
class WriteBehindTest extends LogFixture {
    private static final int BUDGET_BYTES = 256 << 10;
    private static final Path JOURNAL = Directories.ROOT.resolve("journal");

    private final StepExecutor pool = new StepExecutor(false);
    private final AtomicInteger tasks = new AtomicInteger();
    private JournalSettings settings = new JournalSettings(64 << 10, 4 << 20, 2, BUDGET_BYTES, 0);

    WriteBehindTest() throws Exception {
        DataDirectory.format(files, Directories.ROOT, Directories.IDENTITY);
        directory = openDirectory();
    }

    @AfterEach
    void abandon() {
        directory.abandon();
    }

    private DataDirectory openDirectory() throws Exception {
        IoPool counted = (step, task) -> {
            tasks.incrementAndGet();
            pool.execute(step, task);
        };
        return pool.directly(
                () -> Directories.open(files.newProcess(), Directories.ROOT, LogSettings.DEFAULT, counted, settings));
    }

    private void crashAndRestart() throws Exception {
        files.crash();
        directory.abandon();
        directory = openDirectory();
    }

    private PartitionLog log(int partition) throws Exception {
        return directory.create(new LogId(new UUID(1, 2), partition), LogSettings.DEFAULT);
    }

    /** The journal then needs new space for every group. */
    private void leaveNoRoomForZeros() {
        files.setCapacityBytes(files.usedBytes() + (32 << 20));
    }

    private void stage(int partition, String value) throws Exception {
        Batches.append(log(partition), 1, value);
    }

    private void append(String... values) throws Exception {
        for (String value : values) {
            appendToEach(1, value);
        }
    }

    private void appendToEach(int logs, String value) throws Exception {
        for (int partition = 0; partition < logs; partition++) {
            stage(partition, value);
        }
        pool.drain();
    }

    private List<String> values() throws Exception {
        return Batches.readAll(log(0), 1000);
    }

    private long deferredBytes() throws Exception {
        Path segment = Directories.ROOT.resolve("logs/" + log(0).id() + "/00000000000000000000.log");
        return log(0).sizeBytes() - files.contents(segment).length;
    }

    @Test
    void shouldFlushTheBatchesOfManyLogsWithOneTask() throws Exception {
        appendToEach(40, "first");
        tasks.set(0);

        appendToEach(40, "second");

        assertThat(tasks).hasValue(1);
        assertThat(directory.logs().values()).allMatch(log -> log.flushedEndOffset() == 2);
    }

    @Test
    void shouldServeBatchesThatTheSegmentFileDoesNotHaveYet() throws Exception {
        append("a", "b", "c");

        assertThat(deferredBytes()).isPositive();
        assertThat(values()).containsExactly("0:a", "1:b", "2:c");
    }

    @Test
    void shouldNotReportABatchAsWrittenBeforeTheJournalHasIt() throws Exception {
        append("a");

        stage(0, "b");

        assertThat(log(0).writtenEndOffset()).isEqualTo(1);
    }

    @Test
    void shouldStayWithinItsBudgetAndReuseIt() throws Exception {
        int deferredRounds = 0;
        for (int round = 0; round < 100; round++) {
            appendToEach(4, "x".repeat(5000));
            assertThat(Chunk.openBytes()).isLessThanOrEqualTo(BUDGET_BYTES);
            deferredRounds += deferredBytes() > 0 ? 1 : 0;
        }

        assertThat(deferredRounds).isGreaterThan(80);
    }

    @Test
    void shouldLeaveCompleteSegmentsAfterAShutdown() throws Exception {
        append("a", "b");

        pool.run(directory::close);
        files.delete(JOURNAL.resolve("00.journal"));
        crashAndRestart();

        assertThat(values()).containsExactly("0:a", "1:b");
    }

    @Test
    void shouldRecoverFromACrashOnAFullDisk() throws Exception {
        append("a", "b".repeat(50_000), "c".repeat(50_000));
        files.setCapacityBytes(files.usedBytes());

        crashAndRestart();

        assertThat(values()).hasSize(3);
    }

    @Test
    void shouldKeepFlushedBatchesWhileTheDiskIsTooFullForThem() throws Exception {
        leaveNoRoomForZeros();
        append("a", "b", "c");
        files.setCapacityBytes(files.usedBytes() + 80);

        append("refused");

        assertThat(log(0).failure()).map(LogException::kind).contains(LogException.Kind.DISK_FULL);
        assertThat(values()).containsExactly("0:a", "1:b", "2:c");
        assertThat(pool.directly(() -> log(0).reopen())).isCompletedWithValue(3L);
        assertThat(deferredBytes()).isZero();
    }

    @Test
    void shouldWriteTheBatchesOfAllLogsIntoTheReserveWhenTheDiskIsFull() throws Exception {
        appendToEach(2, "a");
        appendToEach(2, "b");
        files.setCapacityBytes(files.usedBytes());

        var flush = log(1).flush();
        pool.drain();

        assertThat(flush).isCompleted();
        assertThat(deferredBytes()).isZero();
    }

    @Test
    void shouldNotDeferOnADiskWithLittleRoomForTheReserve() throws Exception {
        files.setCapacityBytes(files.usedBytes() + 2 * BUDGET_BYTES);

        append("a", "b");

        assertThat(deferredBytes()).isZero();
        assertThat(files.list(JOURNAL)).containsExactly("00.journal");
    }

    @Test
    void shouldKeepTheFileOfASmallSegmentComplete() throws Exception {
        settings = JournalSettings.DEFAULT.withWriteBehindBytes(BUDGET_BYTES);
        crashAndRestart();
        appendToEach(20, "a");

        append("b");
        assertThat(deferredBytes()).isZero();

        append("c".repeat(70_000), "d");
        assertThat(deferredBytes()).isPositive();
    }

    @Test
    void shouldNotRecoverBatchesOfAGroupThatDidNotFitOnTheDisk() throws Exception {
        leaveNoRoomForZeros();
        append("a");
        stage(0, "b".repeat(20_000));
        stage(0, "refused"); // These two wait for the previous batch, and form the next group.
        stage(0, "x".repeat(20_000));
        files.setCapacityBytes(files.usedBytes() + 30_000);
        pool.drain();
        files.setCapacityBytes(Long.MAX_VALUE);
        assertThat(pool.directly(() -> log(0).reopen())).isCompletedWithValue(2L);

        crashAndRestart();

        assertThat(log(0).writtenEndOffset()).isEqualTo(2);
    }

    @Test
    void shouldJournalOnlyTheSmallGroupsOfASingleBusyLog() throws Exception {
        settings = JournalSettings.DEFAULT.withWriteBehindBytes(BUDGET_BYTES);
        crashAndRestart();
        for (int i = 0; i < 10_000; i++) {
            stage(0, "a");
        }

        append("b", "c", "d");
        assertThat(deferredBytes()).isPositive();

        append("e".repeat(140_000));
        assertThat(deferredBytes()).isZero();
    }

    @Test
    void shouldKeepTheDeferredBatchesOfADamagedLogAcrossRestarts() throws Exception {
        append("a");
        var unused = log(0).flush();
        pool.drain();
        directory.checkpoint();
        append("b", "too large for the journal".repeat(3_000), "d");
        LogId id = log(0).id();
        files.flipBit(Directories.ROOT.resolve("logs/" + id + "/00000000000000000000.log"), 8 * 65);

        crashAndRestart();
        stage(1, "another log");
        pool.drain();
        crashAndRestart();

        assertThat(directory.logs().get(id).holes()).extracting(Hole::endOffset).containsExactly(1L);
        assertThat(dumpedOffsets(id)).containsExactly(1L, 2L, 3L);
    }

    @Test
    void shouldWriteTheDeferredBatchesOfAFailedLogBeforeItIsSetAside() throws Exception {
        leaveNoRoomForZeros();
        append("a", "b", "c");
        LogId id = log(0).id();
        files.setCapacityBytes(files.usedBytes() + 80);
        append("refused");
        files.setCapacityBytes(Long.MAX_VALUE);

        pool.run(() -> directory.setAside(id));

        assertThat(dumpedOffsets(id)).containsExactly(0L, 1L, 2L);
    }

    private List<Long> dumpedOffsets(LogId id) throws Exception {
        Path logs = Directories.ROOT.resolve("logs");
        String folder = files.list(logs).stream()
                .filter(name -> name.startsWith(id.toString()))
                .findFirst()
                .orElseThrow();
        List<Long> offsets = new ArrayList<>();
        LogCopy copy = new LogCopy.Directory(files, Directories.ROOT).read(id, logs.resolve(folder));
        new MergedLog(List.of(copy), List.of()).read(batch -> offsets.add(BatchHeader.baseOffset(batch, 0)));
        return offsets;
    }
}
