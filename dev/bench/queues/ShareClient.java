// SPDX-License-Identifier: Apache-2.0
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntConsumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Kafka's client, on Kafka or on Varve. The share group is named after its topic, and has Kafka's defaults. */
final class ShareClient implements QueueClient {
    private final String servers;
    private final String topic;

    ShareClient(String servers, String topic) throws Exception {
        this.servers = servers;
        this.topic = topic;
        var earliest =
                new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.GROUP, topic), List.of(earliest)))
                    .all()
                    .get();
        }
    }

    @Override
    public Sender sender(Duration linger) {
        return new ShareSender(linger);
    }

    @Override
    public Worker worker(int index, int workers, int maxRecords) {
        return new ShareWorker(maxRecords);
    }

    @Override
    public void close() {}

    private final class ShareSender implements Sender {
        private final KafkaProducer<byte[], byte[]> producer;
        private volatile Exception failure;

        ShareSender(Duration linger) {
            Map<String, Object> configs = Map.of(
                    "bootstrap.servers",
                    servers,
                    "acks",
                    "all",
                    "batch.size",
                    BATCH_BYTES,
                    "linger.ms",
                    linger.toMillis());
            producer = new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
        }

        @Override
        public void send(Message message) {
            producer.send(
                    new ProducerRecord<>(topic, message.partition(), message.key(), message.value()),
                    (stored, error) -> {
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

    private final class ShareWorker implements Worker {
        private final KafkaShareConsumer<byte[], byte[]> consumer;
        private final List<ConsumerRecord<byte[], byte[]>> received = new ArrayList<>();

        ShareWorker(int maxRecords) {
            Map<String, Object> configs = Map.of(
                    "bootstrap.servers", servers,
                    "group.id", topic,
                    "max.poll.records", maxRecords,
                    "share.acknowledgement.mode", "explicit",
                    // The default mode would acquire a whole batch for a worker that asks for one record.
                    "share.acquire.mode", maxRecords == 1 ? "record_limit" : "batch_optimized");
            consumer = new KafkaShareConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            consumer.subscribe(List.of(topic));
        }

        @Override
        public List<byte[]> receive() {
            received.clear();
            consumer.poll(WAIT).forEach(received::add);
            return received.stream().map(ConsumerRecord::value).toList();
        }

        /** The next fetch carries the acknowledgements. */
        @Override
        public void accept() {
            received.forEach(consumer::acknowledge);
        }

        @Override
        public void acceptAndConfirm(IntConsumer confirmed) {
            accept();
            boolean[] isConfirmed = new boolean[PARTITIONS];
            for (Map.Entry<TopicIdPartition, Optional<KafkaException>> result :
                    consumer.commitSync().entrySet()) {
                isConfirmed[result.getKey().partition()] = result.getValue().isEmpty();
            }
            for (int i = 0; i < received.size(); i++) {
                if (isConfirmed[received.get(i).partition()]) {
                    confirmed.accept(i);
                }
            }
        }

        @Override
        public void close() {
            consumer.close();
        }
    }
}
