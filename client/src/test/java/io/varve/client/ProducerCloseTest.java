// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.varve.client.errors.RecordTooLargeException;
import io.varve.client.errors.UnknownTopicOrPartitionException;
import io.varve.client.fake.FakeNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class ProducerCloseTest extends NodeFixture {
    private static final ProducerRecord<String, String> TOO_LARGE =
            ProducerRecord.of("t", "x".repeat(FakeNode.MAX_BATCH_BYTES));

    private final Producer<String, String> producer =
            producer().linger(Duration.ofSeconds(29)).build();

    @BeforeEach
    void createTopics() {
        node.createTopic("t", 1);
        node.createTopic("other", 1);
        producer.sendSync(ProducerRecord.of("t", "first"));
    }

    private void buffer100() {
        IntStream.range(0, 100).forEach(n -> producer.send(ProducerRecord.of("t", "v" + n)));
    }

    private List<String> stored() {
        return node.required("t").log(0).values();
    }

    private Runnable closing(boolean wholeClient) {
        return wholeClient ? client::close : producer::close;
    }

    @Test
    void shouldThrowAFailureThatWasNotTakenOnceAfterSendingTheRest() {
        producer.send(TOO_LARGE);
        buffer100();

        assertThatThrownBy(producer::close)
                .isInstanceOf(RecordTooLargeException.class)
                .hasMessageContaining("topic t accepts");
        assertThat(stored()).hasSize(101);
        producer.close();
    }

    @Test
    void shouldEndItsStreamWithoutAReset() {
        producer.close();

        await().until(() -> !node.endedProduces.isEmpty());
        assertThat(node.endedProduces).containsExactly("half-closed");
    }

    @Test
    void shouldThrowAFailureThatOnlyStagesForSuccessWereAttachedTo() {
        Producer<String, String> fresh = producer().build();
        for (var each : List.of(producer, fresh)) {
            each.send(TOO_LARGE).thenApply(RecordMetadata::offset).thenAccept(offset -> {});

            assertThatThrownBy(each::close).isInstanceOf(RecordTooLargeException.class);
        }
    }

    @Test
    void shouldAbortItsTransactionWhenACallbackClosesIt() {
        node.cluster.transactions();
        var transactional =
                producer().transactionalId("id").linger(Duration.ofSeconds(1)).build();

        transactional
                .begin()
                .send(ProducerRecord.of("t", "v"))
                .thenRun(transactional::close)
                .join();

        await().until(() -> node.cluster.transactions().aborts == 1);
    }

    @Test
    void shouldCloseAllProducersBeforeTheClientThrowsTheirFailures() {
        producer().build().send(ProducerRecord.of("missing", "v"));
        producer().build().send(ProducerRecord.of("missing", "v"));
        buffer100();

        Throwable thrown = catchThrowable(client::close);

        assertThat(thrown).isInstanceOf(UnknownTopicOrPartitionException.class);
        assertThat(thrown.getSuppressed()).hasSize(1);
        assertThat(stored()).hasSize(101);
    }

    @Test
    void shouldThrowForRecordsThatItsOwnTimeoutDrops() {
        node.freeze();
        buffer100();

        assertThatThrownBy(() -> producer.close(Duration.ZERO)).hasMessageContaining("the producer was closed");
    }

    @Test
    void shouldThrowAConditionalAppendThatFailedUnnoticed() {
        producer.sendIf(new ConditionalAppend<>(7, List.of(TOO_LARGE)));

        assertThatThrownBy(producer::close).isInstanceOf(VarveException.class);
    }

    @Test
    void shouldNotThrowAFailureThatTheApplicationHasTaken() {
        List<Consumer<CompletableFuture<RecordMetadata>>> ways = List.of(
                future -> assertThatThrownBy(future::join),
                future -> assertThatThrownBy(future::get),
                future -> future.whenComplete((stored, error) -> {}),
                future -> future.exceptionally(error -> null),
                future -> assertThatThrownBy(future.thenRun(() -> {})::join),
                future -> future.thenApply(RecordMetadata::offset)
                        .thenRun(() -> {})
                        .exceptionally(error -> null),
                future -> {
                    future.thenRun(() -> {});
                    future.exceptionally(error -> null);
                },
                future -> {
                    future.exceptionally(error -> null);
                    future.thenRun(() -> {});
                },
                future -> await().until(future::isCompletedExceptionally),
                future -> assertThatThrownBy(CompletableFuture.allOf(future)::join),
                future -> CompletableFuture.completedFuture(1).thenCompose(one -> future));
        for (var way : ways) {
            way.accept(producer.send(TOO_LARGE));
            // This one fails later, when the topic's metadata has arrived.
            Producer<String, String> fresh = producer().build();
            way.accept(fresh.send(TOO_LARGE));
            fresh.close();
        }
        producer.send(TOO_LARGE, (stored, error) -> {});
        assertThatThrownBy(() -> producer.sendSync(TOO_LARGE));

        producer.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldSendItsRecordsOnAnInterruptedThread(boolean wholeClient) {
        buffer100();

        Thread.currentThread().interrupt();
        closing(wholeClient).run();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(stored()).hasSize(101);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldSendItsRecordsInsideACallback(boolean wholeClient) {
        CompletableFuture<Integer> storedAtReturn = new CompletableFuture<>();
        buffer100();

        producer.send(TOO_LARGE, (metadata, error) -> {
            producer.send(ProducerRecord.of("other", "its partitions are not known yet"));
            closing(wholeClient).run();
            storedAtReturn.complete(
                    stored().size() + node.required("other").log(0).values().size());
        });

        assertThat(storedAtReturn.join()).isEqualTo(102);
    }
}
