// SPDX-License-Identifier: Apache-2.0
import io.varve.client.Acks;
import io.varve.client.Codec;
import io.varve.client.Consumer;
import io.varve.client.ConsumerBuilder;
import io.varve.client.ConsumerRecord;
import io.varve.client.Producer;
import io.varve.client.ProducerBuilder;
import io.varve.client.ProducerRecord;
import io.varve.client.SendCallback;
import io.varve.client.SendListener;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** Varve's Java client. */
final class VarveLogClient implements LogClient {
    private final VarveClient client;

    VarveLogClient(String bootstrap) {
        client = VarveClient.builder().bootstrap(bootstrap).clientId("bench").build();
    }

    @Override
    public Writer writer(String topic, Options options, Outcome bulk) {
        ProducerBuilder<byte[], byte[]> builder = client.producer().acks(Acks.ALL);
        options.find("batch").ifPresent(bytes -> builder.batchSize(Integer.parseInt(bytes)));
        options.find("linger").ifPresent(millis -> builder.linger(Duration.ofMillis(Long.parseLong(millis))));
        options.find("buffer").ifPresent(bytes -> builder.bufferMemory(Long.parseLong(bytes)));
        options.find("codec").ifPresent(codec -> builder.compression(Codec.valueOf(codec.toUpperCase(Locale.ROOT))));
        return new TopicWriter(builder.build(), topic, new BulkCallback(bulk));
    }

    @Override
    public Reader reader(String topic, int partitions, String group) {
        ConsumerBuilder<byte[], byte[]> builder = client.consumer().startFrom(Start.EARLIEST);
        if (group != null) {
            builder.group(group).autoCommit(true); // Kafka's consumer commits by default.
        }
        Consumer<byte[], byte[]> consumer = builder.build();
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
        client.close();
    }

    private record BulkCallback(Outcome outcome) implements SendListener {
        @Override
        public void onAcknowledged(String topic, int partition, long offset, long timestampMs) {
            outcome.completed(null);
        }

        @Override
        public void onFailed(VarveException error) {
            outcome.completed(error);
        }
    }

    private record TopicWriter(Producer<byte[], byte[]> producer, String topic, SendCallback bulk) implements Writer {
        @Override
        public void send(Integer partition, byte[] key, byte[] value) {
            producer.send(new ProducerRecord<>(topic, partition, null, key, value, List.of()), bulk);
        }

        @Override
        public void send(byte[] key, byte[] value, Outcome outcome) {
            producer.send(ProducerRecord.of(topic, key, value), (metadata, error) -> outcome.completed(error));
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

    private record TopicReader(Consumer<byte[], byte[]> consumer, String topic) implements Reader {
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
