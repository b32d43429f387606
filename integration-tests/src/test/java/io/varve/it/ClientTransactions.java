// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.Consumer;
import io.varve.client.Isolation;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerBuilder;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.TopicPartition;
import io.varve.client.Transaction;
import io.varve.client.TransactionState;
import io.varve.client.Transformer;
import io.varve.client.VarveClient;
import io.varve.client.errors.InvalidTxnTimeoutException;
import io.varve.client.errors.OffsetMismatchException;
import io.varve.client.errors.OffsetOutOfRangeException;
import io.varve.client.errors.ProducerFencedException;
import io.varve.client.errors.TransactionAbortableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/** Checks the Java client's transactions and conditional appends on a running cluster. */
final class ClientTransactions {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final VarveClient client;

    ClientTransactions(VarveClient client) {
        this.client = client;
    }

    void checkAll() {
        client.admin()
                .createTopics(List.of(
                        NewTopic.of("ledger", 1),
                        NewTopic.of("events", 1),
                        NewTopic.of("in", 2),
                        NewTopic.of("out", 1)))
                .join();
        commitsAbortsAndFences();
        explainsTimeouts();
        transformsEachRecordOnce();
        appendsOnlyAtTheExpectedOffset();
    }

    private void commitsAbortsAndFences() {
        try (Producer<String, String> first =
                transactional("teller").linger(Duration.ofSeconds(30)).build()) {
            commit(first, "committed");
        }
        try (Producer<String, String> zombie = transactional("teller").build();
                Producer<String, String> successor = transactional("teller").build()) {
            try (Transaction<String, String> aborted = zombie.begin()) {
                aborted.send(ProducerRecord.of("ledger", "aborted")).join();
            }
            Transaction<String, String> fenced = zombie.begin();
            fenced.send(ProducerRecord.of("ledger", "fenced")).join();
            assertThat(client.admin()
                            .transactions()
                            .listOpen(TopicPartition.of("ledger", 0))
                            .join()
                            .transactions())
                    .hasSize(1);
            commit(successor, "successor");

            assertThatThrownBy(fenced.send(ProducerRecord.of("ledger", "refused"))::join)
                    .hasCauseInstanceOf(ProducerFencedException.class);
            assertThatThrownBy(fenced::commit)
                    .isInstanceOf(ProducerFencedException.class)
                    .hasMessageContaining("another producer has taken over transactional id teller");
            assertThatThrownBy(zombie::begin).isInstanceOf(ProducerFencedException.class);
        }
        assertThat(readUntil("ledger", Isolation.READ_COMMITTED, "successor"))
                .containsExactly("committed", "successor");
        assertThat(readUntil("ledger", Isolation.READ_UNCOMMITTED, "successor"))
                .containsExactly("committed", "aborted", "fenced", "successor");
        assertThat(client.admin().transactions().list().join().found())
                .extracting(found -> found.transactionalId())
                .contains("teller");
    }

    private void explainsTimeouts() {
        try (Producer<String, String> producer =
                transactional("slow").transactionTimeout(Duration.ofHours(2)).build()) {
            assertThatThrownBy(producer::begin)
                    .isInstanceOf(InvalidTxnTimeoutException.class)
                    .hasMessageContaining("7200000 ms");
        }
        try (Producer<String, String> producer = transactional("slow")
                        .transactionTimeout(Duration.ofMillis(200))
                        .build();
                Transaction<String, String> abandoned = producer.begin()) {
            abandoned.send(ProducerRecord.of("ledger", "abandoned"));
            awaitState("slow", TransactionState.COMPLETE_ABORT);
            abandoned.send(ProducerRecord.of("ledger", "late"));

            assertThatThrownBy(abandoned::commit)
                    .isInstanceOf(TransactionAbortableException.class)
                    .hasMessageContaining("longer than its timeout of 200 ms");
        }
    }

    private void transformsEachRecordOnce() {
        List<String> inputs = IntStream.range(0, 20).mapToObj(Integer::toString).toList();
        try (Producer<String, String> producer =
                client.producer(Serde.string(), Serde.string()).build()) {
            inputs.forEach(value -> producer.send(ProducerRecord.of("in", value, value)));
        }
        Subscription crashing = transform((record, out) -> {
            out.send(ProducerRecord.of("out", record.value()));
            if (record.value().equals("10")) {
                awaitState("copier", TransactionState.ONGOING);
                throw new IllegalStateException("crash");
            }
        });
        assertThatThrownBy(crashing.ended()::join).hasRootCauseMessage("crash");

        AtomicBoolean aborted = new AtomicBoolean();
        try (Subscription restarted = transform((record, out) -> {
            out.send(ProducerRecord.of("out", record.value()));
            if (record.value().equals("10") && !aborted.getAndSet(true)) {
                awaitState("copier", TransactionState.ONGOING);
                client.admin().transactions().abort("copier").join();
            }
        })) {
            await().atMost(TIMEOUT)
                    .until(() -> crashing.stats().done() + restarted.stats().done() == inputs.size());
            assertThat(restarted.stats().retries()).isPositive();
            assertThat(restarted.drain(TIMEOUT)).isTrue();
        }
        try (Producer<String, String> producer =
                client.producer(Serde.string(), Serde.string()).build()) {
            producer.sendSync(ProducerRecord.of("out", "end"));
        }
        List<String> outputs = readUntil("out", Isolation.READ_COMMITTED, "end");
        assertThat(outputs.subList(0, outputs.size() - 1)).containsExactlyInAnyOrderElementsOf(inputs);
    }

    private void appendsOnlyAtTheExpectedOffset() {
        try (Producer<String, String> producer =
                client.producer(Serde.string(), Serde.string()).build()) {
            ProducerRecord<String, String> refused = ProducerRecord.of("events", "refused");
            assertThat(producer.sendIfSync(ProducerRecord.<String, String>of("events", "a")
                                    .expectOffset(0)
                                    .and(ProducerRecord.of("events", "b")))
                            .offset())
                    .isEqualTo(1);
            assertThatThrownBy(() -> producer.sendIfSync(refused.expectOffset(1)))
                    .isInstanceOfSatisfying(
                            OffsetMismatchException.class,
                            e -> assertThat(e.endOffset()).isEqualTo(2));
            assertThatThrownBy(() -> producer.sendIfSync(refused.expectOffset(9)))
                    .isInstanceOf(OffsetOutOfRangeException.class);
            producer.sendIfSync(ProducerRecord.<String, String>of("events", "c").expectOffset(2));
        }
        assertThat(readUntil("events", Isolation.READ_COMMITTED, "c")).containsExactly("a", "b", "c");
    }

    private ProducerBuilder<String, String> transactional(String id) {
        return client.producer(Serde.string(), Serde.string())
                .transactionalId(id)
                .transactionTimeout(TIMEOUT);
    }

    private Subscription transform(Transformer<String, String, String, String> transformer) {
        return client.consumer(Serde.string(), Serde.string())
                .group("copy")
                .startFrom(Start.EARLIEST)
                .transform("in", transactional("copier"), transformer);
    }

    private static void commit(Producer<String, String> producer, String value) {
        try (Transaction<String, String> transaction = producer.begin()) {
            transaction.send(ProducerRecord.of("ledger", value));
            transaction.commit();
        }
    }

    private void awaitState(String id, TransactionState state) {
        await().atMost(TIMEOUT)
                .until(() -> client.admin().transactions().describe(id).join().state() == state);
    }

    private List<String> readUntil(String topic, Isolation isolation, String last) {
        List<String> values = new ArrayList<>();
        try (Consumer<String, String> consumer = client.consumer(Serde.string(), Serde.string())
                .isolation(isolation)
                .startFrom(Start.EARLIEST)
                .build()) {
            consumer.assign(List.of(TopicPartition.of(topic, 0)));
            while (!values.contains(last)) {
                consumer.poll(TIMEOUT).forEach(record -> values.add(record.value()));
            }
        }
        return values;
    }
}
