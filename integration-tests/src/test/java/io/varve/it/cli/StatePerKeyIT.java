// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.ReadPosition;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.errors.KeyConflictException;
import io.varve.testkit.VarveCluster;
import io.varve.testkit.VarveServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Conditions on keys through each interface, tables, and the search for one key. */
@VarveCluster
@Timeout(300)
class StatePerKeyIT {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Serde<String> TEXT = Serde.string();
    private static final String HEADER = "varve.if.unchanged";

    private VarveServer server;
    private VarveClient client;
    private Varve varve;
    private Producer<String, String> producer;

    @BeforeEach
    void createAccounts(VarveServer node, @TempDir Path directory) {
        server = node;
        client = node.client();
        varve = Varve.in(directory).with("VARVE_BOOTSTRAP", node.bootstrap()).inProcess();
        producer = client.producer(TEXT, TEXT).build();
        create(NewTopic.of("accounts", 3).config("key.conditions", true));
    }

    private void create(NewTopic topic) {
        client.admin().createTopic(topic).join();
    }

    private ReadPosition position(String key) throws IOException {
        String json = varve.run("get", "accounts", key, "-o", "json").text();
        return ReadPosition.parse(
                new ObjectMapper().readTree(json).get("position").asText());
    }

    private static String plusOne(String count) {
        return Integer.toString(count == null ? 1 : Integer.parseInt(count) + 1);
    }

    @Test
    void shouldCountExactlyWithContendingTables() {
        try (var first = client.table("accounts", TEXT, TEXT);
                var second = client.table("accounts", TEXT, TEXT);
                var threads = Executors.newFixedThreadPool(8)) {
            Map<String, String> seen = new ConcurrentHashMap<>();
            first.onChange((key, before, after) -> seen.put(key, after));
            IntStream.range(0, 400)
                    .mapToObj(i -> CompletableFuture.runAsync(
                            () -> (i % 2 == 0 ? first : second).update("key-" + i % 5, StatePerKeyIT::plusOne),
                            threads))
                    .toList()
                    .forEach(CompletableFuture::join);
            second.sync().join();

            assertThat(second.toMap())
                    .hasSize(5)
                    .allSatisfy((key, count) -> assertThat(count).isEqualTo("80"));
            await().atMost(DEADLINE).until(() -> seen.equals(second.toMap()));
        }
    }

    @Test
    void shouldFailOnlyTheConflictingAppendsOfASharedProducer() throws IOException {
        Map<Integer, ReadPosition> positions = new HashMap<>();
        for (int i = 0; positions.size() < 3; i++) {
            ReadPosition position = position("key-" + i);
            positions.put(position.partition(), position);
        }
        IntStream.range(0, 50).forEach(i -> producer.sendSync(ProducerRecord.of("accounts", "key-" + 2 * i, "taken")));

        var sends = IntStream.range(0, 100)
                .mapToObj(i -> "key-" + i)
                .map(key -> producer.sendIf(ProducerRecord.of("accounts", key, "new")
                        .ifUnchangedSince(positions.get(TopicPartition.ofKey("accounts", key.getBytes(UTF_8), 3)
                                .partition()))))
                .toList();

        var failures = sends.stream()
                .map(send -> send.handle((_, failure) -> Optional.ofNullable(failure))
                        .join())
                .toList();
        try (var accounts = client.table("accounts", TEXT, TEXT)) {
            for (int i = 0; i < 100; i++) {
                failures.get(i).ifPresent(failure -> assertThat(failure).isInstanceOf(KeyConflictException.class));
                assertThat(accounts.get("key-" + i))
                        .isEqualTo(i % 2 == 0 ? "taken" : failures.get(i).isEmpty() ? "new" : null);
            }
        }
        assertThat(failures.stream().filter(Optional::isEmpty))
                .as("a few may be refused falsely")
                .hasSizeGreaterThan(40);
    }

    @Test
    void shouldCompareAndSetFromTheShellAndTellAnAbsentKeyFromADeletedOne() throws IOException {
        String absent = position("ann").toString();
        assertThat(varve.run("get", "accounts", "ann").exitCode()).isEqualTo(8);
        varve.ok("produce", "accounts", "-k", "ann", "100", "--if-unchanged", absent);
        varve.ok("produce", "accounts", "-k", "bob", "40");

        assertThat(varve.run("produce", "accounts", "-k", "ann", "0", "--if-unchanged", absent)
                        .exitCode())
                .isEqualTo(4);
        varve.ok(
                "produce",
                "accounts",
                "-k",
                "ann",
                "30",
                "--if-unchanged",
                position("ann").toString());
        assertThat(varve.text("get", "accounts", "ann")).isEqualTo("30\n");
        assertThat(varve.text("consume", "accounts", "--key", "ann")).isEqualTo("100\n30\n");
        varve.feed(varve.ok("consume", "accounts", "-o", "jsonl"), "produce", "accounts", "-f", "jsonl");
        assertThat(varve.text("consume", "accounts", "--key", "ann"))
                .as("an import ignores conditions")
                .isEqualTo("100\n30\n100\n30\n");
        varve.ok("produce", "accounts", "-k", "ann", "--tombstone");
        assertThat(varve.run("get", "accounts", "ann").err()).contains("was deleted");
        assertThat(varve.run("get", "nowhere", "ann").exitCode()).isEqualTo(3);
    }

    @Test
    void shouldGetTheNewestCommittedValueFarFromTheEndAndInAnotherPartition() throws IOException {
        create(NewTopic.of("plain", 3));
        int other = (TopicPartition.ofKey("plain", "ann".getBytes(UTF_8), 3).partition() + 1) % 3;
        long now = System.currentTimeMillis();
        producer.sendSync(ProducerRecord.of("plain", "ann", "old").timestamp(now - 2));
        producer.sendSync(
                ProducerRecord.of("plain", "ann", "new").timestamp(now - 1).partition(other));
        IntStream.range(0, 20_000)
                .forEach(i -> producer.send(ProducerRecord.of("plain", "key-" + i, "filler"), (_, _) -> {}));
        producer.flush();
        try (var teller = client.producer(TEXT, TEXT).transactionalId("teller").build();
                var aborted = teller.begin()) {
            aborted.send(ProducerRecord.of("plain", "ann", "aborted")).join();
        }

        assertThat(varve.text("get", "plain", "ann")).isEqualTo("new\n");
    }

    @Test
    void shouldServeKafkasProducerAndLeaveItUsableAfterEachRefusal() throws Exception {
        create(NewTopic.of("plain", 1));
        ReadPosition at = position("ann");
        var ahead = new ReadPosition(at.topic(), at.topicId(), at.partition(), 99, at.leaderEpoch());
        var deleted = new ReadPosition(at.topic(), "A".repeat(22), at.partition(), 0, 0);
        try (var kafka = new KafkaProducer<>(
                Map.of("bootstrap.servers", server.kafkaBootstrap(), "compression.type", "lz4"),
                new StringSerializer(),
                new StringSerializer())) {
            send(kafka, "accounts", null, "ann", at.toString());

            assertThatThrownBy(() -> send(kafka, "accounts", null, "ann", at.toString()))
                    .hasCauseInstanceOf(PolicyViolationException.class)
                    .hasMessageContaining("read up to offset 1");
            assertThatThrownBy(() -> send(kafka, "accounts", null, "ann", "12"))
                    .hasMessageContaining("malformed header");
            assertThatThrownBy(() -> send(kafka, "accounts", null, "ann", ahead.toString()))
                    .hasMessageContaining("the log ends at 1");
            assertThatThrownBy(() -> send(kafka, "accounts", null, "ann", deleted.toString()))
                    .hasMessageContaining("recreated");
            assertThatThrownBy(() -> send(kafka, "accounts", 0, null, "")).hasMessageContaining("without a key");
            assertThatThrownBy(() -> send(kafka, "accounts", (at.partition() + 1) % 3, "ann", ""))
                    .hasMessageContaining("murmur2_random");
            assertThatThrownBy(() ->
                            send(kafka, "plain", null, "ann", at.toString().replace("accounts", "plain")))
                    .hasMessageContaining("key.conditions=true");
            assertThat(send(kafka, "plain", null, "ann", at.toString()))
                    .as("a copied header is plain data")
                    .isZero();
            assertThat(send(kafka, "accounts", null, "ann", position("ann").toString()))
                    .isOne();
        }
    }

    private static long send(
            KafkaProducer<String, String> kafka, String topic, Integer partition, String key, String position)
            throws Exception {
        var record = new org.apache.kafka.clients.producer.ProducerRecord<>(topic, partition, key, "value");
        if (!position.isEmpty()) {
            record.headers().add(HEADER, position.getBytes(UTF_8));
        }
        return kafka.send(record).get().offset();
    }

    @Test
    void shouldRefuseWhatWouldMakeStateWrong() throws IOException {
        create(NewTopic.of("expiring", 1));
        create(NewTopic.of("compacted", 1).config("cleanup.policy", "compact"));
        try (var expiring = client.table("expiring", TEXT, TEXT);
                var folded = client.fold("compacted", TEXT, TEXT, "", String::concat);
                var unconditional = client.table("compacted", TEXT, TEXT)) {
            assertThatThrownBy(() -> expiring.get("ann")).hasMessageContaining("retention.ms=-1");
            assertThatThrownBy(() -> folded.ready().join()).hasMessageContaining("is compacted");
            assertThatThrownBy(() -> unconditional.update("ann", _ -> "1")).hasMessageContaining("key.conditions=true");
        }
        assertThat(varve.run("topic", "alter", "accounts", "--partitions", "6", "--force")
                        .err())
                .contains("key.conditions");
    }

    @Test
    void shouldFoldEventsAndLoseOnlyTheKeyOfABadOne() {
        try (var sums = client.fold("accounts", TEXT, TEXT, 0, (sum, event) -> sum + Integer.parseInt(event))) {
            producer.sendSync(ProducerRecord.of("accounts", "bob", "oops"));
            producer.sendSync(ProducerRecord.of("accounts", "ann", "100"));

            assertThat(sums.append("ann", sum -> sum < 70 ? List.of() : List.of("-70", "-1")))
                    .isEqualTo(29);
            assertThat(sums.append("ann", sum -> sum < 70 ? List.of() : List.of("-70")))
                    .isEqualTo(29);
            assertThatThrownBy(() -> sums.get("bob")).hasMessageContaining("oops");
        }
    }

    @Test
    void shouldStartAgainAndReportTheDifferenceWhenTheTopicIsRecreated() {
        try (var accounts = client.table("accounts", TEXT, TEXT)) {
            List<String> changes = new CopyOnWriteArrayList<>();
            accounts.update("ann", _ -> "100");
            accounts.onChange((key, before, after) -> changes.add(key + " " + before + " " + after));
            await().atMost(DEADLINE).until(() -> changes.contains("ann null 100"));

            client.admin().deleteTopic("accounts").join();
            create(NewTopic.of("accounts", 1).config("key.conditions", true));

            await().atMost(DEADLINE).until(() -> changes.contains("ann 100 null"));
            assertThat(accounts.update("ann", StatePerKeyIT::plusOne)).isEqualTo("1");
        }
    }

    @Test
    void shouldFollowNewPartitionsAndWaitForAnOpenTransaction() throws IOException {
        create(NewTopic.of("grown", 1).config("retention.ms", -1));
        try (var table = client.table("grown", TEXT, TEXT);
                var teller =
                        client.producer(TEXT, TEXT).transactionalId("teller").build()) {
            producer.sendSync(ProducerRecord.of("grown", "ann", "old").timestamp(System.currentTimeMillis() - 1));
            table.ready().join();
            varve.ok("topic", "alter", "grown", "--partitions", "2", "--force");
            CompletableFuture<Void> synced;
            try (var open = teller.begin()) {
                open.send(ProducerRecord.of("grown", "ann", "new").partition(1)).join();
                producer.sendSync(ProducerRecord.of("grown", "bob", "behind it").partition(1));
                synced = table.sync();
                open.commit();
            }
            synced.join();

            assertThat(table.toMap()).isEqualTo(Map.of("ann", "new", "bob", "behind it"));
        }
    }
}
