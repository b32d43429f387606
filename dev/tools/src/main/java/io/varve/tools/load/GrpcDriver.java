// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.client.Acks;
import io.varve.client.Codec;
import io.varve.client.Consumer;
import io.varve.client.ConsumerBuilder;
import io.varve.client.ConsumerRecord;
import io.varve.client.Delivery;
import io.varve.client.Isolation;
import io.varve.client.NewQueue;
import io.varve.client.OutOfRange;
import io.varve.client.Producer;
import io.varve.client.ProducerBuilder;
import io.varve.client.ProducerRecord;
import io.varve.client.QueueConsumer;
import io.varve.client.SendCallback;
import io.varve.client.SendListener;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.Transaction;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Varve's Java client, which speaks gRPC. */
final class GrpcDriver implements Driver {
    private final String bootstrap;
    private final VarveClient client;

    GrpcDriver(String bootstrap) {
        this.bootstrap = bootstrap;
        client = VarveClient.builder().bootstrap(bootstrap).clientId("bench").build();
    }

    @Override
    public LogWriter writer(String topic, Options options, Outcome bulk) {
        ProducerBuilder<byte[], byte[]> builder = client.producer().acks(Acks.ALL);
        options.find("batch").ifPresent(bytes -> builder.batchSize(Integer.parseInt(bytes)));
        options.find("linger").ifPresent(millis -> builder.linger(Duration.ofMillis(Long.parseLong(millis))));
        options.find("buffer").ifPresent(bytes -> builder.bufferMemory(Long.parseLong(bytes)));
        options.find("codec").ifPresent(codec -> builder.compression(Codec.valueOf(codec.toUpperCase(Locale.ROOT))));
        return new TopicWriter(builder.build(), topic, new BulkCallback(bulk));
    }

    @Override
    public Reader reader(String topic, int partitions, @Nullable String group) {
        ConsumerBuilder<byte[], byte[]> builder = client.consumer()
                .startFrom(Start.EARLIEST) // The settings are those of the Kafka driver.
                .isolation(Isolation.READ_UNCOMMITTED)
                .onOutOfRange(OutOfRange.NEAREST_AND_REPORT);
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
        return new LogReader(consumer, topic);
    }

    @Override
    public java.util.function.Consumer<List<Integer>> committer(String topic, String transactionalId, byte[] value) {
        Producer<byte[], byte[]> producer =
                client.producer().transactionalId(transactionalId).build();
        producer.begin().close();
        return partitions -> {
            try (Transaction<byte[], byte[]> transaction = producer.begin()) {
                for (int partition : partitions) {
                    transaction.send(new ProducerRecord<>(topic, partition, null, null, value, List.of()));
                }
                transaction.commit();
            }
        };
    }

    @Override
    public AutoCloseable copy(String input, String output, String stateDirectory, Runnable onRecord) {
        return client.consumer()
                .group(output)
                .startFrom(Start.EARLIEST)
                .transform(input, client.producer(), (record, out) -> {
                    onRecord.run();
                    out.send(ProducerRecord.of(output, record.key(), record.value()));
                });
    }

    @Override
    public void createQueue(String topic, boolean isOrdered) {
        Map<String, String> configs = isOrdered ? Map.of("queue.order", "key") : Map.of();
        client.admin()
                .queues()
                .create(new NewQueue(topic, List.of(topic), configs, false))
                .join();
    }

    @Override
    public Worker worker(String topic, int index, int workers, int maxRecords) {
        return new QueueWorker(topic, maxRecords);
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

    private record TopicWriter(Producer<byte[], byte[]> producer, String topic, SendCallback bulk)
            implements LogWriter {
        @Override
        public void send(@Nullable Integer partition, byte @Nullable [] key, byte[] value, long dueMillis) {
            var record = new ProducerRecord<>(topic, partition, null, key, value, List.of());
            producer.send(dueMillis == 0 ? record : record.deliverAt(Instant.ofEpochMilli(dueMillis)), bulk);
        }

        @Override
        public void send(byte @Nullable [] key, byte[] value, Outcome outcome) {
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

    private record LogReader(Consumer<byte[], byte[]> consumer, String topic) implements Reader {
        @Override
        public void poll(Duration timeout, Handler handler) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(timeout)) {
                handler.received(record.partition(), record.offset(), Objects.requireNonNull(record.value()));
            }
        }

        @Override
        public int assignedPartitions() {
            return consumer.assignment().size();
        }

        @Override
        public long endOffset(int partition) {
            TopicPartition wanted = new TopicPartition(topic, partition);
            return Objects.requireNonNull(consumer.endOffsets(List.of(wanted)).get(wanted));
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

    private final class QueueWorker implements Worker {
        private final VarveClient own =
                VarveClient.builder().bootstrap(bootstrap).build();
        private final QueueConsumer<byte[], byte[]> consumer;
        private final int maxRecords;
        private List<Delivery<byte[], byte[]>> received = List.of();

        QueueWorker(String topic, int maxRecords) {
            this.maxRecords = maxRecords;
            consumer = own.queueConsumer()
                    .group(topic)
                    .topics(topic)
                    .prefetchRecords(maxRecords == 1 ? 0 : maxRecords)
                    .build();
        }

        @Override
        public List<byte[]> receive() {
            received = consumer.receive(maxRecords, WAIT);
            return received.stream().map(delivery -> delivery.record().value()).toList();
        }

        @Override
        public void accept() {
            received.forEach(Delivery::ack);
        }

        @Override
        public void acceptAndConfirm(IntConsumer confirmed) {
            List<CompletableFuture<Void>> acks =
                    received.stream().map(Delivery::ack).toList();
            for (int i = 0; i < acks.size(); i++) {
                if (acks.get(i).handle((done, failure) -> failure == null).join()) {
                    confirmed.accept(i);
                }
            }
        }

        @Override
        public void close() {
            consumer.close();
            own.close();
        }
    }
}
