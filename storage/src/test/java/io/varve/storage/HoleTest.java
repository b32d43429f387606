// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.Directories.FOLDER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.record.BatchCodec;
import io.varve.record.BatchFilter;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogRepair.Outcome;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.testkit.SimFs;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A log with holes, and an intact donor with other segment boundaries (H1 to H13). */
class HoleTest extends LogFixture {
    private static final LogSettings SETTINGS =
            LogSettings.DEFAULT.withSegmentSizeBytes(450).withIndexIntervalBytes(150);
    private static final LogSettings COMPACTED =
            SETTINGS.withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 0));
    private static final Path SECOND = FOLDER.resolve("00000000000000000010.log");
    private static final Path ACTIVE = FOLDER.resolve("00000000000000000030.log");

    private PartitionLog donor;

    private enum Fault {
        PAYLOAD,
        LENGTH,
        ZEROS,
        TRUNCATED,
        MISSING,
        MISSING_WITH_INDEXES,
        UNREADABLE
    }

    /** Writes the offsets 0 to 35 in two epochs, first to the donor and then to the log. */
    private void write() throws Exception {
        for (LogSettings settings : List.of(SETTINGS.withSegmentSizeBytes(600), SETTINGS)) {
            donor = log;
            files = new SimFs(1);
            create(settings);
            appendPairs(1, 7);
            appendPairs(2, 11);
            log.checkpointHighWatermark(36);
            directory.checkpoint();
        }
    }

    private void inject(Fault fault, Path segment) throws Exception {
        byte[] bytes = files.contents(segment);
        switch (fault) {
            case PAYLOAD -> files.flipBit(segment, 8 * 155);
            case LENGTH -> files.flipBit(segment, 8 * 92);
            case ZEROS -> {
                for (int bit = 8 * 70; bit < 8 * 200; bit++) {
                    if ((bytes[bit / 8] >> bit % 8 & 1) == 1) {
                        files.flipBit(segment, bit);
                    }
                }
            }
            case TRUNCATED -> files.cut(segment, 100);
            case MISSING -> files.remove(segment);
            case MISSING_WITH_INDEXES ->
                filesNamed("").stream()
                        .filter(file ->
                                file.toString().startsWith(segment.toString().replace(".log", ".")))
                        .forEach(files::remove);
            case UNREADABLE -> files.failReads(segment, 100, 110);
        }
    }

    private void scrub() throws LogException {
        for (var step = log.scrub(0, 200); !step.finished(); ) {
            step = log.scrub(step.nextOffset(), 200);
        }
    }

    /** Patches the first hole with as little as one batch. */
    private Outcome patch() throws LogException {
        Hole hole = log.holes().get(0);
        Optional<Donation> found =
                donor.repair().donate(hole.baseOffset(), hole.endOffset(), log.epochAt(hole.baseOffset()), 200);
        return log.repair().patch(hole.baseOffset(), found.orElseThrow()).join();
    }

    private void repair() throws LogException {
        scrub();
        for (int steps = 0; !log.holes().isEmpty(); steps++) {
            assertThat(steps).isLessThan(30);
            assertThat(patch()).isEqualTo(Outcome.APPLIED);
        }
    }

    private void assertWhole() throws Exception {
        for (int start = 0; start < 2; start++) {
            scrub();
            assertThat(log.holes()).isEmpty();
            assertThat(Batches.readAll(log, 100)).isEqualTo(Batches.readAll(donor, 100));
            assertThat(log.offsetForTimestamp(1016, 100).orElseThrow().offset())
                    .isEqualTo(Math.max(16, log.logStartOffset()));
            files.losePower();
            open();
        }
        for (LogId id : directory.replacedLogs()) {
            directory.deleteReplaced(id);
        }
        assertThat(files.list(FOLDER)).noneMatch(name -> name.matches("holes|.*(tmp|unreadable)"));
    }

    @ParameterizedTest
    @EnumSource
    void shouldPatchASealedAndTheActiveSegmentWhileItRuns(Fault fault) throws Exception {
        write();
        inject(fault, SECOND);
        inject(fault, ACTIVE);
        scrub();
        assertThat(log.holes()).isNotEmpty().allMatch(hole -> hole.baseOffset() >= 10);
        assertFails(Kind.DAMAGED, () -> Batches.readAll(log, 1000));

        repair();

        assertWhole();
    }

    @ParameterizedTest
    @EnumSource
    void shouldPatchWhatWasDamagedAfterACleanStop(Fault fault) throws Exception {
        write();
        directory.close();
        for (Path segment : filesNamed(".log")) {
            inject(fault, segment);
        }
        open();
        assertThat(log.damage()).isEmpty();

        repair();

        assertWhole();
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepItsHolesOrCloseThemWhereverPowerFailsDuringARepair(Fault fault) throws Exception {
        for (int operations = 1, died = 1; died == 1; operations++) {
            write();
            inject(fault, SECOND);
            scrub();
            files.crashAfter(operations, true);
            try {
                while (!log.holes().isEmpty() && files.crashPlanned()) {
                    patch();
                }
            } catch (LogException | CompletionException e) {
                assertThat(files.crashPlanned()).as(e.toString()).isFalse();
            }
            died = files.crashPlanned() ? 0 : 1;
            files.losePower();
            open();
            repair();
            assertThat(Batches.readAll(log, 100)).isEqualTo(Batches.readAll(donor, 100));
        }
    }

    @Test
    void shouldNeedNoDonorForItsIntactBatchesWhereverPowerFailsDuringACopy() throws Exception { // H3, H5
        for (int operations = 1, died = 1; died == 1; operations++) {
            write();
            files.restore(files.snapshot()); // The indexes must survive the power loss.
            open();
            inject(Fault.UNREADABLE, SECOND);
            scrub();
            files.crashAfter(operations, true);
            try {
                Donation first = donor.repair().donate(10, 12, 1, 1).orElseThrow();
                log.repair().patch(10, first).join();
            } catch (LogException | CompletionException e) {
                assertThat(files.crashPlanned()).as(e.toString()).isFalse();
            }
            died = files.crashPlanned() ? 0 : 1;
            files.losePower();
            open();
            scrub();
            for (int steps = 0; !log.holes().isEmpty(); steps++) {
                assertThat(steps).isLessThan(30);
                long offset = log.holes().get(0).baseOffset();
                Optional<Donation> found = offset < 14
                        ? donor.repair().donate(offset, 14, 1, 1)
                        : directory.donateReplaced(Directories.LOG, offset, 20, 2, 1000);
                assertThat(found)
                        .as("offset %d after %d operations", offset, operations)
                        .isPresent();
                log.repair().patch(offset, found.orElseThrow()).join();
            }
            assertWhole();
        }
    }

    @Test
    void shouldReportAndKeepWhatTheCopyOfASegmentCouldNotRead() throws Exception { // H3
        write();
        inject(Fault.UNREADABLE, SECOND);
        scrub();
        files.failReads(SECOND, 340, 350);

        Donation all = donor.repair().donate(10, 14, 1, 1000).orElseThrow();
        while (log.holes().stream().anyMatch(hole -> hole.baseOffset() < 14)) {
            log.repair().patch(log.holes().get(0).baseOffset(), all).join();
        }

        assertThat(log.holes()).last().extracting(Hole::endOffset).isEqualTo(20L);
        directory.deleteReplaced(Directories.LOG);
        assertThat(filesNamed(".unreadable")).hasSize(1);
        repair();
        assertWhole();
    }

    @Test
    void shouldStartWithIndexFilesThatCannotBeOpened() throws Exception {
        write();
        directory.close();
        for (Path index : filesNamed("index")) {
            files.remove(index);
            files.createDirectories(index);
        }

        open();

        assertWhole();
    }

    @Test
    void shouldReadOnlyTheDamagedBatchWhenItChecksAHoleAgain() throws Exception {
        write();
        inject(Fault.PAYLOAD, SECOND);
        scrub();
        directory.close();
        AtomicLong bytesRead = new AtomicLong();
        directory =
                Directories.open(counting(FileStore.class, files.newProcess(), bytesRead), Directories.ROOT, SETTINGS);
        bytesRead.set(0);

        directory.find(Directories.LOG).orElseThrow().repair().recheck().join();

        assertThat(bytesRead).hasValueBetween(1, 100);
    }

    private static <T> T counting(Class<T> type, Object target, AtomicLong bytesRead) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            Object result = method.invoke(target, args);
            bytesRead.addAndGet(method.getName().equals("read") ? (int) result : 0);
            return result instanceof StoreFile ? counting(StoreFile.class, result, bytesRead) : result;
        }));
    }

    @Test
    void shouldRememberAHoleAndServeTheBatchesAroundIt() throws Exception {
        write();
        inject(Fault.PAYLOAD, SECOND);
        scrub();
        files.losePower();
        open();

        assertThat(log.holes()).extracting(Hole::baseOffset, Hole::endOffset).containsExactly(tuple(12L, 14L));
        assertThat(log.repair().donate(10, 20, 1, 1000).orElseThrow().batches().remaining())
                .isLessThan(100);
        assertThat(log.repair().donate(12, 20, 1, 1000)).isEmpty();
        assertThat(log.repair().donate(14, 20, 2, 1000)).isPresent();
        assertThat(log.repair().donate(14, 20, 1, 1000)).as("H2").isEmpty();
    }

    @Test
    void shouldKeepItsPrefixOnlyAfterTheLossOfItsEndIsKnown() throws Exception { // H9
        write();
        appendPairs(2, 1);
        files.crash();
        inject(Fault.TRUNCATED, ACTIVE);
        open();
        assertThat(log.damage()).isPresent();

        log = directory.resume(Directories.LOG);

        assertThat(log.writtenEndOffset()).isEqualTo(36);
        repair();
        assertWhole();
    }

    @Test
    void shouldGoOnAppendingAfterItsActiveSegmentWasDeleted() throws Exception {
        write();
        files.crash();
        open();
        files.remove(ACTIVE);
        appendPairs(2, 1);
        PartitionLog damaged = log;
        log = donor;
        appendPairs(2, 1);
        log = damaged;

        assertThat(directory.failure()).isEmpty();
        repair();
        assertWhole();
    }

    @ParameterizedTest
    @EnumSource
    void shouldPatchAHoleThatReachesBelowTheLogStart(Fault fault) throws Exception {
        write();
        donor.advanceLogStart(13, 36).join();
        log.advanceLogStart(13, 36).join();
        directory.close();
        inject(fault, SECOND);
        open();

        repair();

        assertWhole();
    }

    @Test
    void shouldKeepThePartOfAHoleThatATruncationLeaves() throws Exception { // H7
        write();
        inject(Fault.MISSING, SECOND);
        scrub();
        donor.truncateTo(18).join();

        assertThat(log.truncateTo(18).join()).isEqualTo(18);

        assertThat(log.holes()).extracting(Hole::baseOffset, Hole::endOffset).containsExactly(tuple(10L, 18L));
        repair();
        assertWhole();
    }

    @Test
    void shouldTakeBatchesFromItsReplacedCopy() throws Exception { // H5, H10
        write();
        log.resetTo(0, null, true).join();
        appendPairs(1, 7);
        files.flipBit(FOLDER.resolve("00000000000000000000.log"), 8 * 70);
        scrub();

        assertThat(directory.donateReplaced(Directories.LOG, 0, 2, 2, 1000)).isEmpty();
        Donation old = directory.donateReplaced(Directories.LOG, 0, 2, 1, 1000).orElseThrow();

        assertThat(log.repair().patch(0, old).join()).isEqualTo(Outcome.APPLIED);
        assertThat(Batches.readAll(log, 100)).hasSize(14);
    }

    @Test
    void shouldKeepTheBatchesOfALaterResetInABoundedNumberOfCopies() throws Exception { // H10
        write();
        for (int resets = 0; resets < 5; resets++) {
            log.resetTo(0, null, true).join();
            appendPairs(1, 7);
            appendPairs(2, 12);
        }

        assertThat(directory.donateReplaced(Directories.LOG, 36, 38, 2, 1000)).isPresent();
        assertThat(files.list(FOLDER.getParent()))
                .filteredOn(name -> name.endsWith(".damaged"))
                .hasSize(3);
    }

    @Test
    void shouldKeepItsOldCopyWhereverPowerFailsDuringAReset() throws Exception { // H10
        for (int operations = 1, died = 1; died == 1; operations++) {
            write();
            files.crashAfter(operations, true);
            log.resetTo(0, null, true).exceptionally(failure -> 0L).join();
            died = files.crashPlanned() ? 0 : 1;
            files.losePower();
            open();

            assertThat(log.writtenEndOffset() == 36
                            || directory
                                    .donateReplaced(Directories.LOG, 0, 2, 1, 1)
                                    .isPresent())
                    .as("after %d operations", operations)
                    .isTrue();
        }
    }

    @Test
    void shouldRefuseAValueWhoseTombstoneIsGoneButAcceptAnIdenticalBatch() throws Exception { // H11
        for (int copy = 0; copy < 2; copy++) {
            donor = log;
            files = new SimFs(1);
            create(COMPACTED);
            Keyed.append(log, 1, BatchCodec.NONE, new Keyed(0, "gone", "1", 100), new Keyed(1, "kept", "2", 100));
            Keyed.append(log, 1, BatchCodec.NONE, new Keyed(2, "same", "3", 100));
            Keyed.append(log, 1, BatchCodec.NONE, new Keyed(3, "gone", null, 100));
            log.roll().join();
        }
        Keyed.compact(log, 1000, 4, 1 << 20);
        Keyed.compact(log, 2000, 4, 1 << 20);
        List<Keyed> compacted = Keyed.readAll(log);
        assertThat(Keyed.text(compacted)).containsExactly("1 kept=2", "2 same=3");
        Path segment = filesNamed("00.log").get(0);

        files.flipBit(segment, 8 * 140);
        repair();
        assertThat(Keyed.readAll(log)).isEqualTo(compacted);

        files.flipBit(segment, 8 * 65);
        scrub();
        assertThat(patch()).isEqualTo(Outcome.REFUSED);
    }

    @ParameterizedTest
    @EnumSource
    void shouldReplaceOnlyTheAbandonedOffsetsWhetherTheyAreIntactOrNot(Fault fault) throws Exception { // H13
        write();
        inject(fault, SECOND);
        scrub();
        ByteBuffer filler = BatchFilter.empty(10, 14, 1, -1);
        List<String> expected = Batches.readAll(donor, 100).stream()
                .filter(record -> !record.matches("1[0-3]:.*"))
                .toList();

        for (PartitionLog each : List.of(donor, log)) {
            for (int steps = 0; each.repair().fill(filler).join() != Outcome.DONE; steps++) {
                assertThat(steps).isLessThan(5);
            }
        }

        assertThat(Batches.readAll(donor, 100)).isEqualTo(expected);
        repair();
        assertWhole();
    }
}
