// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.storage.LogException.Kind;
import io.varve.storage.testkit.SimFs;
import io.varve.storage.testkit.SimFs.Operation;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** H23: no file of the storage directory keeps a deleted value. */
class ErasureTest extends LogFixture {
    private static final String SECRET = "born-1984-in-Ghent";
    private static final LogSettings SETTINGS = LogSettings.DEFAULT;
    private static final JournalSettings ALWAYS = new JournalSettings(64 << 10, 64 << 10, 4, 32 << 10, 0);
    private static final LogId OTHER = new LogId(new UUID(1, 2), 1);
    private static final long GRACE_NANOS = Duration.ofMinutes(15).toNanos();
    private static final long DUE_NANOS = SETTINGS.segmentAge().toNanos() + GRACE_NANOS;

    ErasureTest() throws Exception {
        DataDirectory.format(files, Directories.ROOT, Directories.IDENTITY);
        open();
    }

    @Override
    final void open() throws LogException {
        directory = Directories.open(files.newProcess(), Directories.ROOT, SETTINGS, IoPool.of(Runnable::run), ALWAYS);
        log = directory.create(Directories.LOG, SETTINGS);
    }

    @AfterEach
    void abandon() {
        directory.abandon();
    }

    private void losePower() throws LogException {
        directory.abandon();
        files.losePower();
        open();
    }

    private List<String> filesWithSecret() {
        return files.files().entrySet().stream()
                .filter(file -> new String(file.getValue(), StandardCharsets.ISO_8859_1).contains(SECRET))
                .map(file -> Directories.ROOT.relativize(file.getKey()).toString())
                .toList();
    }

    private void eraseJournal() throws LogException {
        directory.eraseJournal();
        directory.eraseJournal();
    }

    /** Returns the bytes freed. */
    private long eraseAt(long nanos) throws LogException {
        long before = log.sizeBytes();
        try (ErasurePass pass = log.eraseDeleted(nanos, GRACE_NANOS).orElse(null)) {
            while (pass != null && !pass.isDone()) {
                pass.step(1);
            }
        }
        return before - log.sizeBytes();
    }

    /** Returns a pass over the records b, c and d that has copied the first. */
    private ErasurePass beginErasure() throws LogException {
        Batches.append(log, 1, SECRET, "b", "c", "d");
        log.advanceLogStart(1, 2).join();
        eraseAt(0);
        ErasurePass pass = log.eraseDeleted(DUE_NANOS, GRACE_NANOS).orElseThrow();
        assertThat(pass.step(1)).isPositive().isLessThan(log.sizeBytes());
        return pass;
    }

    private void damageLastRecord() {
        Path segment = filesNamed(".log").getFirst();
        files.flipBit(segment, 8L * (files.contents(segment).length - 2));
    }

    @Test
    void shouldNotCopyADamagedBatch() throws Exception {
        try (ErasurePass pass = beginErasure()) {
            damageLastRecord();
            assertFails(Kind.DAMAGED, () -> pass.step(1000));
        }

        assertThat(log.holes()).singleElement().extracting(Hole::baseOffset).isEqualTo(3L);
        assertThat(filesNamed(".tmp")).isEmpty();
    }

    @Test
    void shouldDropTheCopyOfASegmentThatWasPatchedMeanwhile() throws Exception {
        try (ErasurePass pass = beginErasure()) {
            Donation intact = log.repair().donate(3, 4, 1, 1000).orElseThrow();
            damageLastRecord();
            assertThat(log.repair().donate(3, 4, 1, 1000)).isEmpty();
            assertThat(log.repair().patch(3, intact).join()).isEqualTo(LogRepair.Outcome.APPLIED);

            assertFails(Kind.OUT_OF_RANGE, () -> pass.step(1000));
        }

        assertThat(eraseAt(DUE_NANOS)).isPositive();
        assertThat(Batches.readAll(log, 1000)).containsExactly("1:b", "2:c", "3:d");
    }

    @Test
    void shouldGoOfflineIfTheCopyCannotBeFlushed() throws Exception { // P36
        try (ErasurePass pass = beginErasure()) {
            files.failAfter(Operation.FORCE, 1);
            assertFails(Kind.IO, () -> pass.step(1000));
        }

        assertThat(directory.failure()).isPresent();
    }

    /** The later batches leave the value in the current file, in a full one, or at the end of one that was reused. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 7, 22, 24})
    void shouldEraseADeletedLogFromTheJournal(int laterBatches) throws Exception {
        for (int i = 0; i < 14; i++) {
            Batches.append(log, 1, "v");
        }
        Batches.append(directory.create(OTHER, SETTINGS), 1, SECRET);
        directory.delete(OTHER);
        for (int i = 0; i < laterBatches; i++) {
            Batches.append(log, 1, "v");
        }
        assertThat(filesWithSecret()).singleElement().asString().startsWith("journal/");

        eraseJournal();

        assertThat(filesWithSecret()).isEmpty();
        Batches.append(log, 1, "last");
        losePower();
        assertThat(Batches.readAll(log, 1000)).hasSize(15 + laterBatches);
    }

    @Test
    void shouldLeaveAnIdleJournalAlone() throws Exception {
        Batches.append(log, 1, "a");
        eraseJournal();
        int process = files.process();

        files.crashAfter(1, false);
        eraseJournal();

        assertThat(files.process()).isEqualTo(process);
    }

    @Test
    void shouldEraseTrimmedRecordsFromASegmentThatNeverExpires() throws Exception {
        Batches.append(log, 1, SECRET, "b", "c", "d");
        log.advanceLogStart(1, 4).join();
        eraseJournal();

        assertThat(eraseAt(0) + eraseAt(DUE_NANOS - GRACE_NANOS)).isZero();
        assertThat(filesWithSecret()).singleElement().asString().endsWith(".log");
        assertThat(eraseAt(DUE_NANOS)).isPositive();

        assertThat(filesWithSecret()).isEmpty();
        Batches.append(log, 1, "e");
        assertThat(Batches.readAll(log, 1000)).containsExactly("1:b", "2:c", "3:d", "4:e");
    }

    @Test
    void shouldDropTheCopyOfASegmentThatWasTruncatedAndRefilledMeanwhile() throws Exception {
        try (ErasurePass pass = beginErasure()) {
            pass.step(1);
            log.truncateTo(2).join();
            Batches.append(log, 2, "x", "y");
            log.roll().join();

            assertFails(Kind.OUT_OF_RANGE, () -> pass.step(1000));
        }

        assertThat(Batches.readAll(log, 1000)).containsExactly("1:b", "2:x", "3:y");
        assertThat(filesNamed(".tmp")).isEmpty();
    }

    @Test
    void shouldKeepTheOtherRecordsWhereverThePowerFails() throws Exception {
        directory.close();
        SimFs.Snapshot empty = files.snapshot();
        boolean died = true;
        for (int operations = 1; died; operations++) {
            directory.abandon();
            files.restore(empty);
            open();
            Batches.append(log, 1, SECRET, "b");
            log.advanceLogStart(1, 2).join();
            directory.eraseJournal();
            Batches.append(log, 1, "c");
            int process = files.process();
            files.crashAfter(operations, true);
            try {
                eraseJournal();
                eraseAt(0);
                eraseAt(DUE_NANOS);
            } catch (LogException | CompletionException e) {
                assertThat(files.process()).as("%s", e).isNotEqualTo(process);
            }
            died = files.process() != process;
            files.clearFaults();

            losePower();

            assertThat(log.damage()).as("operation %d", operations).isEmpty();
            assertThat(Batches.readAll(log, 1000))
                    .as("operation %d", operations)
                    .containsExactly("1:b", "2:c");
        }
        assertThat(filesWithSecret()).isEmpty();
    }

    @Test
    void shouldKeepADamagedJournalOnlyWhileALogIsDamaged() throws Exception {
        Batches.append(log, 1, "a", "b", SECRET);
        directory.abandon();
        files.losePower();
        files.flipBit(Directories.ROOT.resolve("journal/00.journal"), (4096 + 20) * 8L); // the second group's header
        open();
        Path kept = Directories.ROOT.resolve("journal.damaged");

        eraseJournal();
        assertThat(files.exists(kept)).isTrue();

        directory.delete(Directories.LOG);
        eraseJournal();
        assertThat(filesWithSecret()).isEmpty();
    }
}
