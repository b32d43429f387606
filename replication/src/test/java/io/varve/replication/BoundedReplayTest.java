// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import static io.varve.replication.ReplicaHouse.append;
import static io.varve.replication.ReplicaHouse.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.loop.Ages;
import io.varve.loop.LoopClock;
import io.varve.replication.producer.AbortedRanges;
import io.varve.replication.producer.ProducerMemory;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionRequest;
import io.varve.storage.CompactionSettings;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.DirectorySettings;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.testkit.SimFs;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** H19: the producer state at any offset takes a replay of about one interval, however large the log is. */
class BoundedReplayTest {
    private static final LogSettings SETTINGS = LogSettings.DEFAULT.withSegmentSizeBytes(64 << 10);
    private static final long INTERVAL = SETTINGS.snapshotIntervalBytes(0);
    private static final int BATCH_BYTES = 8_000;
    private static final int BATCHES = 400;
    private static final Path ROOT = Path.of("/data");

    private final SimFs files = new SimFs(1);
    private final ProducerOwner owner = new ProducerOwner("t-0", ProducerMemory.unbounded());
    private DataDirectory directory;

    @AfterEach
    void close() throws LogException {
        if (directory != null) {
            directory.close();
        }
    }

    @Test
    void shouldKeepTheIntervalOfALargeLogAt128MiB() {
        assertThat(LogSettings.DEFAULT.snapshotIntervalBytes(8 << 20)).isEqualTo(128 << 20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReplayNothingAfterAStop(boolean isIdempotent) throws LogException {
        try (ReplicaHouse house = house()) {
            fill(house, house.lead(0, 1), isIdempotent);
        }

        assertThat(ProducerReplay.of(open(), owner, 0, true).bytes()).isLessThan(isIdempotent ? 1 : INTERVAL);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReplayOneIntervalAfterAKillOrATruncation(boolean isIdempotent) throws LogException {
        ReplicaHouse house = house();
        Partition partition = house.lead(0, 1);
        fill(house, partition, isIdempotent);
        get(partition.addMissingSnapshot(BATCHES)); // It waits for the pending snapshots.
        house.kill();
        PartitionLog log = open();

        for (long end = BATCHES; end > 0; end -= 37) {
            log.truncateTo(end).join();
            assertThat(ProducerReplay.of(log, owner, 0, true).bytes()).isLessThanOrEqualTo(INTERVAL + BATCH_BYTES);
        }
    }

    @Test
    void shouldReplayOneIntervalForATrimAndDeleteTheSnapshotsBelowIt() throws LogException {
        try (ReplicaHouse house = house()) {
            fill(house, house.lead(0, 1), true);
        }
        PartitionLog log = open();
        assertThat(longestReplay(log)).isLessThanOrEqualTo(INTERVAL + BATCH_BYTES);

        trim(log, BATCHES - 1);

        assertThat(snapshots()).hasSizeLessThanOrEqualTo(2);
    }

    @Test
    void shouldTrimALogOfOneSegmentWithoutAFreeByte() throws LogException { // H15
        PartitionLog log = withoutSnapshots(3, i -> batch(true, i));
        directory.checkpoint();
        files.setCapacityBytes(files.usedBytes());

        trim(log, 3);

        assertThat(log.sizeBytes()).isZero();
    }

    @Test
    void shouldTrimByWayOfAnExistingSnapshotWhenNoNewOneFits() { // H15
        try (ReplicaHouse house = house()) {
            Partition partition = house.lead(0, 1);
            for (long id = 1_000; id < 4_000; id++) { // Their state is too large for the ballast.
                get(append(partition, TestBatches.idempotent(id, 0, 0, 1)));
            }
            fill(house, partition, true);
            long end = house.log(partition).writtenEndOffset();
            get(partition.addMissingSnapshot(end)); // It waits for the pending snapshots.
            files.setCapacityBytes(files.usedBytes());

            await().until(() -> {
                get(partition.trim(end - 1));
                return house.log(partition).logStartOffset() == end - 1;
            });

            assertThat(get(append(partition, batch(true, BATCHES)))).isInstanceOf(AppendResult.Appended.class);
        }
    }

    @Test
    void shouldReadNoBatchForATrimOfALogWithoutProducers() throws LogException {
        PartitionLog log = withoutSnapshots(BATCHES, i -> batch(false, i));
        log.writeProducerSnapshot(BATCHES, new ProducerStates().encode());

        assertThat(longestReplay(log)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReplayALogOfAnEarlierReleaseOnlyAtItsFirstStart(boolean isIdempotent) throws LogException {
        withoutSnapshots(BATCHES, i -> batch(isIdempotent, i));
        directory.close();
        ReplicaHouse house = house();
        Partition partition = house.lead(0, 2);
        get(partition.addMissingSnapshot(BATCHES));
        house.kill();

        assertThat(ProducerReplay.of(open(), owner, 0, true).bytes()).isZero();
    }

    @Test
    void shouldReplayEachBatchOfAnEarlierReleaseOnceForRetention() throws LogException {
        PartitionLog log = withoutSnapshots(BATCHES, i -> batch(true, i));
        trim(log, 300);

        assertThat(ProducerReplay.checkedUpTo(log, owner, 301, 0).bytes()).isLessThan(2 * BATCH_BYTES);
    }

    @Test
    void shouldAddTheMissingSnapshotsWithOneReplayOfTheLog() throws LogException {
        PartitionLog log = withoutSnapshots(BATCHES, i -> batch(true, i));
        ProducerStates right = ProducerReplay.upTo(log, owner, 333, 0, true);

        assertThat(addMissing(log)).isBetween(log.sizeBytes() - 3 * INTERVAL, log.sizeBytes());

        assertThat(addMissing(log)).isZero();
        assertThat(longestReplay(log)).isLessThanOrEqualTo(2 * INTERVAL + BATCH_BYTES);
        assertThat(ProducerReplay.upTo(log, owner, 333, 0, true).sameAs(right)).isTrue();
    }

    @Test
    void shouldVerifyTheBatchesOfManyShortLivedProducersInFewReads() throws LogException { // P34
        PartitionLog log = withoutSnapshots(10_000, i -> TestBatches.idempotent(i, 0, 0, 1));
        AtomicInteger reads = new AtomicInteger();
        PartitionLog counted = (PartitionLog) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {PartitionLog.class}, (proxy, method, arguments) -> {
                    reads.addAndGet(method.getName().equals("read") ? 1 : 0);
                    return method.invoke(log, arguments);
                });

        assertThat(ProducerReplay.of(counted, owner, 0, true).states().size()).isEqualTo(10_000);

        assertThat(reads).hasValueBetween(1, 2 * log.segmentCount());
    }

    @Test
    void shouldNotRepeatAllAbortedTransactionsInEachAddedSnapshot() throws LogException { // T18
        int transactions = 4 * AbortedRanges.RANGES_PER_FILE;
        PartitionLog log = withoutSnapshots(
                2 * transactions,
                i -> i % 2 == 0 ? TestBatches.transactional(9, 0, i / 2, 1) : TestBatches.marker(9, 0, false, 1));

        addMissing(log);

        AbortedRanges aborted = ProducerStates.decode(
                        log.latestProducerSnapshot().orElseThrow().state())
                .transactions()
                .aborted();
        assertThat(aborted.countInMemory()).isLessThan(2 * AbortedRanges.RANGES_PER_FILE);
        List<AbortedRanges.File> named = aborted.view().files(0, Long.MAX_VALUE);
        assertThat(named).isNotEmpty();
        for (AbortedRanges.File file : named) {
            assertThat(ProducerReplay.aborted(log, owner, file)).hasSize(AbortedRanges.RANGES_PER_FILE);
        }
    }

    @Test
    void shouldNotStoreAStateThatADamagedSnapshotLeavesUnknown() throws LogException { // P34
        PartitionLog log = withoutSnapshots(BATCHES, i -> batch(i == 0, i));
        trim(log, 1);
        Path atStart = snapshots().get(0);
        files.flipBit(atStart, 200);
        ProducerReplay.Result unchecked = ProducerReplay.of(log, owner, 0, false);
        assertThat(unchecked.states().isEmpty()).isTrue();
        ProducerSnapshotter snapshotter = new ProducerSnapshotter("t-0", log, Runnable::run);
        snapshotter.rebuilt(unchecked.fromOffset(), unchecked.bytes());

        snapshotter.take(unchecked.states(), BATCHES).join();

        assertThatThrownBy(() -> addMissing(log)).isInstanceOf(LogException.class);
        assertThat(snapshots()).containsExactly(atStart);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 50_000})
    void shouldRetainSnapshotsOfAtMostAnEighthOfTheLog(int snapshotBytes) throws LogException {
        PartitionLog log = withoutSnapshots(BATCHES, i -> batch(true, i));

        for (int end = 5; end <= BATCHES; end += 5) {
            log.checkpointHighWatermark(end);
            log.writeProducerSnapshot(end, ByteBuffer.allocate(snapshotBytes));
        }

        long intervals = log.sizeBytes() / SETTINGS.snapshotIntervalBytes(snapshotBytes);
        assertThat((long) snapshots().size()).isBetween(intervals, 2 * intervals + 1);
        assertThat((long) snapshots().size() * snapshotBytes).isLessThan(log.sizeBytes() / 8);
    }

    @Test
    void shouldDeleteTheSnapshotsThatCompactionHasMovedTogether() throws LogException {
        PartitionLog log = withoutSnapshots(
                10_000,
                i -> i % 2 == 0 ? TestBatches.transactional(9, 0, i * 10, 20) : TestBatches.marker(9, 0, false, 1));
        long end = log.writtenEndOffset();
        addMissing(log);
        int before = snapshots().size();
        log.configure(SETTINGS.withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 0)));
        log.roll().join();
        CompactionRequest request = new CompactionRequest(Ages.at(10_000), end, end, id -> false, 16 << 20);
        try (CompactionPass pass = log.compaction(request).orElseThrow()) {
            while (!pass.isDone()) {
                pass.step(1 << 20, 10_000);
            }
        }

        log.writeProducerSnapshot(end, ByteBuffer.allocate(100));

        assertThat(snapshots()).hasSizeLessThan(before);
    }

    private ReplicaHouse house() {
        return new ReplicaHouse(files, 1 << 20, SETTINGS, LoopClock.SYSTEM);
    }

    /** A snapshot is taken at the end of a turn, so each batch gets a turn of its own. */
    private static void fill(ReplicaHouse house, Partition partition, boolean isIdempotent) {
        for (int i = 0; i < BATCHES; i++) {
            assertThat(get(append(partition, batch(isIdempotent, i)))).isInstanceOf(AppendResult.Appended.class);
            await().pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(1))
                    .until(() ->
                            house.endOffsetOfLastTurn == house.log(partition).stagedEndOffset());
        }
    }

    private static Chunk batch(boolean isIdempotent, int sequence) {
        return isIdempotent ? TestBatches.idempotentSized(sequence, BATCH_BYTES) : TestBatches.sized(1, BATCH_BYTES, 1);
    }

    /** Opens the log that {@link ReplicaHouse} uses for partition 0. */
    private PartitionLog open() throws LogException {
        directory = DataDirectory.open(files, ROOT, DirectorySettings.of(Runnable::run));
        return directory.create(new LogId(new UUID(7, 7), 0), SETTINGS);
    }

    private PartitionLog withoutSnapshots(int batches, IntFunction<Chunk> batch) throws LogException {
        DataDirectory.format(files, ROOT, new DirectoryIdentity(new UUID(1, 1), 1, new UUID(2, 2), 1));
        PartitionLog log = open();
        for (int i = 0; i < batches; i++) {
            Chunk chunk = batch.apply(i);
            chunk.assign(log.stagedEndOffset(), 1);
            log.stage(chunk);
        }
        log.flush().join();
        log.checkpointHighWatermark(log.writtenEndOffset());
        return log;
    }

    private void trim(PartitionLog log, long offset) throws LogException {
        LogStarts.keepProducers(log, owner, offset, Ages.UNKNOWN, true).run();
        log.advanceLogStart(offset, log.writtenEndOffset()).join();
    }

    /** Returns the bytes replayed. */
    private long addMissing(PartitionLog log) throws LogException {
        long bytes = 0;
        Optional<MissingSnapshots.Added> added =
                MissingSnapshots.addFirst(log, owner, 0, 0).run();
        while (added.isPresent()) {
            bytes += added.get().replayedBytes();
            added = MissingSnapshots.addFirst(log, owner, added.get().endOffset(), 0)
                    .run();
        }
        return bytes;
    }

    private long longestReplay(PartitionLog log) throws LogException {
        long longest = 0;
        for (long end = 1; end <= log.writtenEndOffset(); end += 3) {
            longest = Math.max(
                    longest, ProducerReplay.checkedUpTo(log, owner, end, 0).bytes());
        }
        return longest;
    }

    private List<Path> snapshots() {
        return files.files().keySet().stream()
                .filter(path -> path.toString().endsWith(".producers"))
                .toList();
    }
}
