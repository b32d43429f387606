// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Ports;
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
            nodes.configure(1, "tail.cache.bytes", 4 << 20);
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
                readUpTo(PARTITIONS / 3, consumer, read);
                assertThat(pooledBytes(nodes)).isLessThan(100 << 20);
                readUpTo(2 * PARTITIONS, consumer, read);
            }
            assertThat(read).hasSize(2 * PARTITIONS).doesNotHaveDuplicates();
            nodes.stopAll();
            assertThat(nodes.errorLines()).isEmpty();
        }
    }

    private static void readUpTo(int count, KafkaConsumer<byte[], byte[]> consumer, List<String> read) {
        while (read.size() < count) {
            consumer.poll(Duration.ofMillis(50))
                    .forEach(record -> read.add(record.partition() + "@" + record.offset()));
        }
    }

    private static double pooledBytes(ClusterProcesses nodes) throws Exception {
        String name = "varve_buffers_pooled_bytes ";
        return nodes.get(1, "/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow();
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
