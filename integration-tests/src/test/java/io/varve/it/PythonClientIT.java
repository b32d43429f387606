// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.it.process.Commands;
import io.varve.testkit.VarveCluster;
import io.varve.testkit.VarveServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client of another language, with stubs generated from our .proto files. {@code dev/python-client install} provides what it needs. */
@VarveCluster(topics = {"polyglot", "mails"})
@Tag("release")
class PythonClientIT {
    private static final Path SOURCES = Path.of(System.getProperty("varve.sources", ".."));

    @Test
    void shouldAppendAndReadThroughGeneratedStubs(VarveServer node) throws IOException {
        String script = SOURCES.resolve("dev/python-client").toString();
        assumeTrue(
                Commands.succeeds(script, "check"),
                "skipped: dev/python-client install (as root) provides what is missing");
        TopicPartition partition = TopicPartition.of("polyglot", 0);
        try (var producer =
                node.client().producer(Serde.string(), Serde.string()).build()) {
            producer.sendSync(
                    ProducerRecord.of(partition.topic(), "from", "java").header("lang", "java"));
        }

        String said = Commands.run(List.of(script, "append-and-read", node.bootstrap(), partition.topic()));

        assertThat(said.lines())
                .containsExactly(
                        "0 from java lang=java",
                        "1 from python lang=python",
                        "2 None text lang=None",
                        "3 None None",
                        "UNKNOWN_TOPIC_OR_PARTITION NOT_FOUND");
        assertThat(read(node, partition)).containsExactly("from=java", "from=python", "null=text", "null=null");
    }

    @Test
    void shouldWorkOnAQueueWithUnaryCallsAlone(VarveServer node) throws IOException {
        String script = SOURCES.resolve("dev/python-client").toString();
        assumeTrue(
                Commands.succeeds(script, "check"),
                "skipped: dev/python-client install (as root) provides what is missing");
        try (var producer =
                node.client().producer(Serde.string(), Serde.string()).build()) {
            for (String address : List.of("ann@example.org", "busy@example.org", "nobody")) {
                producer.sendSync(ProducerRecord.of("mails", "key", address));
            }
        }

        String said = Commands.run(List.of(script, "work", node.bootstrap(), "mailers", "mails", "3"));

        assertThat(said.lines())
                .containsExactlyInAnyOrder(
                        "ACCEPT ann@example.org at delivery 1",
                        "RELEASE busy@example.org at delivery 1",
                        "REJECT nobody at delivery 1",
                        "ACCEPT busy@example.org at delivery 2");
    }

    private static List<String> read(VarveServer node, TopicPartition partition) {
        List<String> read = new ArrayList<>();
        try (Consumer<String, String> consumer =
                node.client().consumer(Serde.string(), Serde.string()).build()) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            while (read.size() < 4) {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(10))) {
                    read.add(record.key() + "=" + record.value());
                }
            }
        }
        return read;
    }
}
