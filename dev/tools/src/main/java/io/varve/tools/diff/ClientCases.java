// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** What Java's own clients make of it. */
final class ClientCases extends Cases {
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private final String servers;

    ClientCases(Wire wire, String servers) {
        super(wire);
        this.servers = servers;
    }

    private Properties settings(String... more) {
        Properties settings = new Properties();
        settings.setProperty("bootstrap.servers", servers);
        settings.setProperty("max.block.ms", "3000");
        settings.setProperty("delivery.timeout.ms", "6000");
        settings.setProperty("request.timeout.ms", "5000");
        settings.setProperty("default.api.timeout.ms", "5000");
        settings.setProperty("enable.auto.commit", "false");
        for (String setting : more) {
            settings.setProperty(setting.split("=")[0], setting.split("=")[1]);
        }
        return settings;
    }

    private KafkaProducer<byte[], byte[]> producer(String... more) {
        return new KafkaProducer<>(settings(more), new ByteArraySerializer(), new ByteArraySerializer());
    }

    private KafkaConsumer<byte[], byte[]> consumer(String... more) {
        return new KafkaConsumer<>(settings(more), new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private static String text(byte[] bytes) {
        return bytes == null ? "null" : "'" + new String(bytes, java.nio.charset.StandardCharsets.UTF_8) + "'";
    }

    @Override
    void run() throws Exception {
        String topic = topic("client", "retention.ms=-1"); // its records are from 1970
        TopicPartition partition = new TopicPartition(topic, 0);
        String small = RUN + "small";
        try (var producer = producer()) {
            say("client sends", () -> {
                List<String> sent = new ArrayList<>();
                for (byte[] key : new byte[][] {null, {}, bytes("k")}) {
                    for (byte[] value : new byte[][] {null, {}, bytes("v")}) {
                        var record = new ProducerRecord<>(topic, 0, 5000L, key, value);
                        record.headers().add("none", null).add("", new byte[0]).add("h", bytes("1")).add("h", bytes("2"));
                        sent.add(producer.send(record).get().toString());
                    }
                }
                return sent;
            });
            say("client sends too much", () -> producer.send(new ProducerRecord<>(small, new byte[500])).get());
            say("client sends after that", () -> producer.send(new ProducerRecord<>(small, new byte[5])).get());
            say("client sends to unknown topic", () -> producer.send(new ProducerRecord<>(RUN + "none", null)).get());
            say("client sends to bad name", () -> producer.send(new ProducerRecord<>("a b", null)).get());
            say("client sends to compacted topic without key", () ->
                    producer.send(new ProducerRecord<>(RUN + "compacted", bytes("v"))).get());
        }
        say("client with a transactional id", () -> {
            try (var producer = producer("transactional.id=t")) {
                producer.initTransactions();
                return "begun";
            }
        });
        for (String protocol : List.of("classic", "consumer")) {
            try (var consumer = consumer("group.id=" + RUN + protocol, "group.protocol=" + protocol, "auto.offset.reset=none")) {
                consumer.assign(List.of(partition));
                say("client reads from nowhere, " + protocol, () -> consumer.poll(PATIENCE).count());
                consumer.seek(partition, 100);
                say("client reads above the end, " + protocol, () -> consumer.poll(PATIENCE).count());
                consumer.seek(partition, 0);
                say("client reads, " + protocol, () -> {
                    List<String> read = new ArrayList<>();
                    while (read.size() < 9) {
                        for (ConsumerRecord<byte[], byte[]> one : consumer.poll(PATIENCE)) {
                            read.add(one.offset() + " " + one.timestamp() + " " + text(one.key()) + text(one.value())
                                    + java.util.Arrays.stream(one.headers().toArray())
                                            .map(header -> header.key() + "=" + text(header.value()))
                                            .toList());
                        }
                    }
                    return read;
                });
                say("client commits, " + protocol, () -> {
                    consumer.commitSync(Map.of(partition, new OffsetAndMetadata(3, "note")));
                    return consumer.committed(java.util.Set.of(partition));
                });
                say("client asks for times, " + protocol, () ->
                        consumer.offsetsForTimes(Map.of(partition, 5000L)) + " " + consumer.offsetsForTimes(Map.of(partition, 5001L)));
                say("client asks for unknown topic, " + protocol, () -> consumer.partitionsFor(RUN + "none"));
                say("client asks for end of unknown topic, " + protocol, () ->
                        consumer.endOffsets(List.of(new TopicPartition(RUN + "none", 0))));
                say("client asks for how much is left, " + protocol, () -> consumer.currentLag(partition));
            }
            say("client subscribes to bad name, " + protocol, () -> {
                try (var consumer = consumer("group.id=" + RUN + "bad" + protocol, "group.protocol=" + protocol)) {
                    consumer.subscribe(List.of("a b"));
                    return consumer.poll(PATIENCE).count();
                }
            });
        }
    }
}
