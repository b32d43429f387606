// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.Transaction;
import io.varve.it.process.NodeFiles;
import io.varve.it.process.RunningNode;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Two clusters of one node share a directory store. {@code dev/campaigns/tiering-run} has three nodes, S3 and faults. */
class TieringIT {
    private static final int KAFKA_PORT = Ports.run(1);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Pattern RESTORE_POINT = Pattern.compile("\"restorePointMs\": *\"(\\d+)\"");

    @TempDir
    static Path store;

    @RegisterExtension
    static final RunningNode OLD = new RunningNode(files -> tiered(files).withKafka(KAFKA_PORT));

    @RegisterExtension
    static final RunningNode NEW = new RunningNode(TieringIT::tiered);

    @TempDir
    Path directory;

    private static NodeFiles tiered(NodeFiles files) {
        return files.with(Map.of(
                "remote.url",
                store.toUri(),
                "remote.upload.interval.ms",
                "1s",
                "retention.check.interval.ms",
                "200ms"));
    }

    @Test
    void shouldReadRemoteRecordsAndRestoreThemAtTheSameOffsets() throws IOException {
        Varve old = commandsFor(OLD);
        TopicPartition orders = OLD.create(NewTopic.of("orders", 1, 1)
                .config("remote.storage.enable", true)
                .config("local.retention.bytes", 1)
                .config("segment.bytes", 1024));
        List<String> committed = writeTransactions();
        old.ok("group", "reset-offsets", "billing", "-t", "orders", "--to", "4", "--execute");
        long writtenMs = System.currentTimeMillis();
        await("local retention")
                .atMost(TIMEOUT)
                .until(() -> OLD.segments(orders)
                        .allMatch(segment ->
                                Long.parseLong(segment.getFileName().toString().replace(".log", "")) > 10));

        assertThat(readCommitted(old)).isEqualTo(committed);
        assertThat(readWithKafka(committed.size())).isEqualTo(committed);

        Varve restored = commandsFor(NEW);
        await("a restore point after the last write")
                .atMost(TIMEOUT)
                .until(() -> RESTORE_POINT
                        .matcher(restored.text("remote", "list", "-o", "json"))
                        .results()
                        .anyMatch(point -> Long.parseLong(point.group(1)) > writtenMs));
        restored.ok("remote", "restore", "--all", "--execute");

        assertThat(readCommitted(restored)).isEqualTo(committed);
        assertThat(restored.text("consume", "orders", "-g", "billing", "-n", "1", "-f", "%o"))
                .isEqualTo("4");
        restored.ok("produce", "orders", "after the restore");
        assertThat(restored.text("consume", "orders", "--tail", "1", "-f", "%o %v"))
                .isEqualTo("24 after the restore");
    }

    private Varve commandsFor(RunningNode node) {
        return Varve.in(directory)
                .with("VARVE_BOOTSTRAP", node.files().bootstrap())
                .inProcess();
    }

    /** Writes 12 transactions of one record, aborts every third, and returns the offsets and values of the others. */
    private static List<String> writeTransactions() {
        List<String> committed = new ArrayList<>();
        try (Producer<String, String> producer = OLD.client()
                .producer(Serde.string(), Serde.string())
                .transactionalId("shop")
                .build()) {
            for (int i = 0; i < 12; i++) {
                try (Transaction<String, String> transaction = producer.begin()) {
                    String value = ("order-" + i).repeat(100);
                    long offset = transaction
                            .send(ProducerRecord.of("orders", "key", value))
                            .join()
                            .offset();
                    if (i % 3 != 1) {
                        transaction.commit();
                        committed.add(offset + " " + value);
                    }
                }
            }
        }
        return committed;
    }

    private static List<String> readCommitted(Varve varve) throws IOException {
        return varve.text("consume", "orders", "--isolation", "read_committed", "-f", "%o %v\n")
                .lines()
                .toList();
    }

    private static List<String> readWithKafka(int records) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", "127.0.0.1:" + KAFKA_PORT,
                "isolation.level", "read_committed",
                "auto.offset.reset", "earliest");
        List<String> read = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new org.apache.kafka.common.TopicPartition("orders", 0)));
            await("Kafka's consumer").atMost(TIMEOUT).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> read.add(record.offset() + " " + record.value()));
                return read.size() >= records;
            });
        }
        return read;
    }
}
