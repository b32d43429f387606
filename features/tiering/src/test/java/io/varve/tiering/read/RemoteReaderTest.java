// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.read;

import static io.varve.tiering.format.TestBatches.batch;
import static io.varve.tiering.store.StoreAssertions.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.FaultyBatch;
import io.varve.record.TransactionMarker;
import io.varve.replication.RemoteLog.Block;
import io.varve.storage.AbortedRange;
import io.varve.storage.TimestampOffset;
import io.varve.tiering.format.DataObjectWriter;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.format.TestBatches;
import io.varve.tiering.store.MemoryStore;
import io.varve.tiering.store.StoreException;
import io.varve.tiering.store.StoreException.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** O9 to O11. A block of 16 KiB stands for 1 MiB, and a round of the store's calls for its latency. */
class RemoteReaderTest {
    private static final String PREFIX = "t.0/0/";
    private static final int BLOCK_BYTES = 16 << 10;
    /** As many blocks as the default cache holds. */
    private static final int CACHE_BYTES = 10 * BLOCK_BYTES;

    private final MemoryStore store = new MemoryStore();
    private final Manifest.Builder manifest = Manifest.newBuilder();
    private RemoteReader reader = new RemoteReader(store, CACHE_BYTES, 8, Runnable::run);

    @AfterEach
    void releasesEverything() {
        store.resume();
        reader.close();
        assertThat(reader.usedBytes()).isZero();
        assertThat(store.unreleasedBytes()).isZero();
    }

    private void useCache(long bytes) {
        reader.close();
        reader = new RemoteReader(store, bytes, 8, Runnable::run);
    }

    private void upload(DataObjectWriter writer) {
        DataObjectWriter.Finished object = writer.finish(1, 1, 1);
        store.put(Keys.object(PREFIX, object.entry()), object.bytes()).join();
        manifest.addEntries(object.entry()).setEndOffset(writer.endOffset());
    }

    /** Uploads objects in which each block is one record. */
    private void upload(int objects, int blocksEach) {
        for (int i = 0; i < objects; i++) {
            DataObjectWriter writer = new DataObjectWriter(manifest.getEndOffset(), BLOCK_BYTES);
            for (int block = 0; block < blocksEach; block++) {
                writer.add(batch(writer.endOffset(), BLOCK_BYTES - 100, 1), List.of());
            }
            upload(writer);
        }
        commit();
    }

    private void moveIntoPages(int entriesEach) {
        List<ObjectEntry> entries = manifest.build().getEntriesList();
        manifest.clearEntries();
        int at = 0;
        for (; at + entriesEach <= entries.size(); at += entriesEach) {
            Formats.NewPage page = Formats.newPage(entries.subList(at, at + entriesEach), 1, 2);
            store.objects().put(Keys.object(PREFIX, page.entry()), page.bytes());
            manifest.addEntries(page.entry());
        }
        manifest.addAllEntries(entries.subList(at, entries.size()));
        commit();
    }

    @Test
    void shouldNotFindAMarkerByItsTimestamp() {
        ByteBuffer marker = new TransactionMarker(7, (short) 0, true, 1).encode(200);
        BatchHeader.assign(marker, 0, 1, 1);
        DataObjectWriter writer = new DataObjectWriter(0, BLOCK_BYTES);
        writer.add(batch(0, 10, 100), List.of());
        writer.add(Unpooled.wrappedBuffer(marker), List.of());
        writer.add(batch(2, 10, 300), List.of());
        upload(writer);
        commit();

        assertThat(reader.offsetForTimestamp(PREFIX, 150, 0, 3)
                        .join()
                        .orElseThrow()
                        .offset())
                .isEqualTo(2);
        assertThat(reader.offsetForTimestamp(PREFIX, 150, 0, 2).join()).isEmpty();
    }

    private void commit() {
        store.objects().put(Keys.manifest(PREFIX), Formats.encode(manifest.build()));
        store.calls().clear();
    }

    /** Returns the offset at which the block ends, after checking that it has the offset. */
    private CompletableFuture<Long> read(long offset, boolean isSequential) {
        return reader.read(PREFIX, offset, isSequential).thenApply(block -> {
            ByteBuffer batches = block.batches();
            assertThat(BatchHeader.baseOffset(batches, 0)).isLessThanOrEqualTo(offset);
            long end = 0;
            for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
                end = BatchHeader.nextOffset(batches, at);
            }
            block.release();
            assertThat(end).isGreaterThan(offset);
            return end;
        });
    }

    private CompletableFuture<Long> readToEnd(long offset) {
        return offset == manifest.getEndOffset()
                ? CompletableFuture.completedFuture(offset)
                : read(offset, true).thenCompose(this::readToEnd);
    }

    /** Answers the held calls in rounds until the work is done, within the cache's memory, and returns the number of rounds. */
    private int rounds(CompletableFuture<?> work, long cacheBytes) {
        int rounds = 0;
        for (; !work.isDone(); rounds++) {
            assertThat(store.heldCalls()).as("calls in flight").isPositive();
            assertThat(reader.usedBytes()).isLessThanOrEqualTo(cacheBytes);
            assertThat(store.unreleasedBytes()).isLessThanOrEqualTo(reader.usedBytes());
            IntStream.range(0, store.heldCalls()).forEach(call -> store.runOne());
        }
        work.join();
        return rounds;
    }

    @Test
    void shouldFindEveryOffsetAndTimeAsAScanDoes() {
        Random random = new Random(1);
        List<Long> times = new ArrayList<>();
        for (int object = 0; object < 23; object++) {
            DataObjectWriter writer = new DataObjectWriter(times.size(), 200);
            for (int batches = 1 + random.nextInt(8); batches > 0; batches--) {
                long[] batch = random.longs(1 + random.nextInt(3), times.size() + 1, times.size() + 60)
                        .toArray();
                writer.add(batch(times.size(), 1, batch), List.of());
                IntStream.range(0, batch.length).forEach(i -> times.add(batch[i]));
            }
            upload(writer);
        }
        moveIntoPages(4);

        for (long cacheBytes : new long[] {1, 4000, CACHE_BYTES}) {
            useCache(cacheBytes);
            for (int offset = 0; offset < times.size(); offset++) {
                read(offset, random.nextBoolean()).join();
                int from = random.nextInt(times.size());
                int end = from + random.nextInt(times.size() - from + 1);
                long time = from + random.nextInt(120);
                Optional<TimestampOffset> expected = IntStream.range(from, end)
                        .filter(at -> times.get(at) >= time)
                        .mapToObj(at -> new TimestampOffset(at, times.get(at), TestBatches.LEADER_EPOCH))
                        .findFirst();
                assertThat(reader.offsetForTimestamp(PREFIX, time, from, end).join())
                        .isEqualTo(expected);
            }
        }
    }

    @Test
    void shouldGiveEachBlockTheAbortedRangesThatReachIt() {
        AbortedRange early = new AbortedRange(1, 0, 1);
        AbortedRange open = new AbortedRange(2, 1, 99);
        DataObjectWriter writer = new DataObjectWriter(0, 1);
        IntStream.range(0, 3).forEach(offset -> writer.add(batch(offset, 1, 1), List.of(open, early)));
        upload(writer);
        commit();

        List<Block> blocks = IntStream.range(0, 3)
                .mapToObj(at -> reader.read(PREFIX, at, false).join())
                .toList();

        assertThat(blocks)
                .extracting(Block::aborted)
                .containsExactly(List.of(early), List.of(early, open), List.of(open));
        blocks.forEach(Block::release);
    }

    /** 100 MiB/s at a latency of 30 ms are three blocks in each round. */
    @Test
    void shouldReadAheadAndLoadEverythingOnce() {
        upload(40, 8);
        moveIntoPages(16);
        store.hold();

        int rounds = rounds(readToEnd(0), CACHE_BYTES);

        assertThat(320 / rounds).as("blocks per round").isGreaterThanOrEqualTo(5);
        assertThat(store.calls()).doesNotHaveDuplicates().hasSize(1 + 2 + 40 + 320);
    }

    @Test
    void shouldReadAheadAgainAfterOtherReadersHaveLeft() {
        upload(40, 8);
        for (long offset = 0; offset < 40; offset += 8) {
            read(offset, true).join();
        }
        store.hold();

        assertThat(280 / rounds(readToEnd(40), CACHE_BYTES)).isGreaterThanOrEqualTo(3);
    }

    @Test
    void shouldServeAThousandRandomReadersInTurn() {
        upload(40, 8);
        moveIntoPages(16);
        Random random = new Random(2);
        store.hold();

        CompletableFuture<?>[] readers = IntStream.range(0, 1000)
                .mapToObj(i -> read(random.nextInt(319), false).thenCompose(next -> read(next, true)))
                .toArray(CompletableFuture<?>[]::new);

        assertThat(rounds(CompletableFuture.allOf(readers), CACHE_BYTES)).isLessThan(2000 / 7);
    }

    /** A Kafka consumer of 100 partitions takes 80 KiB of each in turn. */
    @Test
    void shouldNotLoadAWholeBlockForEachTurnOfManySlowReaders() {
        for (int object = 0; object < 100; object++) {
            DataObjectWriter writer = new DataObjectWriter(32L * object, 16 * BLOCK_BYTES);
            IntStream.range(0, 32).forEach(i -> writer.add(batch(writer.endOffset(), BLOCK_BYTES - 100, 1), List.of()));
            upload(writer);
        }
        commit();
        useCache(16 * CACHE_BYTES);

        for (int turn = 0; turn < 32; turn++) {
            for (int each = 0; each < 100; each++) {
                read(32L * each + turn, turn > 0).join();
            }
        }

        assertThat(store.readBytes()).isLessThan(2L * 3200 * BLOCK_BYTES + 16 * CACHE_BYTES);
    }

    @Test
    void shouldNeedFourRequestsAndLittleMemoryAmongAHundredThousandObjects() {
        useCache(10 << 20);
        for (long offset = 0; offset < 100_000; offset++) {
            if (offset == 54_321) {
                upload(1, 1);
            } else {
                manifest.setEndOffset(offset + 1)
                        .addEntries(ObjectEntry.newBuilder()
                                .setBaseOffset(offset)
                                .setEndOffset(offset + 1)
                                .setRandom(offset + 1)
                                .setSizeBytes(1000)
                                .setMaxTimestampMs(1_800_000_000_000L)
                                .setUploadedAtMs(1_800_000_000_000L)
                                .setIndexBytes(40));
            }
        }
        moveIntoPages(256);

        read(54_321, false).join();

        assertThat(store.calls()).hasSize(4);
        assertThat(reader.usedBytes()).isLessThan(200 << 10);
    }

    @Test
    void shouldShareALoadThatOutlivesItsFirstReader() {
        upload(1, 2);
        store.hold();
        reader.read(PREFIX, 0, false).cancel(false);
        CompletableFuture<Long> second = read(0, false);
        store.resume();

        assertThat(second).isCompletedWithValue(1L);
        read(0, false).join();
        assertThat(store.calls()).hasSize(3);
    }

    @Test
    void shouldKeepABlockUntilItsReaderReleasesIt() {
        upload(1, 2);
        useCache(BLOCK_BYTES / 2);
        Block held = reader.read(PREFIX, 0, true).join();
        CompletableFuture<Long> waiting = read(1, false);

        assertThat(waiting).isNotDone();
        assertThat(store.unreleasedBytes()).isEqualTo(held.batches().remaining());
        held.release();
        assertThat(waiting).isCompletedWithValue(2L);
    }

    @Test
    void shouldReloadAManifestOnlyWhenItIsTooOld() {
        upload(4, 1);
        moveIntoPages(2);
        read(3, false).join();
        upload(1, 1);
        read(2, false).join();
        assertThat(store.calls()).noneMatch(call -> call.startsWith("get"));
        read(4, false).join();

        // Retention replaces the first page with its remaining entry.
        ObjectEntry page = manifest.getEntries(0);
        String key = Keys.object(PREFIX, page);
        manifest.setLogStartOffset(1)
                .setEntries(
                        0,
                        Formats.page(key, page, ByteBuffer.wrap(store.objects().remove(key)))
                                .get(1));
        commit();

        assertThat(read(1, false)).isCompletedWithValue(2L);
        assertFails(Kind.NOT_FOUND, read(0, false)).contains("below the log start offset 1");
        assertFails(Kind.NOT_FOUND, read(5, false)).contains("ends at offset 5");
    }

    @Test
    void shouldFailAtAMissingOrCorruptObjectUntilItIsRepaired() {
        upload(3, 1);
        String missing = Keys.object(PREFIX, manifest.getEntries(1));
        String corrupt = Keys.object(PREFIX, manifest.getEntries(2));
        byte[] removed = store.objects().remove(missing);
        store.objects().get(corrupt)[500] ^= 1;

        assertThat(read(0, true)).isCompletedWithValue(1L);
        assertFails(Kind.NOT_FOUND, read(1, true))
                .isEqualTo("the object " + missing + " is missing from the remote store; restore it from an earlier"
                        + " version or a copy of the bucket");
        assertFails(Kind.NOT_FOUND, reader.offsetForTimestamp(PREFIX, 1, 1, 3));
        assertFails(Kind.CORRUPT, read(2, true))
                .isEqualTo(
                        "the object " + corrupt + " in the remote store is corrupt: the CRC of the block that ends at"
                                + " offset 3 does not match; restore it from an earlier version or a copy of the bucket");

        store.objects().put(missing, removed);
        store.objects().get(corrupt)[500] ^= 1;
        assertThat(readToEnd(0)).isCompletedWithValue(3L);
    }

    @ParameterizedTest
    @EnumSource
    void shouldUploadFindAndRestoreAFaultyBatchUnchanged(FaultyBatch fault) {
        ByteBuffer faulty = fault.bytes();
        BatchHeader.assign(faulty, 0, 0, 1);
        faulty.putLong(BatchHeader.MAX_TIMESTAMP_AT, -1); // This makes the upload read the records.
        faulty.putInt(BatchHeader.CRC_AT, BatchHeader.computeCrc(faulty, 0));
        DataObjectWriter writer = new DataObjectWriter(0, BLOCK_BYTES);
        writer.add(Unpooled.wrappedBuffer(faulty), List.of());
        upload(writer);
        commit();

        Block block = reader.read(PREFIX, 0, false).join();
        BatchCopy restored = new BatchCopy(0, Integer.MAX_VALUE);
        restored.addAll(block.batches().asReadOnlyBuffer());
        block.release();

        assertThat(restored.batches()).containsExactly(faulty);
        assertThat(reader.offsetForTimestamp(PREFIX, FaultyBatch.TIMESTAMP, 0, FaultyBatch.OFFSETS)
                        .join())
                .hasValueSatisfying(found -> assertThat(found.offset()).isZero());
    }

    @Test
    void shouldBoundTheWaitingReadsAndFailThemTogetherInAnOutage() {
        upload(1, 100);
        read(0, false).join();
        store.hold();
        List<CompletableFuture<Block>> reads = IntStream.range(0, RemoteCache.WAITERS_MAX)
                .mapToObj(i -> reader.read(PREFIX, 1 + i % 99, false))
                .toList();
        assertFails(Kind.UNAVAILABLE, read(1, false)).contains("reads are already waiting");

        store.failWith(new StoreException(Kind.UNAVAILABLE, "down"));
        store.resume();

        assertThat(reads).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(store.calls()).hasSizeLessThan(20);
        store.failWith(null);
        assertThat(read(1, false)).isCompletedWithValue(2L);
    }
}
