// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.Batches.append;
import static io.varve.storage.Batches.at;
import static io.varve.storage.Batches.produced;
import static io.varve.storage.Directories.FOLDER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.storage.LogException.Kind;
import io.varve.storage.testkit.SimFs;
import io.varve.storage.testkit.SimFs.Operation;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FullDiskTest extends LogFixture {
    private static final LogSettings SETTINGS = LogSettings.DEFAULT.withSegmentSizeBytes(400);

    private final StepExecutor pool = new StepExecutor();
    private final Directories.Listener listener = new Directories.Listener();

    @BeforeEach
    void openALogOfTwoRecords() throws Exception {
        DataDirectory.format(files, Directories.ROOT, Directories.IDENTITY);
        directory = pool.directly(() -> Directories.open(files, Directories.ROOT, SETTINGS, pool));
        log = directory.create(Directories.LOG, SETTINGS);
        log.attach(listener);
        append(log, 1, "a", "b");
        pool.drain();
        listener.heard.clear();
    }

    @Override
    void open() throws Exception {
        directory = pool.directly(() -> Directories.open(files, Directories.ROOT, SETTINGS, pool));
        log = directory.find(Directories.LOG).orElseThrow();
    }

    private void fillDisk(int roomBytes) {
        long used =
                files.files().values().stream().mapToLong(bytes -> bytes.length).sum();
        files.setCapacityBytes(used + roomBytes);
    }

    @Test
    void shouldSayHowFarItGotAndRefuseUntilReopened() throws Exception {
        append(log, 1, "c", "d", "e");
        fillDisk(100); // one batch and a part of the next
        pool.drain();
        assertThat(listener.heard).containsExactly("failure DISK_FULL 3 2");
        assertThat(log.stagedBytes()).isZero();
        assertThat(log.stage(at(5, 1, produced(1, "f")))).isFalse();
        assertThat(Batches.readAll(log, 1000)).containsExactly("0:a", "1:b", "2:c"); // reads go on
        files.setCapacityBytes(Long.MAX_VALUE);
        assertThat(pool.directly(() -> log.reopen().join())).isEqualTo(3);
        assertThat(log.failure()).isEmpty();
        assertThat(directory.failure()).isEmpty();
        append(log, 1, "new");
        pool.drain();
        assertThat(listener.heard).endsWith("progress 3 3", "progress 4 4");
        assertThat(Batches.readAll(log, 1000)).containsExactly("0:a", "1:b", "2:c", "3:new");
    }

    @Test
    void shouldApplyRetentionAlthoughADueSegmentCannotBeRolled() throws Exception { // H15
        appendRecords(30);
        pool.directly(() -> log.tidy(0, 1).join());
        log.configure(SETTINGS.withRetention(1, LogSettings.UNLIMITED));
        useAllInodes();

        pool.directly(() -> log.tidy(SETTINGS.segmentAge().toNanos(), 1).join());
        pool.directly(() -> Directories.retain(log, 1, 32));
        pool.drain();

        assertThat(filesNamed(".log")).hasSize(1);
        assertThat(listener.heard).noneMatch(event -> event.startsWith("failure"));
    }

    private void useAllInodes() {
        files.setFilesMax(files.files().size());
    }

    @Test
    void shouldFreeALogOfOneSegmentWithoutAFreeInode() throws Exception { // H15
        useAllInodes();

        log.writeStartSnapshot(2, ByteBuffer.allocate(100));
        pool.directly(() -> log.advanceLogStart(2, 2).join());
        pool.drain();

        assertThat(filesNamed(".log")).containsExactly(FOLDER.resolve("00000000000000000002.log"));
        assertThat(log.failure()).isEmpty();
    }

    @Test
    void shouldCompleteADeletionThatTheDiskHasRefused() throws Exception { // H15
        appendRecords(30);
        Directories.deleteBallast(files);
        fillDisk(0);
        assertThatThrownBy(() ->
                        pool.directly(() -> Directories.expireBelow(log, 32, 32).join()))
                .hasMessageContaining("No space left");

        fillDisk(1000);
        pool.directly(() -> log.tidy(0, 1).join());
        pool.drain();

        assertThat(log.sizeBytes()).isZero();
        assertThat(filesNamed(".log")).hasSize(1);
    }

    @Test
    void shouldKeepTheBallastForDeletionsWhileAnotherProgramTakesEveryFreeByte() throws Exception { // H15
        appendRecords(30);
        fillDisk(0);
        assertFails(Kind.DISK_FULL, directory::checkpoint);

        for (long start = 10; start <= 30; start += 10) {
            fillDisk(0);
            long to = start;
            int before = log.segmentCount();
            pool.directly(() -> log.advanceLogStart(to, 32).join());
            pool.drain();
            assertThat(log.segmentCount()).isLessThan(before);
        }
    }

    @Test
    void shouldBeginALeaderEpochOnAFullDisk() throws Exception { // H15
        fillDisk(0);
        log.assignEpoch(2, 2);

        pool.directly(() -> log.tidy(0, 1).join());

        assertThat(log.failure()).isEmpty();
    }

    @Test
    void shouldBeFullFromARefusedCallUntilAProbeSucceeds() throws Exception { // H14
        assertThat(directory.probeSpace()).isEmpty();
        useAllInodes();
        assertFails(Kind.DISK_FULL, () -> log.writeProducerSnapshot(2, ByteBuffer.allocate(1)));

        assertThat(directory.freeBytes()).isPositive();
        assertThat(directory.probeSpace()).contains("No space left on device");
        files.setFilesMax(files.files().size() + 1);
        assertThat(directory.probeSpace()).as("one inode lets no log roll").isPresent();

        files.setFilesMax(Integer.MAX_VALUE);
        assertThat(directory.probeSpace()).isEmpty();
        assertThat(files.files().keySet()).noneMatch(path -> path.toString().endsWith(".tmp"));
    }

    @Test
    void shouldCountAnExceededQuotaAsAFullDisk() throws Exception { // H14
        files.failWith("Disk quota exceeded");
        files.failOneIn(Operation.WRITE, 1);
        append(log, 1, "c");
        pool.drain();

        assertThat(directory.probeSpace())
                .hasValueSatisfying(why -> assertThat(why).contains("quota"));
        files.clearFaults();
        assertThat(directory.probeSpace()).isEmpty();
    }

    @Test
    void shouldKeepALogWholeUntilItsRemovalIsRecorded() throws Exception { // P14
        files.failWith("No space left on device");
        files.failOneIn(Operation.WRITE, 1);
        assertFails(Kind.DISK_FULL, () -> delete(Directories.LOG));

        files.clearFaults();
        files.losePower();
        open();

        assertThat(Batches.readAll(log, 1000)).containsExactly("0:a", "1:b");
    }

    @Test
    void shouldFreeTheDeletedRecordsThatShareASegmentWithUncommittedOnes() throws Exception { // H15
        trimOneSegmentToItsLastTwoRecords();
        long before = log.sizeBytes();
        assertThat(shrink(100)).as("the copy would not fit").isZero();

        long freed = shrink(1000);
        pool.drain();
        assertThat(log.sizeBytes()).isEqualTo(before - freed).isLessThan(before / 10);
        assertThat(files.files().keySet().stream().map(Path::toString)).noneMatch(path -> path.endsWith("000.log"));
        assertThat(Batches.readAll(log, 1000)).containsExactly("30:r28", "31:r29");

        assertThat(pool.directly(() -> log.truncateTo(31).join())).isEqualTo(31);
        append(log, 1, "new");
        pool.drain();
        assertThat(Batches.readAll(log, 1000)).containsExactly("30:r28", "31:new");
    }

    @Test
    void shouldKeepTheRemainingRecordsWhereverThePowerFailsDuringTheCopy() throws Exception { // H15
        trimOneSegmentToItsLastTwoRecords();
        pool.run(directory::close);
        SimFs.Snapshot trimmed = files.snapshot();
        boolean died = true;
        for (int operations = 1; died; operations++) {
            files.restore(trimmed);
            open();
            int process = files.process();
            files.crashAfter(operations, true);
            try {
                shrink(1000);
            } catch (LogException e) {
                assertThat(files.process()).as("%s", e).isNotEqualTo(process);
            }
            died = files.process() != process;
            directory.abandon();
            pool.forget();
            files.losePower();
            open();
            assertThat(Batches.readAll(log, 1000))
                    .as("operation %d", operations)
                    .containsExactly("30:r28", "31:r29");
            pool.run(directory::close);
        }
    }

    @Test
    void shouldNotCopyMoreOfASegmentThanThatFrees() throws Exception {
        log.configure(LogSettings.DEFAULT);
        appendRecords(30);
        pool.directly(() -> log.advanceLogStart(10, 30).join());
        assertThat(shrink(1 << 20)).isZero();
    }

    @Test
    void shouldKeepTheLogIfTheCopyOfASegmentsEndFindsNoRoom() throws Exception {
        trimOneSegmentToItsLastTwoRecords();
        pool.directly(() -> log.roll().join());
        pool.run(directory::checkpoint);
        fillDisk(20);
        assertThatThrownBy(() -> shrink(1000)).hasMessageContaining("No space left");
        assertThat(log.failure()).isEmpty();
        assertThat(files.files().keySet().stream().map(Path::toString)).noneMatch(path -> path.endsWith(".tmp"));
        assertThat(Batches.readAll(log, 1000)).containsExactly("30:r28", "31:r29");
    }

    /** Returns the bytes freed. */
    private long shrink(long copyBytesMax) throws LogException {
        long before = log.sizeBytes();
        try (ErasurePass pass = log.shrinkFirstSegment(copyBytesMax).orElse(null)) {
            while (pass != null && !pass.isDone()) {
                pass.step(100);
                pool.drain();
            }
        }
        return before - log.sizeBytes();
    }

    private void trimOneSegmentToItsLastTwoRecords() throws Exception {
        log.configure(LogSettings.DEFAULT);
        appendRecords(30);
        pool.directly(() -> Directories.expireBelow(log, 30, 30).join());
    }

    private void appendRecords(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            append(log, 1, "r" + i);
        }
        pool.drain();
    }

    @Test
    void shouldDeleteLogsAlsoWhenNothingIsLeft() throws Exception {
        fillDisk(0);
        delete(Directories.LOG);
        assertThat(directory.find(Directories.LOG)).isEmpty();
        assertThat(directory.failure()).isEmpty();
        assertThat(files.files().keySet().stream().map(Path::toString))
                .noneMatch(path -> path.contains(Directories.LOG.toString()));
        Path ballast = Directories.ROOT.resolve(".ballast");
        assertThat(files.contents(ballast)).hasSizeLessThan(256 << 10);

        files.setCapacityBytes(Long.MAX_VALUE);
        pool.directly(() -> directory.create(Directories.LOG, SETTINGS));
        pool.run(directory::checkpoint);
        assertThat(files.contents(ballast)).as("for the next time").hasSize(256 << 10);
    }

    @Test
    void shouldTrimOnAFullDiskWhoseCheckpointIsLargerThanTheFirstBallast() throws Exception { // H15
        for (int partition = 10; partition < 6_500; partition++) {
            LogId id = new LogId(Directories.LOG.topicId(), partition);
            append(pool.directly(() -> directory.create(id, SETTINGS)), 1, "a");
        }
        appendRecords(20);
        pool.run(directory::checkpoint);
        fillDisk(0);

        assertThat(pool.directly(() -> log.advanceLogStart(20, 22).join())).isEqualTo(20);
    }

    @Test
    void shouldDoLaterWhatAFullDiskRefusesOfADeletion() throws Exception {
        files.failWith("No space left on device");
        files.failOneIn(Operation.WRITE, 1);
        assertFails(Kind.DISK_FULL, () -> delete(Directories.LOG));
        assertThatThrownBy(() -> pool.directly(() -> directory.create(Directories.LOG, SETTINGS)))
                .hasMessageContaining("is being removed");

        files.clearFaults();
        delete(Directories.LOG);
        PartitionLog next = pool.directly(() -> directory.create(Directories.LOG, SETTINGS));
        assertThat(next.stagedEndOffset()).isZero();
        assertThat(next.stage(at(0, 1, produced(1, "anew")))).isTrue();
        pool.drain();
        assertThat(Batches.readAll(next, 1000)).containsExactly("0:anew");
    }

    private void delete(LogId id) throws Exception {
        pool.run(() -> directory.delete(id));
    }

    @Test
    void shouldBeReopenedLaterWhenTheDiskIsFullDuringRecovery() throws Exception {
        append(log, 1, "c", "d");
        fillDisk(100);
        pool.drain();
        files.failWith("No space left on device");
        files.failAfter(Operation.OPEN, 1);
        assertThatThrownBy(() -> pool.directly(() -> log.reopen().join())).hasMessageContaining("No space left");
        assertThat(directory.failure()).isEmpty();
        assertThat(log.failure()).isPresent();
        files.setCapacityBytes(Long.MAX_VALUE);
        assertThat(pool.directly(() -> log.reopen().join())).isEqualTo(3);
        append(log, 1, "new");
        pool.drain();
        assertThat(Batches.readAll(log, 1000)).containsExactly("0:a", "1:b", "2:c", "3:new");
    }

    @Test
    void shouldTakeTheDirectoryOfflineWhenAFlushFailsForLackOfSpaceDuringRecovery() throws Exception {
        append(log, 1, "c", "d");
        fillDisk(100);
        pool.drain();
        files.failWith("No space left on device");
        files.failAfter(Operation.FORCE, 1);
        assertThatThrownBy(() -> pool.directly(() -> log.reopen().join())).hasMessageContaining("No space left");
        assertThat(directory.failure()).isPresent(); // P36
    }

    @Test
    void shouldFailAndNotStandStillWhenAWriteThrowsAnError() throws Exception {
        files.failWithError(new OutOfMemoryError("for a test"));
        files.failAfter(Operation.WRITE, 1);
        append(log, 1, "c", "d");
        pool.drain();
        assertThat(listener.heard).containsExactly("failure IO 2 2");
        assertThat(log.stagedBytes()).isZero();
        assertThat(directory.failure()).isEmpty();
        assertThat(pool.directly(() -> log.reopen().join())).isEqualTo(2);
        append(log, 1, "e");
        pool.drain();
        assertThat(Batches.readAll(log, 1000)).containsExactly("0:a", "1:b", "2:e");
    }

    @Test
    void shouldStillFindDamageAfterARestartThatAReopenFound() throws Exception {
        append(log, 1, "c");
        fillDisk(10);
        pool.drain();
        assertThat(listener.heard).endsWith("failure DISK_FULL 2 2");
        files.setCapacityBytes(Long.MAX_VALUE);
        Path segment = FOLDER.resolve("00000000000000000000.log");
        Chunk first = produced(1, "a");
        long lengthOfSecond = first.sizeBytes() + Long.BYTES + Integer.BYTES - 1;
        first.release();
        files.flipBit(segment, lengthOfSecond * Byte.SIZE); // b is flushed: below the recovery point
        assertThatThrownBy(() -> pool.directly(() -> log.reopen().join())).hasMessageContaining("damaged at offset 1");
        pool.run(directory::checkpoint);
        pool.run(directory::close);
        open();
        assertThat(log.damage()).isPresent(); // P34: neither cut nor served
        assertThat(log.epochChain()).isNotEmpty();
    }

    @Test
    void shouldMakeRoomByRetentionOnAFullDisk() throws Exception {
        append(log, 1, "c", "d", "e", "f", "g", "h", "i", "j", "k");
        pool.drain();
        log.configure(SETTINGS.withRetention(1, LogSettings.UNLIMITED));
        fillDisk(0);
        assertThat(directory.freeBytes()).isZero();
        long start = pool.directly(() -> Directories.retain(log, 1, 11));
        assertThat(start).isGreaterThan(3);
        assertThat(directory.freeBytes()).isPositive();
    }

    @Test
    void shouldTakeTheDirectoryOfflineWhenAFlushFails() throws Exception {
        PartitionLog other = directory.create(new LogId(Directories.LOG.topicId(), 1), SETTINGS);
        Directories.Listener otherListener = new Directories.Listener();
        other.attach(otherListener);
        List<LogException> offline = new java.util.ArrayList<>();
        directory.onOffline(offline::add);
        append(log, 1, "c");
        files.failAfter(Operation.FORCE, 1);
        pool.drain();
        assertThat(listener.heard).containsExactly("failure IO 3 2");
        assertThat(otherListener.heard).containsExactly("failure IO 0 0");
        assertThat(offline).hasSize(1);
        assertThat(directory.failure()).isPresent();
        assertThat(other.stage(at(0, 1, produced(1, "x")))).isFalse();
        assertThatThrownBy(() -> pool.directly(() -> log.reopen().join())) // P36
                .hasMessageContaining("offline");
        assertThat(Batches.readAll(log, 1000)).hasSize(3);
    }

    @Test
    void shouldGoOfflineWhenAnEpochWithoutRecordsCannotBeForgotten() throws Exception {
        log.assignEpoch(2, 2);
        pool.directly(() -> log.advanceLogStart(0, 0).join()); // which writes the epoch down before
        files.failAfter(Operation.FORCE, 1);
        assertThatThrownBy(() -> pool.directly(() -> log.truncateTo(2).join())).hasMessageContaining("epochs");
        assertThat(directory.failure())
                .as("or every cut would fail for ever, and the node never say so")
                .isPresent();
    }

    @Test
    void shouldGoOfflineWhenTheCatalogueCannotBeFlushed() throws Exception {
        List<LogException> offline = new java.util.ArrayList<>();
        directory.onOffline(offline::add);
        files.failAfter(Operation.FORCE, 1);
        LogId second = new LogId(Directories.LOG.topicId(), 1);
        assertThatThrownBy(() -> directory.create(second, SETTINGS)).hasMessageContaining("creating log");
        pool.drain();
        assertThat(offline).as("or it would be tried again for ever").hasSize(1);
        assertThat(listener.heard).containsExactly("failure IO 2 2");
        files.crash();
        directory = pool.directly(() -> Directories.open(files, Directories.ROOT, SETTINGS, pool));
        directory.create(second, SETTINGS);
        assertThat(directory.logs()).containsOnlyKeys(Directories.LOG, second);
    }

    @Test
    void shouldGoOfflineWhenALogCannotBeRemovedFromTheCatalogue() throws Exception {
        files.failAfter(Operation.FORCE, 1);
        assertThatThrownBy(() -> delete(Directories.LOG)).hasMessageContaining("removing log");
        pool.drain();
        assertThat(directory.failure()).isPresent();
    }

    @Test
    void shouldNotTrustPagesThatAFailedFlushOfAnEarlierProcessLeftClean() throws Exception {
        append(log, 1, "c");
        files.failAfter(Operation.FORCE, 1);
        pool.drain();
        files.crash(); // the page cache lives on, and shows "c" as if it were on disk
        open();
        long end = log.flushedEndOffset();
        files.losePower();
        open();
        assertThat(log.writtenEndOffset()).isEqualTo(end);
    }

    @Test
    void shouldFlushTheNameOfASegmentThatACrashLeftUnflushed() throws Exception {
        files.failAfter(Operation.FORCE_DIRECTORY, 1);
        pool.directly(() -> log.roll().handle((done, failure) -> failure).join());
        for (int i = 0; i < 8; i++) { // a name is lost by chance
            files.crash();
            open();
            long end = log.writtenEndOffset();
            log.stage(at(end, 2 + i, produced(1, "n")));
            pool.drain();
            files.losePower();
            open();
            assertThat(log.writtenEndOffset()).isEqualTo(end + 1);
        }
    }

    @Test
    void shouldSayDiskFullAsAKind() {
        assertThat(LogException.of("x", new java.io.IOException("No space left on device"))
                        .kind())
                .isEqualTo(Kind.DISK_FULL);
    }
}
