// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;
import org.jspecify.annotations.Nullable;

/** Kafka's Java client, for the nodes of either system. */
record KafkaDriver(String servers) implements Driver {
    @Override
    public LogWriter writer(String topic, Options options, Outcome bulk) {
        Map<String, Object> configs = new HashMap<>(Map.of("bootstrap.servers", servers, "acks", "all"));
        options.values().forEach((name, value) -> {
            if (name.contains(".") || ProducerConfig.configNames().contains(name)) { // one of Kafka's own settings
                configs.put(name, value);
            }
        });
        options.find("batch").ifPresent(bytes -> configs.put("batch.size", bytes));
        options.find("linger").ifPresent(millis -> configs.put("linger.ms", millis));
        options.find("buffer").ifPresent(bytes -> configs.put("buffer.memory", bytes));
        options.find("codec").ifPresent(codec -> configs.put("compression.type", codec));
        var producer = new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
        return new TopicWriter(producer, topic, (metadata, error) -> bulk.completed(error));
    }

    @Override
    public Reader reader(String topic, int partitions, @Nullable String group) {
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
        return new LogReader(consumer, topic);
    }

    @Override
    public Consumer<List<Integer>> committer(String topic, String transactionalId, byte[] value) {
        Map<String, Object> configs = Map.of("bootstrap.servers", servers, "transactional.id", transactionalId);
        var producer = new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
        producer.initTransactions();
        return partitions -> {
            producer.beginTransaction();
            partitions.forEach(partition -> producer.send(new ProducerRecord<>(topic, partition, null, value)));
            producer.commitTransaction();
        };
    }

    @Override
    public AutoCloseable copy(String input, String output, String stateDirectory, Runnable onRecord) {
        Properties settings = new Properties();
        settings.setProperty("bootstrap.servers", servers);
        settings.setProperty("application.id", output);
        settings.setProperty("state.dir", stateDirectory);
        settings.setProperty("processing.guarantee", "exactly_once_v2");
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(input, Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
                .peek((key, value) -> onRecord.run())
                .to(output, Produced.with(Serdes.ByteArray(), Serdes.ByteArray()));
        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.start();
        return () -> streams.close(Duration.ofMinutes(1));
    }

    @Override
    public void createQueue(String topic, boolean isOrdered) throws Exception {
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
    public Worker worker(String topic, int index, int workers, int maxRecords) {
        Map<String, Object> configs = Map.of(
                "bootstrap.servers", servers,
                "group.id", topic,
                "max.poll.records", maxRecords,
                "share.acknowledgement.mode", "explicit",
                // The default mode would acquire a whole batch for a worker that asks for one record.
                "share.acquire.mode", maxRecords == 1 ? "record_limit" : "batch_optimized");
        var consumer = new KafkaShareConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
        return new ShareWorker(consumer, new ArrayList<>());
    }

    @Override
    public void close() {
        // Each producer and consumer owns its connections.
    }

    private record TopicWriter(KafkaProducer<byte[], byte[]> producer, String topic, Callback bulk)
            implements LogWriter {
        @Override
        public void send(@Nullable Integer partition, byte @Nullable [] key, byte[] value, long dueMillis) {
            producer.send(new ProducerRecord<>(topic, partition, key, value), bulk);
        }

        @Override
        public void send(byte @Nullable [] key, byte[] value, Outcome outcome) {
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

    private record LogReader(KafkaConsumer<byte[], byte[]> consumer, String topic) implements Reader {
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

    private record ShareWorker(
            KafkaShareConsumer<byte[], byte[]> consumer, List<ConsumerRecord<byte[], byte[]>> received)
            implements Worker {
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
            consumer.commitSync()
                    .forEach((partition, failure) -> isConfirmed[partition.partition()] = failure.isEmpty());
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
