// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.errors.BufferExhaustedException;
import io.varve.client.errors.InterruptException;
import io.varve.client.fake.FakeNode.Fault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests sends when the buffer memory is exhausted. */
@Timeout(50)
@Tag("slow")
class BufferRoomTest extends NodeFixture {
    private static final ProducerRecord<String, String> RECORD = ProducerRecord.of("t", "x".repeat(100));

    BufferRoomTest() {
        super(builder -> builder.requestTimeout(Duration.ofSeconds(40)));
    }

    @Override
    ProducerBuilder<String, String> producer() {
        return super.producer().batchSize(1_000).bufferMemory(4_000);
    }

    /** Sends until a record fails at once; returns its failure. */
    private static VarveException fill(Producer<String, String> producer) {
        while (true) {
            CompletableFuture<RecordMetadata> sent = producer.send(RECORD);
            if (sent.isCompletedExceptionally()) {
                return failure(sent);
            }
        }
    }

    private static VarveException failure(CompletableFuture<?> future) {
        return future.handle((stored, error) -> {
                    if (error instanceof VarveException known) {
                        return known;
                    }
                    throw new AssertionError("it failed with " + error);
                })
                .join();
    }

    @Test
    void shouldLoseNothingThatIsSentInALoopWithoutAnySetting() {
        node.createTopic("t", 1);
        List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
        try (Producer<String, String> p = producer().build()) {
            for (int i = 0; i < 2_000; i++) {
                futures.add(p.send(RECORD));
            }
        }
        assertThat(futures).allMatch(f -> f.join().hasOffset());
    }

    @Test
    void shouldBatchForMorePartitionsThanFullBatchesFitInTheBuffer() {
        node.createTopic("t", 100);
        List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
        try (Producer<String, String> p = producer()
                .batchSize(64 << 10)
                .bufferMemory(2 << 20)
                .linger(Duration.ofMinutes(1))
                .deliveryTimeout(Duration.ofMinutes(2))
                .onBufferFull(BufferFull.FAIL)
                .build()) {
            p.sendSync(RECORD);
            for (int i = 0; i < 5_000; i++) {
                futures.add(p.send(ProducerRecord.of("t", "key " + i, "x".repeat(100))));
            }
            p.flush();
            assertThat(futures).allMatch(f -> f.join().hasOffset());
            assertThat(p.metrics().batchesSent()).isEqualTo(1 + 100);
        }
    }

    @Test
    void shouldGiveAllMemoryBackWhenBatchesHadToWaitToGrow() {
        node.createTopic("t", 20);
        Random random = new Random(3);
        List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
        try (Producer<String, String> p =
                producer().batchSize(32 << 10).bufferMemory(100_000).build()) {
            for (int i = 0; i < 3_000; i++) {
                String value = "x".repeat(random.nextInt(random.nextInt(50) == 0 ? 50_000 : 2_000));
                futures.add(p.send(ProducerRecord.of("t", random.nextInt(4) == 0 ? null : "key " + i, value)));
            }
            p.flush();
            assertThat(futures).allMatch(f -> f.join().hasOffset());
            await().untilAsserted(() -> assertThat(p.metrics().bufferedBytes()).isZero());
        }
    }

    @Test
    void shouldTakeWhatFitsInsideACallbackAndFailTheRestWithoutWaiting() {
        node.createTopic("t", 1);
        CompletableFuture<VarveException> full = new CompletableFuture<>();
        List<CompletableFuture<RecordMetadata>> taken = new ArrayList<>();
        try (Producer<String, String> p = producer().build()) {
            p.send(RECORD, (stored, error) -> {
                node.onProduce(b -> Fault.DISK_FULL);
                taken.add(p.send(RECORD));
                full.complete(fill(p));
            });
            assertThat(full.join()).isInstanceOf(BufferExhaustedException.class).hasMessageContaining("3.9 KiB");
            assertThat(full.join().hint())
                    .hasValueSatisfying(hint -> assertThat(hint).contains("callback"));
            node.onProduce(b -> Fault.NONE);
        }
        assertThat(taken).allMatch(f -> f.join().hasOffset());
    }

    @Test
    void shouldCountRecordsAsBufferedUntilTheirCallbacksRun() throws Exception {
        node.createTopic("t", 1);
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch proceed = new CountDownLatch(1);
        try (Producer<String, String> p =
                producer().onBufferFull(BufferFull.FAIL).build()) {
            p.send(RECORD, (stored, error) -> {
                begun.countDown();
                uninterrupted(proceed);
            });
            begun.await();
            int taken = 1;
            for (boolean full = false, stored = false; !full || !stored; taken += full ? 0 : 1) {
                stored = p.metrics().recordsSent() == taken;
                full = p.send(RECORD).isCompletedExceptionally();
                assertThat(taken).isLessThan(4_000 / 100 * 2);
            }
            proceed.countDown();
            p.flush();
            assertThat(p.metrics().bufferedBytes()).isZero();
        }
    }

    @Test
    void shouldFailImmediatelyOrAfterMaxBlockAsConfigured() {
        node.createTopic("t", 1);
        node.onProduce(b -> Fault.DISK_FULL);
        try (Producer<String, String> failing =
                        producer().onBufferFull(BufferFull.FAIL).build();
                Producer<String, String> blocking =
                        producer().maxBlock(Duration.ofMillis(200)).build()) {
            assertThat(fill(failing)).isInstanceOf(BufferExhaustedException.class);
            assertThat(fill(blocking))
                    .isInstanceOf(BufferExhaustedException.class)
                    .hasMessageContaining("200 ms");
            node.onProduce(b -> Fault.NONE);
        }
        assertThatThrownBy(() -> producer()
                        .onBufferFull(BufferFull.FAIL)
                        .maxBlock(Duration.ofSeconds(1))
                        .build())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("maxBlock");
    }

    @Test
    void shouldEndTheWaitWhenTheProducerIsClosed() throws Exception {
        node.createTopic("t", 1);
        node.onProduce(b -> Fault.DISK_FULL);
        Producer<String, String> p = producer().build();
        Filler filler = new Filler(p);
        filler.awaitWaiting();
        assertThatThrownBy(() -> p.close(Duration.ZERO)).hasMessageContaining("the producer was closed");
        assertThat(filler.failure().reason()).isEqualTo("CLOSED");
        assertThat(filler.failure().outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void shouldEndTheWaitOfAThreadThatIsInterruptedAndLeaveItsFlag() throws Exception {
        node.createTopic("t", 1);
        node.onProduce(b -> Fault.DISK_FULL);
        try (Producer<String, String> p = producer().build()) {
            Filler filler = new Filler(p);
            filler.awaitWaiting();
            filler.interrupt();
            assertThat(filler.failure()).isInstanceOf(InterruptException.class);
            assertThat(filler.flagged).isTrue();
            node.onProduce(b -> Fault.NONE);
        }
    }

    @Test
    void shouldNotWaitForBatchesThatLingerInMemory() {
        node.createTopic("t", 12);
        List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
        try (Producer<String, String> p = producer()
                .linger(Duration.ofSeconds(60))
                .deliveryTimeout(Duration.ofSeconds(90))
                .build()) {
            p.sendSync(RECORD); // the topic is known from now on
            for (int i = 0; i < 12; i++) {
                futures.add(p.send(RECORD.partition(i)));
            }
        }
        assertThat(futures).allMatch(f -> f.join().hasOffset());
    }

    private static void uninterrupted(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A thread that sends until it fails. */
    private static final class Filler extends Thread {
        private final Producer<String, String> producer;
        private volatile @Nullable VarveException failure;
        private volatile boolean flagged;

        Filler(Producer<String, String> producer) {
            this.producer = producer;
            setDaemon(true);
            start();
        }

        @Override
        public void run() {
            failure = fill(producer);
            flagged = isInterrupted();
        }

        void awaitWaiting() {
            await().until(() -> getState() == State.TIMED_WAITING);
        }

        VarveException failure() throws InterruptedException {
            join();
            VarveException found = failure;
            if (found == null) {
                throw new AssertionError("the thread ended otherwise");
            }
            return found;
        }
    }
}
