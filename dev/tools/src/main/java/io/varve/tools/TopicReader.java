// SPDX-License-Identifier: Apache-2.0
package io.varve.tools;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Reads all partitions of a topic from offset 0 with Kafka's consumer. It throws if a log has lost records. */
public final class TopicReader<T> implements AutoCloseable {
    public static final Map<String, String> COMMITTED = Map.of("isolation.level", "read_committed");

    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final String servers;
    private final String topic;
    private final Map<String, String> settings;
    private final KafkaConsumer<T, T> consumer;
    private final Consumer<ConsumerRecord<T, T>> receiver;
    private long records;

    public TopicReader(
            String servers,
            String topic,
            Map<String, String> settings,
            Deserializer<T> deserializer,
            Consumer<ConsumerRecord<T, T>> receiver) {
        this.servers = servers;
        this.topic = topic;
        this.settings = settings;
        this.receiver = receiver;
        Map<String, Object> all = new HashMap<>(settings);
        all.put("bootstrap.servers", servers);
        all.put("auto.offset.reset", "none");
        all.put("default.api.timeout.ms", (int) TIMEOUT.toMillis());
        consumer = new KafkaConsumer<>(all, deserializer, deserializer);
        long began = System.nanoTime();
        while (consumer.assignment().isEmpty()) { // A node may not know a new topic yet.
            requireTimeLeft(began, "was not found");
            consumer.assign(consumer.partitionsFor(topic).stream()
                    .map(found -> new TopicPartition(topic, found.partition()))
                    .toList());
        }
        consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
    }

    /** Continues at the start of each log, even if that is no longer offset 0. */
    public void seekToLogStart() {
        consumer.seekToBeginning(consumer.assignment());
    }

    /** Reads a topic of text {@linkplain #readToEnd to its end}, and returns the number of records. */
    public static long readText(
            String servers,
            String topic,
            Map<String, String> settings,
            Consumer<ConsumerRecord<String, String>> receiver) {
        try (var reader = new TopicReader<>(servers, topic, settings, new StringDeserializer(), receiver)) {
            reader.readToEnd();
            return reader.records;
        }
    }

    public void poll() {
        ConsumerRecords<T, T> polled = consumer.poll(Duration.ofMillis(50));
        polled.forEach(receiver);
        records += polled.count();
    }

    public long records() {
        return records;
    }

    /** Reads up to the high watermarks, for which a reader of committed records waits until open transactions end. */
    public void readToEnd() {
        Map<TopicPartition, Long> ends;
        Map<String, String> others = new HashMap<>(settings);
        others.keySet().removeAll(COMMITTED.keySet());
        try (var uncommitted = new TopicReader<>(servers, topic, others, new StringDeserializer(), record -> {})) {
            ends = uncommitted.consumer.endOffsets(consumer.assignment());
        }
        readUntil(() -> ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue()));
    }

    public void readUntil(BooleanSupplier isDone) {
        for (long began = System.nanoTime(); !isDone.getAsBoolean(); poll()) {
            requireTimeLeft(began, "was not read far enough");
        }
    }

    private void requireTimeLeft(long beganNanos, String problem) {
        if (System.nanoTime() - beganNanos > TIMEOUT.toNanos()) {
            throw new IllegalStateException("the topic %s %s within %d s; %d records were read"
                    .formatted(topic, problem, TIMEOUT.toSeconds(), records));
        }
    }

    @Override
    public void close() {
        consumer.close();
    }
}
