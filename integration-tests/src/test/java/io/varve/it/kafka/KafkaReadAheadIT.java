// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.NodeProcess;
import io.varve.it.process.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
class KafkaReadAheadIT {
    /** A batch of each is more than the node has direct memory. */
    private static final int PARTITIONS = 300;

    private static final int LARGE_BYTES = 700_000;
    private static final String TOPIC = "wide";

    private final int port = Ports.run(1);
    private final String server = "127.0.0.1:" + port;

    @Test
    void shouldServeAConsumerThatIsBehindInMorePartitionsThanTheNodeCanReadAhead(@TempDir Path directory)
            throws Exception {
        try (ClusterProcesses nodes = ClusterProcesses.format(directory, 1, (id, files) -> files.withKafka(port))) {
            nodes.startAll();
            write();
            List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> new TopicPartition(TOPIC, partition))
                    .toList();
            List<String> read = new ArrayList<>();
            // An answer takes one batch, so that all others stay with the node.
            try (var consumer = new KafkaConsumer<>(
                    Map.<String, Object>of("bootstrap.servers", server, "fetch.max.bytes", 1),
                    new ByteArrayDeserializer(),
                    new ByteArrayDeserializer())) {
                consumer.assign(partitions);
                consumer.seekToBeginning(partitions);
                while (read.size() < 2 * PARTITIONS) {
                    consumer.poll(Duration.ofMillis(50))
                            .forEach(record -> read.add(record.partition() + "@" + record.offset()));
                    assertThat(Files.readString(NodeProcess.log(nodes.files(1))))
                            .doesNotContain("OutOfMemoryError");
                }
            }
            assertThat(read).hasSize(2 * PARTITIONS).doesNotHaveDuplicates();
            nodes.stopAll();
            assertThat(nodes.errorLines()).isEmpty();
        }
    }

    /** A large record and a small one to each partition. */
    private void write() throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", server);
        try (Admin admin = Admin.create(settings);
                var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1)))
                    .all()
                    .get();
            for (int size : List.of(LARGE_BYTES, 1)) {
                List<Future<?>> sent = new ArrayList<>();
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    sent.add(producer.send(new ProducerRecord<>(TOPIC, partition, null, new byte[size])));
                }
                for (Future<?> one : sent) {
                    one.get();
                }
            }
        }
    }
}
