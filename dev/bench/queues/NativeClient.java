// SPDX-License-Identifier: Apache-2.0
import io.varve.client.Delivery;
import io.varve.client.NewQueue;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.QueueConsumer;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;

/** Varve's own client, on a queue with the native defaults. The queue is named after its topic. */
final class NativeClient implements QueueClient {
    private final String bootstrap;
    private final String topic;
    private final VarveClient client;

    NativeClient(String bootstrap, String topic, Map<String, String> configs) {
        this.bootstrap = bootstrap;
        this.topic = topic;
        client = VarveClient.builder().bootstrap(bootstrap).build();
        client.admin()
                .queues()
                .create(new NewQueue(topic, List.of(topic), configs, false))
                .join();
    }

    @Override
    public Sender sender(Duration linger) {
        return new NativeSender(
                client.producer().batchSize(BATCH_BYTES).linger(linger).build());
    }

    @Override
    public Worker worker(int index, int workers, int maxRecords) {
        return new NativeWorker(maxRecords);
    }

    @Override
    public void close() {
        client.close();
    }

    private final class NativeSender implements Sender {
        private final Producer<byte[], byte[]> producer;
        private volatile Exception failure;

        NativeSender(Producer<byte[], byte[]> producer) {
            this.producer = producer;
        }

        @Override
        public void send(Message message) {
            var record =
                    ProducerRecord.of(topic, message.key(), message.value()).partition(message.partition());
            if (message.dueMillis() != 0) {
                record = record.deliverAt(Instant.ofEpochMilli(message.dueMillis()));
            }
            producer.send(record, (stored, error) -> {
                if (error != null) {
                    failure = error;
                }
            });
        }

        @Override
        public void flush() throws Exception {
            producer.flush();
            if (failure != null) {
                throw failure;
            }
        }

        @Override
        public void close() {
            producer.close();
        }
    }

    private final class NativeWorker implements Worker {
        private final VarveClient own =
                VarveClient.builder().bootstrap(bootstrap).build();
        private final QueueConsumer<byte[], byte[]> consumer;
        private final int maxRecords;
        private List<Delivery<byte[], byte[]>> received = List.of();

        NativeWorker(int maxRecords) {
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
