// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.internal.Exceptions;
import io.varve.client.internal.send.PartitionBuffer.Append;
import io.varve.client.internal.send.PartitionBuffer.Choice;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PartitionBufferTest {
    private static final int BATCH_BYTES = 1000;

    private final PartitionBuffer buffer =
            new PartitionBuffer("t", 0, BatchCodec.NONE, new ProducerBuffer(1 << 20), new HashSet<>());

    @Test
    void shouldAccumulateKeylessRecordsBehindABatchInFlight() {
        sendOne(new CompletableFuture<>());
        assertThat(offer()).isEqualTo(Append.DONE_LOOK);
        assertThat(offer()).isEqualTo(Append.DONE);
    }

    @Test
    void shouldChangeThePartitionWhenTheCallerAwaitsEachResponse() {
        CompletableFuture<Object> answer = new CompletableFuture<>();
        CompletableFuture<Append> next = answer.thenApply(stored -> offer());
        sendOne(answer).complete(0, -1);
        assertThat(next).isCompletedWithValue(Append.MOVE);
    }

    @Test
    void shouldMoveAfterAFailure() {
        sendOne(new CompletableFuture<>()).fail(Exceptions.of(TopicBuffers.closed()));
        assertThat(offer()).isEqualTo(Append.MOVE);
    }

    @Test
    void shouldChangeThePartitionAfterABatchSizeEvenWithBatchesInFlight() {
        for (int turn = 0; turn < 2; turn++) {
            int bytes = sendOne(new CompletableFuture<>()).sizeBytes();
            while (bytes < BATCH_BYTES) {
                assertThat(offer()).isEqualTo(Append.DONE_LOOK);
                bytes += seal().sizeBytes();
            }
            assertThat(offer()).isEqualTo(Append.MOVE);
        }
    }

    @Test
    void shouldHoldMemoryForWhatAnOpenBatchHasAndStayOpenWhenThereIsNoMore() {
        ProducerBuffer budget = new ProducerBuffer(100_000);
        PartitionBuffer keyed = new PartitionBuffer("t", 0, BatchCodec.NONE, budget, new HashSet<>());
        budget.reserve(60_000);
        int records = 0;
        while (offerKilobyte(keyed, 0) != Append.NEEDS_ROOM) {
            records++;
            assertThat(budget.usedBytes() - 60_000).isBetween(records * 1000L, records * 2100L + 4096);
        }
        assertThat(records).isEqualTo(32);
        assertThat(keyed.look(new ArrayList<>()).hurried()).isTrue();

        budget.release(60_000);
        assertThat(budget.tryReserve(64 << 10)).isTrue();
        assertThat(offerKilobyte(keyed, 64 << 10)).isEqualTo(Append.DONE);
        assertThat(budget.usedBytes()).isEqualTo(64 << 10);
    }

    @Test
    void shouldOpenANewBatchWithTheCallersReservationWithoutASecondWait() {
        ProducerBuffer budget = new ProducerBuffer(200_000);
        PartitionBuffer keyed = new PartitionBuffer("t", 0, BatchCodec.NONE, budget, new HashSet<>());
        offerKilobyte(keyed, 0);
        budget.reserve(300_000); // Other partitions have exhausted the memory.
        budget.reserve(101_000);
        assertThat(keyed.append(
                        0,
                        null,
                        new byte[100_000],
                        List.of(),
                        new CompletableFuture<>(),
                        bound(100_000),
                        101_000,
                        101_000,
                        Choice.GIVEN))
                .isEqualTo(Append.DONE_LOOK);
        assertThat(budget.usedBytes() - 300_000).isBetween(101_000L, 101_500L);
    }

    private static Append offerKilobyte(PartitionBuffer to, int reservedBytes) {
        return to.append(
                0,
                null,
                new byte[1000],
                List.of(),
                new CompletableFuture<>(),
                bound(1000),
                64 << 10,
                reservedBytes,
                Choice.GIVEN);
    }

    private static int bound(int valueBytes) {
        return BatchBuilder.sizeUpperBound(0, valueBytes, List.of());
    }

    private RecordBatch sendOne(CompletableFuture<Object> answer) {
        buffer.append(0, null, new byte[100], List.of(), answer, bound(100), BATCH_BYTES, 0, Choice.GIVEN);
        return seal();
    }

    private Append offer() {
        return buffer.append(
                0,
                null,
                new byte[100],
                List.of(),
                new CompletableFuture<>(),
                bound(100),
                BATCH_BYTES,
                0,
                Choice.STICKY);
    }

    private RecordBatch seal() {
        List<RecordBatch> sealed = new ArrayList<>();
        buffer.sealAll(sealed);
        return sealed.get(0);
    }

    @Test
    void shouldNotGrowABatchWithAHigherLimitBeyondTheMemoryThatTheCallerHasReserved() {
        ProducerBuffer budget = new ProducerBuffer(192 << 10);
        PartitionBuffer keyed = new PartitionBuffer("t", 0, BatchCodec.NONE, budget, new HashSet<>());
        keyed.append(0, null, new byte[1], List.of(), new CompletableFuture<>(), bound(1), 256 << 10, 0, Choice.GIVEN);
        while (offerKilobyte(keyed, 0) != Append.NEEDS_ROOM) {
            assertThat(budget.usedBytes()).isLessThanOrEqualTo(128 << 10);
        }

        assertThat(budget.tryReserve(64 << 10)).isTrue();

        assertThat(offerKilobyte(keyed, 64 << 10)).isEqualTo(Append.DONE_LOOK);
        assertThat(budget.usedBytes()).isLessThanOrEqualTo(budget.totalBytes());
    }
}
