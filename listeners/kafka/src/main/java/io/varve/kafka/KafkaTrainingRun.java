// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Kafka clients that {@code make-archives} runs on its temporary cluster, so that a start-up cache covers this listener. */
public final class KafkaTrainingRun {
    private static final String TOPIC = "kafka-training";

    /** The cache holds method profiles, which need load. */
    private static final int RECORDS_PER_CODEC = 8_000;

    private KafkaTrainingRun() {}

    /** The only argument is the address of a Kafka listener. The caller limits the running time. */
    public static void main(String[] args) throws ExecutionException, InterruptedException {
        String bootstrap = args[0];
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap))) {
            admin.createTopics(List.of(new NewTopic(TOPIC, Optional.of(2), Optional.empty())))
                    .all()
                    .get();
        }
        produce(bootstrap, "none");
        produce(bootstrap, "lz4");
        consume(bootstrap, 2 * RECORDS_PER_CODEC);
    }

    private static void produce(String bootstrap, String codec) throws ExecutionException, InterruptedException {
        Map<String, Object> config =
                Map.of("bootstrap.servers", bootstrap, "compression.type", codec, "batch.size", 1024);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < RECORDS_PER_CODEC; i++) {
                var sent = producer.send(new ProducerRecord<>(TOPIC, "key " + i, ("value " + i).repeat(10)));
                // Later batches must not overtake a first one that a new partition refuses.
                if (i < 10) {
                    sent.get();
                }
            }
        }
    }

    private static void consume(String bootstrap, int records) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers", bootstrap,
                "group.id", TOPIC,
                "group.protocol", "consumer",
                "auto.offset.reset", "earliest",
                "fetch.max.wait.ms", "20",
                "max.partition.fetch.bytes", "2048");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            int received = 0;
            while (received < records) {
                received += consumer.poll(Duration.ofSeconds(1)).count();
            }
        }
    }
}
