// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.BatchListener;
import io.varve.client.Batching;
import io.varve.client.ConsumerBuilder;
import io.varve.client.ConsumerRecord;
import io.varve.client.Listen;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordFailure;
import io.varve.client.RecordListener;
import io.varve.client.Retry;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Transformer;
import io.varve.client.VarveClient;
import io.varve.testkit.VarveCluster;
import io.varve.testkit.VarveServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Batch listeners, retry policies, and the way of a dead letter back to its group. */
@VarveCluster(topics = {"orders", "invoices"})
@Timeout(300)
class FailedRecordsIT {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Serde<String> TEXT = Serde.string();
    private static final Retry DEAD = Retry.exponential(2, Duration.ofMillis(1)).thenDeadLetter("dead");

    private final List<String> seen = new CopyOnWriteArrayList<>();
    private VarveClient client;
    private Varve varve;

    @BeforeEach
    void connect(VarveServer node, @TempDir Path directory) {
        client = node.client();
        varve = Varve.in(directory).with("VARVE_BOOTSTRAP", node.bootstrap()).inProcess();
    }

    /** A question mark becomes a byte that is not UTF-8. */
    private void order(String... values) {
        try (var producer = client.producer().build()) {
            Stream.of(values)
                    .forEach(value -> producer.sendSync(
                            ProducerRecord.of("orders", value.equals("?") ? new byte[] {-1} : value.getBytes(UTF_8))));
        }
    }

    private ConsumerBuilder<String, String> group(String id) {
        return client.consumer(TEXT, TEXT).group(id).startFrom(Start.EARLIEST);
    }

    private String deadLetters() throws IOException {
        return varve.text("consume", "dead", "-f", "%v{hex} ");
    }

    @Test
    void shouldGiveUpOnlyOnTheRecordsOfABatchThatAreNamedOrMalformed() throws IOException {
        order("a", "b", "x", "c", "?", "d", "e");
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        BatchListener<String, String> insert = records -> {
            List<String> values = records.stream().map(ConsumerRecord::value).toList();
            sizes.add(values.size());
            if (values.contains("x")) {
                throw new RecordFailure(values.indexOf("x"), new IllegalStateException("no such item"));
            }
            seen.addAll(values);
        };

        try (var billing = group("billing")
                .listenInBatches(
                        List.of("orders"),
                        insert,
                        new Batching(4, Duration.ofSeconds(1)),
                        Listen.concurrency(1).onError(DEAD))) {
            await().atMost(DEADLINE).until(() -> seen.contains("e"));
            assertThat(billing.stats().deadLettered()).isEqualTo(2);
        }

        assertThat(seen).containsExactly("a", "b", "c", "d", "e");
        assertThat(sizes).containsExactly(4, 2, 1, 1, 1, 1, 2);
        assertThat(deadLetters()).isEqualTo("78 ff ");
        assertThat(varve.text("group", "dead", "billing", "-t", "dead")).contains("no such item");
    }

    @Test
    void shouldSayWhatBlocksAListenerAndNotRetryWhatCannotSucceed() {
        order("invalid", "slow");
        Retry policy = Retry.exponential(9, Duration.ofMinutes(1))
                .notFor(IllegalArgumentException.class)
                .thenSkip();
        RecordListener<String, String> bill = record -> {
            throw new IllegalStateException(record.value(), record.offset() == 0 ? new NumberFormatException() : null);
        };

        try (var billing =
                group("billing").listen("orders", bill, Listen.concurrency(1).onError(policy))) {
            await().atMost(DEADLINE).until(() -> billing.blockedBy().isPresent());

            assertThat(billing.blockedBy().orElseThrow()).contains("attempt 1", "offset 1", "slow");
            assertThat(billing.stats().skipped()).isOne();
            billing.pause();
            assertThat(billing.isPaused()).isTrue();
        }
    }

    @Test
    void shouldTransformPastBadRecordsWithoutTheOutputOfFailedCalls() throws IOException {
        order("a", "?", "flaky", "x", "b");
        Transformer<String, String, String, String> invoice = (order, out) -> {
            out.send(ProducerRecord.of("invoices", order.value()));
            seen.add(order.value());
            if (order.value().equals("x")
                    || (order.value().equals("flaky") && Collections.frequency(seen, "flaky") == 1)) {
                throw new IOException("no price");
            }
        };

        try (var billing = group("billing").transform("orders", client.producer(TEXT, TEXT), invoice, DEAD)) {
            await().atMost(DEADLINE)
                    .until(() -> varve.text("consume", "invoices").contains("b"));
            assertThat(billing.stats().deadLettered()).isEqualTo(2);
        }

        assertThat(varve.text("consume", "invoices")).isEqualTo("a\nflaky\nb\n");
        assertThat(Collections.frequency(seen, "x")).isEqualTo(3);
        assertThat(deadLetters()).isEqualTo("ff 78 ");
    }

    @Test
    void shouldRedriveADeadLetterToItsGroupOnlyAndOnce() throws IOException {
        order("a", "x");
        AtomicBoolean isFixed = new AtomicBoolean();
        RecordListener<String, String> bill = record -> {
            if (record.value().equals("x") && !isFixed.get()) {
                throw new IOException("no price");
            }
            seen.add(record.topic() + " " + record.offset() + " " + record.value());
        };
        try (var billing =
                group("billing").listen("orders", bill, Listen.concurrency(1).onError(DEAD))) {
            await().atMost(DEADLINE).until(() -> billing.stats().deadLettered() == 1);
            isFixed.set(true);

            assertThat(varve.text("group", "redrive", "billing", "-t", "dead")).contains("would redrive 1 dead letter");
            assertThat(varve.text("group", "redrive", "billing", "-t", "dead", "--execute"))
                    .contains("redrove 1 dead letter");
            assertThat(varve.text("group", "redrive", "billing", "-t", "dead", "--execute"))
                    .contains("redrove 0");
            await().atMost(DEADLINE).until(() -> seen.size() == 2);
        }

        assertThat(seen).containsExactly("orders 0 a", "orders 1 x");
        assertThat(varve.text("consume", "orders")).isEqualTo("a\nx\n");
        assertThat(varve.text("group", "dead", "billing")).contains("has no such dead letters");
    }

    @Test
    void shouldUndoAResetWithThePrintedCommandOrWithSavedOutput(@TempDir Path directory) throws IOException {
        order("a", "b", "c");
        varve.ok("consume", "orders", "-g", "billing", "-n", "2");
        Path lag = Files.write(directory.resolve("lag"), varve.ok("group", "lag", "billing"));
        Varve.Ended reset = varve.run("group", "reset-offsets", "billing", "--to", "end", "--execute");
        Path table = Files.write(directory.resolve("reset"), reset.out());
        String printed = reset.err().strip().replaceFirst("(?s).*to undo this: varve ", "");

        for (String undo : List.of(
                printed,
                "group reset-offsets billing --execute --to file:" + lag,
                "group reset-offsets billing --execute --to file:" + table)) {
            varve.ok(undo.split(" "));
            assertThat(varve.text("consume", "orders", "-g", "billing"))
                    .as(undo)
                    .isEqualTo("c\n");
        }
    }

    /** The pattern of the manual's section "Request and reply". */
    @Test
    void shouldMatchEachReplyToItsRequest() throws Exception {
        Map<String, CompletableFuture<String>> waiting = new ConcurrentHashMap<>();
        try (var producer = client.producer(TEXT, TEXT).build();
                var _ = group("pricing")
                        .listen(
                                "orders",
                                request -> producer.sendSync(ProducerRecord.of(
                                        request.header("reply-to").orElseThrow(),
                                        request.key(),
                                        "price of " + request.value())));
                var _ = group("shop-1")
                        .listen(
                                "invoices",
                                reply -> Optional.ofNullable(waiting.remove(reply.key()))
                                        .ifPresent(one -> one.complete(reply.value())))) {
            for (String item : List.of("tea", "honey")) {
                String id = UUID.randomUUID().toString();
                CompletableFuture<String> reply = waiting.computeIfAbsent(id, _ -> new CompletableFuture<>());
                producer.sendSync(ProducerRecord.of("orders", id, item).header("reply-to", "invoices"));

                assertThat(reply.get()).isEqualTo("price of " + item);
            }
        }
    }
}
