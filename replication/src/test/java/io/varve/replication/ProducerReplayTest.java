// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.fail;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.loop.Ages;
import io.varve.record.BatchHeader;
import io.varve.replication.producer.AbortedRanges;
import io.varve.replication.producer.ProducerMemory;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.PublisherIds;
import io.varve.replication.producer.Transactions;
import io.varve.storage.AbortedRange;
import io.varve.storage.Chunk;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionRequest;
import io.varve.storage.CompactionSettings;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.DirectorySettings;
import io.varve.storage.FileWork;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.testkit.SimFs;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ProducerReplayTest {
    private static final int BATCHES = 6;
    private static final Path ROOT = Path.of("/data");
    private static final LogId ID = new LogId(new UUID(1, 1), 0);
    private static final Path FOLDER = ROOT.resolve("logs").resolve(ID.toString());

    private final SimFs files = new SimFs(1);
    private final ProducerOwner owner = new ProducerOwner("t-0", ProducerMemory.unbounded());
    private DataDirectory directory;
    private PartitionLog log;

    @BeforeEach
    void write() throws Exception {
        DataDirectory.format(
                files,
                ROOT,
                new DirectoryIdentity(new UUID(2, 2), 1, new UUID(3, 3), DirectoryIdentity.FORMAT_VERSION));
        directory = DataDirectory.open(files, ROOT, DirectorySettings.of(Runnable::run));
        log = directory.create(ID, LogSettings.DEFAULT);
        for (int i = 0; i < BATCHES; i++) {
            Chunk batch = TestBatches.idempotent(i % 2, 0, i / 2 * 3, 3);
            batch.assign(3L * i, 1);
            log.stage(batch);
        }
        log.flush().join();
    }

    @AfterEach
    void close() throws Exception {
        directory.close();
    }

    @Test
    void shouldFindEveryWrongBitOfAHeaderThatWouldChangeWhatIsKnownOfProducers() throws Exception {
        Path segment = FOLDER.resolve("0".repeat(20) + ".log");
        ProducerStates right = replay(true);
        assertThat(right.size()).isEqualTo(2);

        for (long at = 0; at < log.sizeBytes(); at += log.sizeBytes() / BATCHES) {
            for (long bit = 8 * (at + BatchHeader.ATTRIBUTES_AT); bit < 8 * (at + BatchHeader.SIZE_BYTES); bit++) {
                assertSameOrDamaged(right, segment, bit);
            }
        }

        files.flipBit(segment, 8 * log.sizeBytes() - 1);
        assertThat(replay(false).sameAs(right)).as("the only copy goes on").isTrue();
    }

    @Test
    void shouldFindEveryWrongBitThatWouldChangeWhatIsKnownOfAPublisher() throws Exception { // P70
        long start = log.sizeBytes();
        for (int i = 0; i < 3; i++) {
            Chunk batch = TestBatches.idempotent(PublisherIds.idFor(-1), 4 * i, 1_000 - i, 3);
            batch.assign(3L * (BATCHES + i), 1);
            log.stage(batch);
        }
        log.flush().join();
        ProducerStates right = replay(true);

        for (long at = start; at < log.sizeBytes(); at += start / BATCHES) {
            for (long bit = 8 * (at + BatchHeader.ATTRIBUTES_AT); bit < 8 * (at + BatchHeader.SIZE_BYTES); bit++) {
                assertSameOrDamaged(right, FOLDER.resolve("0".repeat(20) + ".log"), bit);
            }
        }
    }

    @Test
    void shouldCallTheCopyDamagedWhoseSnapshotAtTheStartCannotBeRead() throws Exception {
        moveStart(6);
        moveStart(12);
        files.flipBit(snapshot(12), 300);
        log.scrub(0, 1 << 20);

        assertThatExceptionOfType(LogException.class)
                .isThrownBy(() -> replay(true))
                .withMessageContaining(snapshot(12).toString())
                .matches(e -> e.kind() == LogException.Kind.DAMAGED);
        assertThat(replay(false).size()).as("the only copy goes on").isEqualTo(2);
    }

    @Test
    void shouldCallTheStartingPointOfTheOnlyCopyIncompleteIfItNeedsADamagedSnapshot() throws Exception { // P34, P41
        assertThat(uncheckedStartAt(0).complete()).isTrue();
        moveStart(6);
        LogStarts.keepProducers(log, owner, 12, Ages.UNKNOWN, true).run();
        assertThat(uncheckedStartAt(6).complete()).isTrue();

        files.flipBit(snapshot(6), 300);

        assertThat(uncheckedStartAt(6).complete()).isFalse();
        assertThat(uncheckedStartAt(9).complete()).isFalse();
        assertThat(uncheckedStartAt(12).complete())
                .as("a later snapshot is intact")
                .isTrue();
    }

    @Test
    void shouldDoWithoutASnapshotWhoseBatchesAreStillThere() throws Exception {
        ProducerStates right = replay(true);
        moveStart(6);
        LogStarts.keepProducers(log, owner, 12, Ages.UNKNOWN, true).run();
        files.flipBit(snapshot(12), 300);

        assertThat(replay(true).sameAs(right)).isTrue();
    }

    @Test
    void shouldStoreASnapshotInOrderWithTheTruncationsOfTheLog() throws Exception {
        var snapshotter = new ProducerSnapshotter("t-0", log, _ -> fail("a snapshot needs no other thread"));

        assertThat(snapshotter.take(replay(true), 18)).isCompleted();
        assertThat(files.exists(snapshot(18))).isTrue();

        log.truncateTo(12).join();
        assertThat(files.exists(snapshot(18))).isFalse();
    }

    @Test
    void shouldNeitherStoreNorMoveToAStateThatWasReplayedBeforeACut() throws Exception {
        var coldReads = new ArrayDeque<Runnable>();
        var snapshotter = new ProducerSnapshotter("t-0", log, coldReads::add);
        FileWork<Long> replayed = LogStarts.keepProducers(log, owner, 12, Ages.UNKNOWN, true);
        var moved = snapshotter.storeReplayed(
                () -> replayed, log::logStartOffset, work -> log.advanceLogStart(work, 18, true));

        snapshotter.cutting();
        log.truncateTo(6).join();
        stage(TestBatches.idempotent(7, 0, 0, 12));
        coldReads.remove().run();

        assertThat(moved).isCompletedWithValue(0L);
        assertThat(files.exists(snapshot(12))).isFalse();
    }

    @Test
    void shouldStoreTheSnapshotAtTheNewStartAgainIfALaterOneHasReplacedIt() throws Exception {
        ProducerStates right = replay(true);
        log.checkpointHighWatermark(18);
        LogStarts.keepProducers(log, owner, 12, Ages.UNKNOWN, true).run();
        FileWork<Long> found = LogStarts.keepProducers(log, owner, 12, Ages.UNKNOWN, true);
        log.writeProducerSnapshot(18, right.encode());
        assertThat(files.exists(snapshot(12))).isFalse();

        log.advanceLogStart(found, 18, true).join();

        log.truncateTo(15).join();
        assertThat(replay(true).size()).isEqualTo(2);
        assertThat(files.exists(snapshot(12))).isTrue();
    }

    @Test
    void shouldKeepProducersAgainWhenACutTookTheirSnapshot() throws Exception {
        stage(TestBatches.idempotentSized(0, 300_000), TestBatches.idempotentSized(1, 10));
        ProducerSnapshotter keeper = new ProducerSnapshotter("t-0", log, Runnable::run);
        keeper.take(replay(true), 20).join();

        assertThat(keeper.isWorthwhile()).isFalse();

        log.truncateTo(19).join();
        ProducerReplay.Result replay = ProducerReplay.of(log, owner, 0, true);
        keeper.rebuilt(replay.fromOffset(), replay.bytes());

        assertThat(keeper.isWorthwhile()).isTrue();
    }

    @Test
    void shouldFindEveryWrongBitOfAHeaderThatWouldChangeATransaction() throws Exception { // T17
        List<Long> positions = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            positions.add(log.sizeBytes());
            stage(TestBatches.transactional(9, i, 0, 1));
            positions.add(log.sizeBytes());
            stage(TestBatches.marker(9, i + 1, false, 1));
        }
        Path segment = FOLDER.resolve("0".repeat(20) + ".log");
        ProducerStates right = replay(true);

        for (long bit = 8 * (positions.get(2) + BatchHeader.ATTRIBUTES_AT); bit < 8 * positions.get(4); bit++) {
            assertSameOrDamaged(right, segment, bit);
        }
    }

    @Test
    void shouldShipOpenTransactionsButNoAbortedRangesToAFollowerThatIsReset() throws Exception { // T18
        stage(
                TestBatches.transactional(8, 0, 0, 1),
                TestBatches.transactional(9, 0, 0, 1),
                TestBatches.marker(9, 0, false, 1),
                TestBatches.of(1));
        moveStart(21);

        LogStarts.Point start = LogStarts.at(log, owner, 0, UnpooledByteBufAllocator.DEFAULT, 0, true);

        Transactions shipped = ProducerStates.decode(start.producers()).transactions();
        assertThat(shipped.undecided(21)).containsExactly(new OpenTransactions.Open(8, (short) 0, 18, 0));
        assertThat(shipped.aborted().isEmpty()).isTrue();
    }

    @Test
    void shouldFindTheRangesBelowALogStartThatWasPreparedButNeverMoved() throws Exception { // T18
        stage(TestBatches.transactional(9, 0, 0, 1), TestBatches.marker(9, 0, false, 1), TestBatches.of(1));
        LogStarts.keepProducers(log, owner, 20, Ages.UNKNOWN, true).run();

        List<AbortedRanges.File> listed =
                replay(true).transactions().aborted().view().files(18, 19);

        assertThat(listed).hasSize(1);
        assertThat(ProducerReplay.aborted(log, owner, listed.get(0))).containsExactly(new AbortedRange(9, 18, 19));
    }

    @Test
    void shouldReopenATransactionWhoseMarkerWasTruncated() throws Exception { // T17
        stage(TestBatches.transactional(9, 0, 0, 1), TestBatches.marker(9, 0, false, 1));
        log.writeProducerSnapshot(20, replay(true).encode());
        log.truncateTo(19).join();

        Transactions transactions = replay(true).transactions();

        assertThat(transactions.lastStableOffset(19)).isEqualTo(18);
        assertThat(transactions.aborted().isEmpty()).isTrue();
    }

    @Test
    void shouldNotKeepOpenATransactionOfAnOldSnapshotWhoseMarkerCompactionRemoved() throws Exception { // T20
        log.configure(LogSettings.DEFAULT.withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 0)));
        stage(TestBatches.transactional(9, 0, 0, 1));
        log.writeProducerSnapshot(19, replay(true).encode());
        stage(TestBatches.marker(9, 0, false, 1));
        for (int pass = 1; pass <= 3; pass++) {
            stage(TestBatches.of(1));
            log.roll().join();
            long end = log.writtenEndOffset();
            long now = pass * 10_000L;
            CompactionRequest request =
                    new CompactionRequest(Ages.at(now), end, end, id -> false, CompactionRequest.KEY_MAP_BYTES_MIN);
            try (CompactionPass running = log.compaction(request).orElseThrow()) {
                while (!running.isDone()) {
                    running.step(1 << 20, now);
                }
            }
        }
        assertThat(log.tombstoneHorizon()).as("the marker is gone").isGreaterThan(19);

        assertThat(replay(true).openTransaction(9)).isNull();
    }

    private void stage(Chunk... batches) {
        for (Chunk batch : batches) {
            batch.assign(log.stagedEndOffset(), 1);
            log.stage(batch);
        }
        log.flush().join();
    }

    private void moveStart(long offset) throws LogException {
        LogStarts.keepProducers(log, owner, offset, Ages.UNKNOWN, true).run();
        log.advanceLogStart(offset, log.writtenEndOffset()).join();
    }

    private LogStarts.Point uncheckedStartAt(long offset) throws LogException {
        return LogStarts.at(log, owner, offset, UnpooledByteBufAllocator.DEFAULT, 0, false);
    }

    private static Path snapshot(long endOffset) {
        return FOLDER.resolve("%020d.producers".formatted(endOffset));
    }

    private ProducerStates replay(boolean verify) throws LogException {
        return ProducerReplay.of(log, "t-0", 0, verify);
    }

    private void assertSameOrDamaged(ProducerStates right, Path segment, long bit) {
        files.flipBit(segment, bit);
        try {
            assertThat(replay(true).sameAs(right)).as("with bit %d", bit).isTrue();
        } catch (LogException e) {
            assertThat(e.kind()).isEqualTo(LogException.Kind.DAMAGED);
        }
        files.flipBit(segment, bit);
    }
}
