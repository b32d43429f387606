// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.record.BatchCodec;
import io.varve.storage.testkit.SimFs;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ReadCacheTest extends LogFixture {
    private static final int BUDGET = 1 << 20;
    private static final LogSettings SETTINGS =
            LogSettings.DEFAULT.withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 1000));

    private final UnpooledByteBufAllocator memory = new UnpooledByteBufAllocator(true, true);
    private final ReadCache cache = new ReadCache(BUDGET);

    ReadCacheTest() throws LogException {
        create(SETTINGS);
    }

    @AfterEach
    void allBuffersAreReleased() {
        cache.close();
        assertThat(memory.metric().usedDirectMemory()).isZero();
    }

    @Test
    void shouldReadTheFileOnceForReadersThatFollowEachOther() throws Exception {
        for (int i = 0; i < 100; i++) {
            append("value " + i);
        }
        readTwice();
        for (int offset = 1; offset < 100; offset++) {
            files.clearFaults();
            ByteBuf first = log.read(offset, 1, Long.MAX_VALUE, memory, cache);
            files.failOneIn(SimFs.Operation.READ, 1);
            long usedBytes = memory.metric().usedDirectMemory();
            ByteBuf second = log.read(offset, 1, Long.MAX_VALUE, memory, cache);
            assertThat(memory.metric().usedDirectMemory())
                    .as("nothing is copied")
                    .isEqualTo(usedBytes);
            assertThat(text(second)).isEqualTo(text(first)).contains("value " + offset);
        }
    }

    @Test
    void shouldReadTheFileOnceForSimultaneousReaders() throws Exception {
        append("value");
        List<FutureTask<ByteBuf>> reads = new ArrayList<>();
        Semaphore allocations = new Semaphore(0); // Each file read allocates one buffer.
        var gated = new PooledByteBufAllocator() {
            @Override
            public ByteBuf directBuffer(int capacity, int maxCapacity) {
                allocations.acquireUninterruptibly();
                return memory.directBuffer(capacity, maxCapacity);
            }
        };
        for (int i = 0; i < 4; i++) {
            reads.add(new FutureTask<>(() -> log.read(0, 1, Long.MAX_VALUE, gated, cache)));
            Thread reader = new Thread(reads.get(i));
            reader.start();
            while (reader.isAlive() && reader.getState() != Thread.State.WAITING) {
                Thread.yield();
            }
        }
        allocations.release(4);
        for (FutureTask<ByteBuf> read : reads) {
            assertThat(text(read.get())).contains("value");
        }
        assertThat(allocations.availablePermits()).isEqualTo(3);
    }

    @Test
    void shouldGiveItsMemoryBackWhenItIsLimited() throws Exception {
        append("value");
        readTwice();
        cache.limit(0);
        assertThat(read(0)).contains("value");
        assertThat(memory.metric().usedDirectMemory()).isZero();
    }

    @Test
    void shouldNotEndALargeReadWhereASmallCachedReadEnded() throws Exception {
        append("cached");
        readTwice();
        append("appended");
        assertThat(text(log.read(0, BUDGET, 2, memory, cache))).contains("cached", "appended");
    }

    @Test
    void shouldKeepNothingForALoneReader() throws Exception {
        for (int offset = 0; offset < 10; offset++) {
            append("value");
            read(offset);
        }
        assertThat(memory.metric().usedDirectMemory()).isZero();
    }

    @Test
    void shouldReturnWhatTheFileHasWithinEveryLimit() throws Exception {
        Random random = new Random(1);
        for (int i = 0; i < 40; i++) {
            log.stage(Batches.at(
                    2L * i, 1, Batches.produced(1, "a", "b".repeat(random.nextInt(i % 2 == 0 ? 200_000 : 100)))));
        }
        for (int i = 0; i < 300; i++) {
            int offset = random.nextInt(80);
            int end = offset + random.nextInt(12);
            int maxBytes = 1 + random.nextInt(400_000);
            String expected = text(log.read(offset, maxBytes, end, memory));
            ByteBuf shared = log.read(offset, maxBytes, end, memory, cache);
            if (!expected.isEmpty()) {
                assertThat(shared.readableBytes()).isPositive();
                assertThat(shared.capacity()).isLessThanOrEqualTo(Math.max(maxBytes, shared.readableBytes()));
            }
            assertThat(expected.startsWith(text(shared))).as("read %d", i).isTrue();
            assertThat(memory.metric().usedDirectMemory()).isLessThanOrEqualTo(BUDGET);
        }
    }

    @Test
    void shouldNotServeWhatWasTruncated() throws Exception {
        append("kept");
        append("lost");
        readTwice();
        read(1);
        log.truncateTo(1).join();
        append("next");
        assertThat(read(1)).contains("next");
    }

    @Test
    void shouldNotServeWhatWasCompactedOrDeleted() throws Exception {
        append("older");
        append("newer");
        readTwice();
        log.roll().join();
        Keyed.compact(log, 500, 2, CompactionRequest.KEY_MAP_BYTES_MIN).orElseThrow();
        assertThat(read(0)).doesNotContain("older");
        log.advanceLogStart(1, 2).join();
        assertThatThrownBy(() -> read(0)).hasMessageContaining("outside the range");
    }

    @Test
    void shouldNeitherServeNorCacheDamageInALaterStepOfARead() throws Exception { // P34
        for (int i = 0; i < 3; i++) {
            append("v".repeat(200_000));
        }
        readTwice();
        Path segment = filesNamed("0.log").get(0);
        files.flipBit(segment, 8 * 590_000);
        ByteBuf intact = log.read(1, BUDGET, 3, memory, cache);
        assertThat(intact.readableBytes())
                .as("only the batch before the damage")
                .isBetween(200_000, 201_000);
        intact.release();
        long usedBytes = memory.metric().usedDirectMemory();
        assertFails(LogException.Kind.DAMAGED, () -> log.read(2, BUDGET, 3, memory, cache));
        assertThat(memory.metric().usedDirectMemory()).isEqualTo(usedBytes);
    }

    private void append(String value) {
        Keyed.append(log, 1, BatchCodec.NONE, new Keyed(log.stagedEndOffset(), "key", value, 100));
        log.flush().join();
    }

    /** Shows the log that it has two readers. */
    private void readTwice() throws LogException {
        read(0);
        read(0);
        assertThat(memory.metric().usedDirectMemory()).isPositive();
    }

    private String read(long offset) throws LogException {
        return text(log.read(offset, 1, Long.MAX_VALUE, memory, cache));
    }

    private static String text(ByteBuf batches) {
        String text = batches.toString(StandardCharsets.ISO_8859_1);
        batches.release();
        return text;
    }
}
