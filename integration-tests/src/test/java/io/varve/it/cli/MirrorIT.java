// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Transaction;
import io.varve.it.process.RunningNode;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Mirrors one node to another. {@code dev/campaigns/mirror-run} does so with Kafka, with three nodes and with faults. */
class MirrorIT {
    private static final int KAFKA_PORT = Ports.run(1);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @RegisterExtension
    static final RunningNode SOURCE = new RunningNode(files -> files.withKafka(KAFKA_PORT));

    @RegisterExtension
    static final RunningNode MIRROR = new RunningNode(files -> files.with("mirror.allow.bootstrap", true));

    @TempDir
    Path directory;

    @Test
    void shouldContinueAtTheSameOffsetsAfterAPromotion() throws IOException {
        Varve source = commandsFor(SOURCE);
        Varve mirror = commandsFor(MIRROR);
        source.ok("topic", "create", "orders", "-p", "1");
        source.ok("produce", "orders", "trimmed");
        source.ok("produce", "orders", "billed", "-z", "zstd", "-k", "key", "-H", "name=value");
        source.ok("topic", "trim", "orders", "--before", "1", "-y");
        writeTransactions();
        source.ok("group", "reset-offsets", "billing", "-t", "orders", "--to", "2", "--execute");

        mirror.ok("mirror", "create", "old", "--source", "127.0.0.1:" + KAFKA_PORT, "--topics", "*");

        Varve.Ended refused = mirror.run("produce", "orders", "too early");
        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.err()).contains("orders", "mirror");

        MIRROR.crash();
        source.ok("produce", "orders", "after the crash");
        String records = source.text("consume", "orders", "--isolation", "read_uncommitted", "-f", "%o %d %k %v\n");
        await().atMost(TIMEOUT)
                .until(
                        () -> mirror.run("consume", "orders", "--isolation", "read_uncommitted", "-f", "%o %d %k %v\n")
                                .text(),
                        records::equals);
        mirror.ok("mirror", "verify", "old", "--full");

        source.ok("mirror", "demote", "--topics", "*", "-y");
        assertThat(source.run("produce", "orders", "too late").err()).contains("read-only");
        mirror.ok("mirror", "promote", "old");
        mirror.ok("produce", "orders", "promoted");

        assertThat(mirror.text(
                        "consume",
                        "orders",
                        "-g",
                        "billing",
                        "--isolation",
                        "read_committed",
                        "-n",
                        "3",
                        "-f",
                        "%o %v\n"))
                .isEqualTo("4 committed\n6 after the crash\n7 promoted\n");
        mirror.ok("mirror", "delete", "old", "-y");
    }

    private Varve commandsFor(RunningNode node) {
        return Varve.in(directory)
                .with("VARVE_BOOTSTRAP", node.files().bootstrap())
                .inProcess();
    }

    private static void writeTransactions() {
        try (Producer<String, String> producer = SOURCE.client()
                .producer(Serde.string(), Serde.string())
                .transactionalId("shop")
                .build()) {
            try (Transaction<String, String> aborted = producer.begin()) {
                aborted.send(ProducerRecord.of("orders", "key", "aborted")).join();
            }
            try (Transaction<String, String> committed = producer.begin()) {
                committed.send(ProducerRecord.of("orders", "key", "committed")).join();
                committed.commit();
            }
        }
    }
}
