// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.NodeFiles;
import io.varve.it.process.NodeProcess;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Encrypted connections, as docs/security.md has it. */
@Timeout(180)
@Tag("release")
class TlsIT {
    @TempDir
    private Path directory;

    @Test
    void shouldServeWhoeverHasTheAuthorityAndTellTheOthersWhatIsMissing() throws IOException {
        Varve varve = Varve.in(directory);
        varve.ok("cert", "ca");
        varve.ok("cert", "node", "1", "--names", "localhost,127.0.0.1");
        assertThat(varve.run("cert", "ca").err()).contains("already exists");

        int kafka = Ports.run(1);
        NodeFiles files = NodeFiles.in(directory, directory.resolve("data"));
        files = files.with("tls.directory", directory.resolve("certs/node-1"))
                .with("listeners", """
                        [{name: public, bind: "%s", tls: on}, {name: kafka, protocol: kafka, bind: "127.0.0.1:%d", tls: on}]""".formatted(files.bootstrap(), kafka));
        NodeProcess.format(files);
        try (NodeProcess node = NodeProcess.start(files)) {
            assertThat(node.isAlive()).isTrue();
            Varve secured = varve.with("VARVE_BOOTSTRAP", files.bootstrap()).with("VARVE_CA", "certs/ca.crt");
            secured.ok("topic", "create", "greetings");
            assertThat(secured.feed("hello\n".getBytes(UTF_8), "produce", "greetings")
                            .exitCode())
                    .isZero();
            assertThat(secured.text("consume", "greetings")).contains("hello");
            assertThat(readByKafka(kafka)).isEqualTo("hello");

            Varve.Ended refused = varve.run("topic", "list", "-b", files.bootstrap());
            assertThat(refused.exitCode()).isEqualTo(6);
            assertThat(refused.err()).contains("TLS_FAILED", "speaks TLS", "--ca");
            assertThat(refused.took()).isLessThan(Duration.ofSeconds(50)); // of the 60 that it would wait
        }
    }

    private String readByKafka(int port) {
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers", "localhost:" + port,
                        "security.protocol", "SSL",
                        "ssl.truststore.type", "PEM",
                        "ssl.truststore.location",
                                directory.resolve("certs/ca.crt").toString(),
                        "auto.offset.reset", "earliest"),
                new StringDeserializer(),
                new StringDeserializer())) {
            TopicPartition partition = new TopicPartition("greetings", 0);
            consumer.assign(List.of(partition));
            ConsumerRecords<String, String> records = ConsumerRecords.empty();
            while (records.isEmpty()) {
                records = consumer.poll(Duration.ofSeconds(1));
            }
            for (ConsumerRecord<String, String> one : records) {
                return one.value();
            }
            return "";
        }
    }
}
