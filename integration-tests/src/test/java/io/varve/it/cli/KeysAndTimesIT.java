// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.NewTopic;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.it.process.RunningNode;
import io.varve.proto.Ports;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.AppendResponse;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.RecordServiceGrpc;
import io.varve.record.BatchTimes;
import io.varve.record.Murmur2;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys stay in their partitions, times select the right records, and what is acknowledged can be read. */
class KeysAndTimesIT {
    private static final int KAFKA_PORT = Ports.run(1);
    private static final long NOW = System.currentTimeMillis();
    private static final long HOUR = Duration.ofHours(1).toMillis();

    @RegisterExtension
    static final RunningNode NODE = new RunningNode(files -> files.withKafka(KAFKA_PORT));

    @AutoClose
    private final Admin kafka = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + KAFKA_PORT));

    private Varve varve;

    @BeforeEach
    void connect(@TempDir Path directory) {
        varve = Varve.in(directory)
                .inProcess()
                .with("VARVE_BOOTSTRAP", NODE.files().bootstrap());
    }

    @Test
    void shouldAddPartitionsToACompactedTopicOnlyByForce() throws Exception {
        NODE.create(NewTopic.of("table", 2).config("cleanup.policy", "compact,delete"));

        assertThat(varve.run("topic", "alter", "table", "--partitions", "3").err())
                .contains("is compacted", "3 partitions instead of 2", "--force");
        assertThat(varve.run("topic", "alter", "table", "--partitions", "1").err())
                .isNotEmpty()
                .doesNotContain("--force");
        assertThatThrownBy(
                        () -> NODE.client().admin().createPartitions("table", 3).join())
                .hasMessageContaining("is compacted");
        assertThatThrownBy(() -> kafka.createPartitions(Map.of("table", NewPartitions.increaseTo(3)))
                        .all()
                        .get())
                .hasCauseInstanceOf(PolicyViolationException.class)
                .hasMessageContaining("force.partition.increase=true");

        assertThat(varve.text("topic", "alter", "table", "--partitions", "3", "--force"))
                .contains("has 3 partitions");
        NODE.client().admin().forceCreatePartitions("table", 4).join();
        varve.ok("topic", "alter", "table", "--set", "force.partition.increase=true");
        kafka.createPartitions(Map.of("table", NewPartitions.increaseTo(5)))
                .all()
                .get();
    }

    @Test
    void shouldAppendTheKeysOfSeveralPartitionsOnlyToANamedOne() {
        NODE.create(NewTopic.of("appends", 4));
        AppendRequest.Builder request = AppendRequest.newBuilder().setTopic("appends");
        request.addRecordsBuilder().setValueText("without a key");
        request.addRecordsBuilder().setKeyText("k0");
        assertThat(List.of(append(request), append(request)))
                .map(AppendResponse::getPartition)
                .containsOnly(partitionOf("k0", 4));

        IntStream.range(1, 4).forEach(key -> request.addRecordsBuilder().setKeyText("k" + key));
        assertThatThrownBy(() -> append(request)).hasMessageContaining("belongs to partition");
        assertThat(append(request.setPartition(3)).getPartition()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 7})
    void shouldHashKeysAgainInACopyWithAnotherPartitionCount(int count) throws IOException {
        String source = "source-" + count;
        NODE.create(NewTopic.of(source, 4));
        NODE.create(NewTopic.of("copy-" + count, count));
        List<String> keys = List.of("a", "b", "c", "d", "e", "f");
        feed(String.join("=1\n", keys) + "=1\n", "produce", source, "-f", "%k=%v\\n");
        varve.ok("produce", source, "-p", "3", "keyless");

        feed(varve.text("consume", source, "-o", "jsonl"), "produce", "copy-" + count, "-f", "jsonl");

        assertThat(lines("consume", "copy-" + count, "-f", "%k %p\\n"))
                .hasSize(7)
                .contains(" " + 3 % count)
                .containsAll(keys.stream()
                        .map(key -> key + " " + partitionOf(key, count))
                        .toList());
    }

    @Test
    void shouldKeepTheChosenPartitionsOfKeysInACopyOfTheSameSizeOrOnRequest() throws IOException {
        Map.of("placed", 3, "same", 3, "kept", 5).forEach((name, count) -> NODE.create(NewTopic.of(name, count)));
        feed("0 k\n1 k\n2 k\n", "produce", "placed", "-f", "%p %k\\n");
        String export = varve.text("consume", "placed", "-o", "jsonl");

        feed(export, "produce", "same", "-f", "jsonl");
        feed(export, "produce", "kept", "-f", "jsonl", "--keep-partitions");

        for (String copy : List.of("same", "kept")) {
            assertThat(lines("consume", copy, "-f", "%p\\n")).containsExactlyInAnyOrder("0", "1", "2");
        }
    }

    @Test
    void shouldPrintExactlyTheRecordsOfARangeOfTimes() throws IOException {
        NODE.create(NewTopic.of("days", 1).config("retention.ms", -1));
        for (String time :
                List.of("03T10:00:00", "04T10:00:00", "03T23:59:00", "05T00:00:01", "04T23:59:59", "05T00:00:00")) {
            feed(
                    "{\"timestamp\":\"2026-01-%sZ\",\"value\":\"%s\"}".formatted(time, time),
                    "produce",
                    "days",
                    "-f",
                    "jsonl");
        }

        assertThat(lines("consume", "days", "--from", "@2026-01-04", "--to", "@2026-01-05"))
                .containsExactly("04T10:00:00", "04T23:59:59");
        assertThat(lines("consume", "days", "--from", "@2026-01-05")).containsExactly("05T00:00:01", "05T00:00:00");
        assertThat(lines("consume", "days", "--to", "@2026-01-04", "--tail", "1"))
                .containsExactly("03T23:59:00");
    }

    @Test
    void shouldNotChooseAnOffsetByTheTimeOfAMarker() throws Exception {
        TopicPartition partition = NODE.create(NewTopic.of("marked", 1));
        transaction("marked", true, NOW - 3 * HOUR);
        transaction("marked", true, NOW - 2 * HOUR, NOW - HOUR / 2);
        var asKafka = new org.apache.kafka.common.TopicPartition("marked", 0);

        assertThat(NODE.client()
                        .admin()
                        .groups()
                        .resetOffsets("reset", Map.of(partition, Start.at(Instant.ofEpochMilli(NOW - HOUR))))
                        .join()
                        .get(0)
                        .newOffset())
                .hasValue(3);
        for (OffsetSpec spec : List.of(OffsetSpec.forTimestamp(NOW - HOUR), OffsetSpec.maxTimestamp())) {
            assertThat(kafka.listOffsets(Map.of(asKafka, spec))
                            .partitionResult(asKafka)
                            .get()
                            .offset())
                    .isEqualTo(3);
        }
        assertThat(kafka.listOffsets(Map.of(asKafka, OffsetSpec.forTimestamp(NOW - 1)))
                        .partitionResult(asKafka)
                        .get()
                        .offset())
                .isEqualTo(-1);
    }

    @Test
    void shouldReportTheAgeOfTheNextRecordAsTheLagInTime() {
        TopicPartition partition = NODE.create(NewTopic.of("lagging", 1));
        transaction("lagging", true, NOW - 3 * HOUR, NOW - HOUR);
        transaction("lagging", false, NOW - 9 * HOUR);
        transaction("lagging", true, NOW - 5 * HOUR);
        NODE.client()
                .admin()
                .groups()
                .alterOffsets("within", Map.of(partition, OffsetAndMetadata.of(1)))
                .join();
        NODE.client()
                .admin()
                .groups()
                .alterOffsets("before", Map.of(partition, OffsetAndMetadata.of(2)))
                .join();

        assertThat(NODE.client()
                        .admin()
                        .groups()
                        .describe(List.of("within", "before"), true)
                        .join())
                .map(group ->
                        group.positions().get(partition).lagTime().orElseThrow().toHours())
                .containsExactly(1L, 5L);
    }

    @Test
    void shouldRefuseWhatExpandsBeyondWhatReadersHold() throws Exception {
        NODE.create(NewTopic.of("expanding", 1));
        int readable = BatchTimes.DECOMPRESSED_BYTES_MAX - 100;
        try (var producer = largeProducer()) {
            for (int bytes : List.of(70_000_000, readable + 100)) {
                assertThatThrownBy(() ->
                                producer.send(expanding("expanding", bytes)).get())
                        .hasCauseInstanceOf(RecordTooLargeException.class)
                        .hasMessageContaining("once decompressed");
            }
            producer.send(expanding("expanding", readable)).get();
        }

        assertThat(lines("consume", "expanding", "-f", "%V\\n")).containsExactly("" + readable);
    }

    @Test
    void shouldRefuseToDecodeAStoredRecordThatWouldExhaustTheHeap() throws Exception {
        NODE.create(NewTopic.of("unchecked", 1).config("record.validation", "none"));
        try (var producer = largeProducer()) {
            producer.send(expanding("unchecked", 40_000_000)).get();
        }

        var request = ReadRequest.newBuilder().setTopic("unchecked").build();
        assertThatThrownBy(() -> AdminMessages.of(NODE.client())
                        .call(RecordServiceGrpc.getReadMethod(), request)
                        .join())
                .hasMessageContaining("too large for this node");
        assertThat(lines("consume", "unchecked", "-f", "%V\\n")).containsExactly("40000000");
    }

    private static KafkaProducer<byte[], byte[]> largeProducer() {
        Map<String, Object> configs = Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + KAFKA_PORT,
                "compression.type",
                "gzip",
                "max.request.size",
                80_000_000,
                "buffer.memory",
                80_000_000);
        return new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** The record compresses to less than max.message.bytes, but by less than 128 times. */
    private static org.apache.kafka.clients.producer.ProducerRecord<byte[], byte[]> expanding(String topic, int bytes) {
        byte[] value = new byte[bytes];
        Random random = new Random(1);
        for (int at = 0; at < bytes; at += 400) {
            value[at] = (byte) random.nextInt();
        }
        return new org.apache.kafka.clients.producer.ProducerRecord<>(topic, value);
    }

    /** Writes one batch, and waits for its marker. */
    private static void transaction(String topic, boolean commits, long... timestamps) {
        TopicPartition partition = TopicPartition.of(topic, 0);
        long end = endOf(partition) + timestamps.length + 1;
        try (var producer = NODE.client()
                        .producer(Serde.string(), Serde.string())
                        .linger(Duration.ofSeconds(1))
                        .transactionalId(topic)
                        .build();
                var transaction = producer.begin()) {
            for (long timestamp : timestamps) {
                var unused = transaction.send(
                        ProducerRecord.<String, String>of(topic, "v").timestamp(timestamp));
            }
            producer.flush();
            if (commits) {
                transaction.commit();
            }
        }
        await().until(() -> endOf(partition) == end);
    }

    private static long endOf(TopicPartition partition) {
        return NODE.client()
                .admin()
                .listOffsets(Map.of(partition, Start.LATEST))
                .join()
                .get(partition)
                .offset();
    }

    private static AppendResponse append(AppendRequest.Builder request) {
        return AdminMessages.of(NODE.client())
                .call(RecordServiceGrpc.getAppendMethod(), request.build())
                .join();
    }

    private static int partitionOf(String key, int count) {
        return Murmur2.partitionOf(key.getBytes(UTF_8), count);
    }

    private void feed(String input, String... arguments) throws IOException {
        Varve.Ended ended = varve.feed(input.getBytes(UTF_8), arguments);
        assertThat(ended.exitCode()).as(ended.err()).isZero();
    }

    private List<String> lines(String... arguments) throws IOException {
        return varve.text(arguments).lines().toList();
    }
}
