// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import io.varve.client.ConsumerRecord;
import io.varve.client.Isolation;
import io.varve.client.NewTopic;
import io.varve.client.ProducerBuilder;
import io.varve.client.Start;
import io.varve.client.VarveClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Creates the clients of both protocols, with timeouts that suit a slow machine. <i>Thread-safe.</i> */
record Clients(VarveClient varve, String bootstrap, String kafkaBootstrap, Workloads workloads) {
    static final Duration TIMEOUT = Duration.ofMinutes(2);
    static final Duration POLL = Duration.ofSeconds(1);

    static VarveClient connect(String bootstrap, String clientId) {
        return VarveClient.builder()
                .bootstrap(bootstrap)
                .clientId(clientId)
                .requestTimeout(TIMEOUT)
                .build();
    }

    static byte[] key(Object key) {
        return key.toString().getBytes(StandardCharsets.UTF_8);
    }

    void create(NewTopic topic) {
        varve.admin().createTopic(topic).join();
    }

    ProducerBuilder<byte[], byte[]> producer() {
        return varve.producer().deliveryTimeout(TIMEOUT);
    }

    KafkaProducer<byte[], byte[]> kafkaProducer(Map<String, Object> settings) {
        return new KafkaProducer<>(kafka(settings), new ByteArraySerializer(), new ByteArraySerializer());
    }

    Map<String, Object> kafka(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put("bootstrap.servers", kafkaBootstrap);
        return all;
    }

    /** Keeps a member of Varve's client in the topic's group, and replaces it about once a minute. */
    void consume(String topic, int member, Consumer<ConsumerRecord<byte[], byte[]>> handler) {
        workloads.reader(topic + "-member-" + member, (round, random) -> {
            try (var consumer = varve.consumer()
                    .group(topic)
                    .isolation(Isolation.READ_COMMITTED)
                    .startFrom(Start.EARLIEST)
                    .build()) {
                consumer.subscribe(List.of(topic));
                long end = Workloads.endOfLife(random);
                for (long polls = 1; System.nanoTime() - end < 0; polls++) {
                    consumer.poll(POLL).forEach(handler);
                    if (polls % 20 == 0) {
                        var unused = consumer.commitAsync();
                    }
                }
            }
        });
    }

    void consume(Ledger ledger, int member) {
        consume(ledger.name(), member, record -> ledger.consumed(record.partition(), record.offset(), record.value()));
    }

    /** Does the same with Kafka's consumer and one of its two group protocols. */
    void consumeWithKafka(Ledger ledger, int member, String protocol) {
        Map<String, Object> settings = kafka(Map.of(
                "group.id",
                ledger.name(),
                "group.protocol",
                protocol,
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest"));
        workloads.reader(ledger.name() + "-member-" + member, (round, random) -> {
            try (var consumer =
                    new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
                consumer.subscribe(List.of(ledger.name()));
                for (long end = Workloads.endOfLife(random); System.nanoTime() - end < 0; ) {
                    consumer.poll(POLL)
                            .forEach(record -> ledger.consumed(record.partition(), record.offset(), record.value()));
                }
            }
        });
    }

    /** Takes the outcome of a long-lived producer's send, which no restart may fail. */
    void sent(Ledger ledger, byte[] value, @Nullable Throwable failure) {
        if (failure == null) {
            ledger.acknowledged(value);
        } else {
            workloads.violation(ledger.name() + ": a send failed: " + failure);
        }
    }
}
