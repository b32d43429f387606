// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import static io.varve.replication.ReplicaHouse.append;
import static io.varve.replication.ReplicaHouse.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.loop.Ages;
import io.varve.loop.LoopClock;
import io.varve.record.BatchHeader;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.replication.producer.AbortedRanges;
import io.varve.storage.AbortedRange;
import io.varve.storage.Chunk;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionRequest;
import io.varve.storage.CompactionSettings;
import io.varve.storage.LogException;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.testkit.SimFs;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CommittedReadTest {
    private static final int CACHED = 1 << 20;
    private static final CoordinatorPosition POSITION = new CoordinatorPosition(1, 1);
    private static final LogSettings SETTINGS = LogSettings.DEFAULT.withSegmentSizeBytes(256 << 10);

    @ParameterizedTest
    @ValueSource(ints = {0, CACHED})
    void shouldStopAtTheLastStableOffsetAndListTheAbortedRangesByFirstOffset(int tailCacheBytes) { // T15, T16
        try (ReplicaHouse house = new ReplicaHouse(tailCacheBytes)) {
            Partition partition = house.lead(0, 1);
            get(append(partition, TestBatches.of(2)));
            write(partition, 1, 0);
            write(partition, 2, 0);
            write(partition, 3, 0);
            end(partition, 2, false);
            end(partition, 3, true);

            Deliveries reader = read(partition, 0, ReadIsolation.COMMITTED);
            assertThat(reader.next())
                    .returns(2L, Delivery::nextOffset)
                    .returns(2L, Delivery::lastStableOffset)
                    .returns(7L, Delivery::highWatermark);
            assertThat(read(partition, 0, ReadIsolation.UNCOMMITTED).next())
                    .returns(7L, Delivery::nextOffset)
                    .returns(2L, Delivery::lastStableOffset);
            assertThat(offset(partition.end(ReadIsolation.COMMITTED))).isEqualTo(2);
            assertThat(offset(partition.end())).isEqualTo(7);
            assertThat(offset(partition.atNewestTime(ReadIsolation.COMMITTED))).isEqualTo(1);
            assertThat(get(partition.openTransactions()).transactions())
                    .extracting(OpenTransactions.Open::firstOffset)
                    .containsExactly(2L);
            assertThat(partition.oldestTransactionMillis()).isPositive();

            CompletableFuture<AppendResult> aborted = new CompletableFuture<>();
            partition.abortOpenTransaction(1, (short) 0, deadline(), aborted::complete); // T14
            assertThat(reader.next().aborted()).containsExactly(new AbortedRange(1, 2, 7), new AbortedRange(2, 3, 5));
            assertThat(partition.lastStableOffset()).isEqualTo(8);
            assertThat(partition.oldestTransactionMillis()).isEqualTo(-1);
            assertThat(read(partition, 3, ReadIsolation.COMMITTED).next().aborted())
                    .as("the range of producer 1 has only its marker here")
                    .containsExactly(new AbortedRange(1, 2, 7), new AbortedRange(2, 3, 5));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKnowOpenAndAbortedTransactionsAfterARestartEvenIfTheirStartWasTrimmed(boolean isClean) { // T15, T17
        SimFs files = new SimFs(1);
        ReplicaHouse first = new ReplicaHouse(files, CACHED, SETTINGS, LoopClock.SYSTEM);
        Partition partition = first.lead(0, 1);
        write(partition, 1, 0);
        write(partition, 2, 0);
        write(partition, 1, 1);
        write(partition, 2, 1);
        end(partition, 2, false);
        assertThat(offset(partition.trim(2))).isEqualTo(2);
        if (isClean) {
            first.close();
        } else {
            first.kill();
        }
        try (ReplicaHouse house = new ReplicaHouse(files, CACHED, SETTINGS, LoopClock.SYSTEM)) {
            partition = house.lead(0, 2);
            assertThat(offset(partition.end(ReadIsolation.COMMITTED))).isEqualTo(2);
            end(partition, 1, false);
            assertThat(read(partition, 2, ReadIsolation.COMMITTED).next().aborted())
                    .containsExactly(new AbortedRange(1, 0, 5), new AbortedRange(2, 1, 4));
        }
    }

    @Test
    void shouldServeOldRangesFromAFileAndRebuildItWhenItIsLostOrDamaged() throws Exception { // T18
        int count = AbortedRanges.RANGES_PER_FILE + 600;
        List<AbortedRange> all = LongStream.range(0, count)
                .mapToObj(i -> new AbortedRange(1, 2 * i, 2 * i + 1))
                .toList();
        SimFs files = new SimFs(1);
        try (ReplicaHouse house = new ReplicaHouse(files, CACHED, SETTINGS, LoopClock.SYSTEM)) {
            Partition partition = house.lead(0, 1);
            abortMany(partition, count);
            await().until(() -> countInMemory(partition) == 600);
            assertThat(abortedUpTo(partition, 2L * count)).isEqualTo(all);
        }
        Path file = abortedFiles(files).get(0);
        byte[] intact = files.contents(file);
        files.delete(file);
        try (ReplicaHouse house = new ReplicaHouse(files, CACHED, SETTINGS, LoopClock.SYSTEM)) {
            Partition partition = house.lead(0, 2);
            assertThat(countInMemory(partition))
                    .as("the snapshot lists the file")
                    .isEqualTo(600);
            assertThat(abortedUpTo(partition, 2L * count)).isEqualTo(all);
            assertThat(files.contents(file)).isEqualTo(intact);

            files.flipBit(file, 4L * intact.length);
            assertThat(abortedUpTo(partition, 2L * count)).isEqualTo(all);
            assertThat(files.contents(file)).isEqualTo(intact);

            partition.abortedRecordsRemoved(2L * count);
            await().until(() -> abortedFiles(files).isEmpty());
            assertThat(countInMemory(partition)).isZero();
        }
    }

    /** The replay finds no ranges for batches that have left the log since they were read. */
    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotDeliverAbortedBatchesThatAreRemovedWhileTheirFileIsRebuilt(boolean isTrimmed)
            throws Exception { // I33
        int count = AbortedRanges.RANGES_PER_FILE + 600;
        LogSettings compacted = SETTINGS.withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 0));
        SimFs files = new SimFs(1);
        try (ReplicaHouse house = new ReplicaHouse(files, 0, compacted, LoopClock.SYSTEM)) {
            Partition partition = house.lead(0, 1);
            abortMany(partition, count);
            await().until(() -> countInMemory(partition) == 600);
            files.flipBit(abortedFiles(files).get(0), 100);

            Readers readers = partition.shell().readers();
            Deliveries reader;
            synchronized (readers.aborted()) { // This stops the reader between its batches and their ranges.
                reader = read(partition, 0, ReadIsolation.COMMITTED);
                await().until(reader::isRebuilding);
                if (isTrimmed) {
                    assertThat(offset(partition.trim(100))).isEqualTo(100);
                } else {
                    compact(readers.log());
                }
            }

            if (isTrimmed) {
                assertThat(reader.nextEvent()).asString().startsWith("OFFSET_OUT_OF_RANGE");
            } else {
                assertThat(reader.next().nextOffset()).isPositive();
                assertThat(reader.dataBatches).hasValue(0);
            }
        }
    }

    @Test
    void shouldNotServeFromTheTailCacheWhatCompactionHasRemoved() throws Exception {
        LogSettings compacted = SETTINGS.withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 0));
        try (ReplicaHouse house = new ReplicaHouse(new SimFs(1), CACHED, compacted, LoopClock.SYSTEM)) {
            Partition partition = house.lead(0, 1);
            write(partition, 1, 0);
            end(partition, 1, false);
            compact(house.log(partition));

            Deliveries reader = read(partition, 0, ReadIsolation.UNCOMMITTED);

            assertThat(reader.next().nextOffset()).isPositive();
            assertThat(reader.dataBatches).hasValue(0);
        }
    }

    @Test
    void shouldNotServeFromTheTailCacheWhatWasTrimmed() throws Exception {
        try (ReplicaHouse house = new ReplicaHouse(new SimFs(1), CACHED, SETTINGS, LoopClock.SYSTEM)) {
            Partition partition = house.lead(0, 1);
            write(partition, 1, 0);
            write(partition, 1, 1);
            get(partition.trim(1));

            Deliveries reader = read(partition, 0, ReadIsolation.UNCOMMITTED);

            assertThat(reader.nextEvent()).asString().startsWith("OFFSET_OUT_OF_RANGE");
        }
    }

    private static void compact(PartitionLog log) throws LogException {
        long endOffset = get(log.roll().thenApply(rolled -> log.writtenEndOffset()));
        try (CompactionPass pass = log.compaction(new CompactionRequest(Ages.at(5000), endOffset, 8 << 20))
                .orElseThrow()) {
            while (!pass.isDone()) {
                pass.step(1 << 20, 5000);
            }
        }
    }

    @Test
    void shouldNotLeadPastADamagedMarkerUntilItsFileIsRestored() throws Exception { // T17, H8
        SimFs files = new SimFs(1);
        long markerEnd;
        try (ReplicaHouse house = new ReplicaHouse(files, 0, SETTINGS, LoopClock.SYSTEM)) {
            Partition partition = house.lead(0, 1);
            write(partition, 1, 0);
            end(partition, 1, false);
            markerEnd = partition.status().positions().sizeBytes();
            for (int i = 0; i < 3; i++) { // A start checks the last batches itself.
                get(append(partition, TestBatches.sized(1, 20_000, 1_000)));
            }
        }
        Path segment = filesEndingWith(files, ".log").get(0);
        for (Path snapshot : filesEndingWith(files, ".producers")) {
            files.delete(snapshot);
        }
        byte[] backup = files.contents(segment);
        files.flipBit(segment, 8 * (markerEnd - 3));

        try (ReplicaHouse house = new ReplicaHouse(files, 0, SETTINGS, LoopClock.SYSTEM)) {
            Partition partition = house.open(0);
            var leading = ReplicaHouse.lead(partition, 2);
            await().until(() -> partition.status().detail().contains(segment + " at byte"));
            assertThat(leading).isNotDone();
        }

        files.put(segment, backup);
        try (ReplicaHouse house = new ReplicaHouse(files, 0, SETTINGS, LoopClock.SYSTEM)) {
            assertThat(abortedUpTo(house.lead(0, 3), 2)).containsExactly(new AbortedRange(1, 0, 1));
        }
    }

    private static void abortMany(Partition partition, int count) {
        CountDownLatch committed = new CountDownLatch(2 * count);
        CompletableFuture<Void> done = new CompletableFuture<>();
        AppendCompletion completion = result -> {
            committed.countDown();
            if (committed.getCount() == 0) {
                done.complete(null);
            }
        };
        partition.appendAll(IntStream.range(0, 2 * count)
                .mapToObj(i -> i % 2 == 0 ? TestBatches.transactional(1, 0, -1, 1) : TestBatches.marker(1, 0, false, 1))
                .map(chunk -> new Append(chunk, AckLevel.ALL, Append.ANY_EPOCH, deadline(), completion))
                .toList());
        get(done);
    }

    private static int countInMemory(Partition partition) {
        CompletableFuture<Integer> count = new CompletableFuture<>();
        partition
                .loop()
                .post(() -> count.complete(
                        partition.shell().replica.transactions().aborted().countInMemory()));
        return get(count);
    }

    private static List<Path> abortedFiles(SimFs files) {
        return filesEndingWith(files, ".aborted");
    }

    private static List<Path> filesEndingWith(SimFs files, String suffix) {
        return files.files().keySet().stream()
                .filter(path -> path.toString().endsWith(suffix))
                .toList();
    }

    private static List<AbortedRange> abortedUpTo(Partition partition, long endOffset) {
        Deliveries reader = read(partition, 0, ReadIsolation.COMMITTED);
        List<AbortedRange> ranges = new ArrayList<>();
        for (long offset = 0; offset < endOffset; ) {
            Delivery delivery = reader.next();
            ranges.addAll(delivery.aborted());
            offset = delivery.nextOffset();
        }
        return ranges;
    }

    private static void write(Partition partition, long producerId, int sequence) {
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        CoordinatorCheck check = callback -> callback.accept(new CoordinatorCheck.Admitted(POSITION));
        Chunk chunk = TestBatches.transactional(producerId, 0, sequence, 1);
        partition.append(new Append(
                chunk, AckLevel.ALL, Append.ANY_EPOCH, deadline(), result::complete, false, check, Append.ANY_OFFSET));
        assertThat(get(result)).isInstanceOf(AppendResult.Appended.class);
    }

    private static void end(Partition partition, long producerId, boolean commit) {
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        partition.appendMarker(
                new TransactionMarker(producerId, (short) 0, commit, 1),
                POSITION,
                Append.ANY_EPOCH,
                deadline(),
                result::complete);
        assertThat(get(result)).isInstanceOf(AppendResult.Appended.class);
    }

    private static long deadline() {
        return System.nanoTime() + Duration.ofMinutes(1).toNanos();
    }

    private static long offset(CompletableFuture<OffsetAnswer> answer) {
        return ((OffsetAnswer.Found) get(answer)).offset();
    }

    private static Deliveries read(Partition partition, long offset, ReadIsolation isolation) {
        Deliveries reader = new Deliveries();
        partition.read(
                new ReadRequest(offset, 0, Append.ANY_EPOCH, Long.MAX_VALUE, Integer.MAX_VALUE, isolation), reader);
        return reader;
    }

    /** Keeps the deliveries without their batches. */
    private static final class Deliveries implements ReadListener {
        private final BlockingQueue<Object> events = new LinkedBlockingQueue<>();
        private final AtomicInteger dataBatches = new AtomicInteger();
        private volatile Thread reading = Thread.currentThread();

        @Override
        public int permit(int wantedBytes) {
            reading = Thread.currentThread();
            return wantedBytes;
        }

        boolean isRebuilding() {
            return Stream.of(reading.getStackTrace())
                    .anyMatch(frame -> frame.getMethodName().equals("rebuild"));
        }

        @Override
        public void onDelivery(Delivery delivery) {
            ByteBuffer bytes = delivery.batches().nioBuffer();
            for (int at = 0; at < bytes.limit(); at += BatchHeader.sizeInBytes(bytes, at)) {
                if (!BatchHeader.isControl(bytes, at) && BatchHeader.recordCount(bytes, at) > 0) {
                    dataBatches.incrementAndGet();
                }
            }
            delivery.batches().release();
            events.add(delivery);
        }

        @Override
        public void onEnd(RejectReason reason, String message) {
            events.add(reason + ": " + message);
        }

        Delivery next() {
            Object event = nextEvent();
            assertThat(event).isInstanceOf(Delivery.class);
            return (Delivery) event;
        }

        Object nextEvent() {
            try {
                return Objects.requireNonNull(events.poll(ReplicaHouse.TIMEOUT.toSeconds(), TimeUnit.SECONDS));
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
