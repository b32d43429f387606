// SPDX-License-Identifier: Apache-2.0
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Kafka's Java client, for the nodes of either system. */
record KafkaLogClient(String servers) implements LogClient {
    @Override
    public Writer writer(String topic, Options options, Outcome bulk) {
        Map<String, Object> configs = new HashMap<>(Map.of("bootstrap.servers", servers, "acks", "all"));
        options.find("batch").ifPresent(bytes -> configs.put("batch.size", bytes));
        options.find("linger").ifPresent(millis -> configs.put("linger.ms", millis));
        options.find("buffer").ifPresent(bytes -> configs.put("buffer.memory", bytes));
        options.find("codec").ifPresent(codec -> configs.put("compression.type", codec));
        var producer = new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
        return new TopicWriter(producer, topic, (metadata, error) -> bulk.completed(error));
    }

    @Override
    public Reader reader(String topic, int partitions, String group) {
        Map<String, Object> configs =
                new HashMap<>(Map.of("bootstrap.servers", servers, "auto.offset.reset", "earliest"));
        if (group != null) {
            configs.put("group.id", group);
        }
        var consumer = new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        if (group != null) {
            consumer.subscribe(List.of(topic));
        } else {
            consumer.assign(IntStream.range(0, partitions)
                    .mapToObj(partition -> new TopicPartition(topic, partition))
                    .toList());
        }
        return new TopicReader(consumer, topic);
    }

    @Override
    public void close() {
        // Each producer and consumer owns its connections.
    }

    private record TopicWriter(KafkaProducer<byte[], byte[]> producer, String topic, Callback bulk) implements Writer {
        @Override
        public void send(Integer partition, byte[] key, byte[] value) {
            producer.send(new ProducerRecord<>(topic, partition, key, value), bulk);
        }

        @Override
        public void send(byte[] key, byte[] value, Outcome outcome) {
            producer.send(new ProducerRecord<>(topic, key, value), (metadata, error) -> outcome.completed(error));
        }

        @Override
        public void flush() {
            producer.flush();
        }

        @Override
        public void close() {
            producer.close(Duration.ofSeconds(1));
        }
    }

    private record TopicReader(KafkaConsumer<byte[], byte[]> consumer, String topic) implements Reader {
        @Override
        public void poll(Duration timeout, Handler handler) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(timeout)) {
                handler.received(record.partition(), record.offset(), record.value());
            }
        }

        @Override
        public int assignedPartitions() {
            return consumer.assignment().size();
        }

        @Override
        public long endOffset(int partition) {
            TopicPartition wanted = new TopicPartition(topic, partition);
            return consumer.endOffsets(List.of(wanted)).get(wanted);
        }

        @Override
        public void rewind(int partition) {
            consumer.seek(new TopicPartition(topic, partition), 0);
        }

        @Override
        public void close() {
            consumer.close();
        }
    }
}
