// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.tiering;

import io.varve.tools.Latencies;
import io.varve.tools.Program;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/** The measurements of {@code dev/bench/tiering}, with Kafka's clients for both systems. Each returns JSON. */
record Timings(String servers) {
    private static final Duration TIMEOUT = Duration.ofMinutes(30);
    private static final int VALUE_BYTES = 1024;

    /** Returns the percentiles of the time from when a record is due until it is acknowledged. */
    String paced(String topic, int perSecond, int records) {
        Latencies latencies = new Latencies();
        byte[] value = new byte[VALUE_BYTES];
        Map<String, Object> settings = Map.of("bootstrap.servers", servers, "linger.ms", 0, "batch.size", 128 << 10);
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.partitionsFor(topic);
            long began = System.nanoTime();
            for (long i = 0; i < records; i++) {
                long due = began + i * 1_000_000_000L / perSecond;
                while (due - System.nanoTime() > 0) {
                    LockSupport.parkNanos(due - System.nanoTime());
                }
                boolean isWarm = i >= records / 5;
                var unused = producer.send(new ProducerRecord<>(topic, value), (stored, failure) -> {
                    Program.fail(failure);
                    if (isWarm) {
                        latencies.addSince(due);
                    }
                });
            }
        }
        return Program.json(latencies.percentiles());
    }

    private KafkaConsumer<?, ?> consumer(Collection<TopicPartition> partitions, Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putAll(Map.of("bootstrap.servers", servers, "auto.offset.reset", "none", "enable.metrics.push", false));
        var consumer = new KafkaConsumer<>(all, new ByteBufferDeserializer(), new ByteBufferDeserializer());
        consumer.assign(partitions);
        return consumer;
    }

    /** Reads each partition from {@code from} to its given end, and times the first record and the last. */
    String read(Map<TopicPartition, Long> ends, long from) {
        Map<TopicPartition, Long> positions = new HashMap<>();
        try (var consumer = consumer(ends.keySet(), Map.of("max.poll.records", 10_000))) {
            consumer.endOffsets(ends.keySet()); // The clock starts with open connections.
            ends.keySet().forEach(partition -> consumer.seek(partition, from));
            long began = System.nanoTime();
            long firstNanos = 0;
            long records = 0;
            while (consumer.paused().size() < ends.size()) {
                var polled = consumer.poll(Duration.ofMillis(100));
                firstNanos = records == 0 ? System.nanoTime() - began : firstNanos;
                records += polled.count();
                for (TopicPartition partition : polled.partitions()) {
                    var part = polled.records(partition);
                    long expected = positions.getOrDefault(partition, from);
                    if (part.get(0).offset() != expected) {
                        throw new IllegalStateException(partition + " skipped offset " + expected);
                    }
                    positions.put(partition, expected + part.size());
                    if (expected + part.size() >= ends.getOrDefault(partition, 0L)) {
                        consumer.pause(List.of(partition));
                    }
                }
                if (System.nanoTime() - began > TIMEOUT.toNanos()) {
                    throw new IllegalStateException("the consumer reached " + positions + " instead of " + ends);
                }
            }
            double seconds = (System.nanoTime() - began) / 1e9;
            return Program.json(Map.of("firstMs", firstNanos / 1e6, "seconds", seconds, "records", records));
        }
    }

    /** Each reader has its own connection, and seeks to a random offset below the end whenever it has got records. */
    String scatter(Map<TopicPartition, Long> ends, int readers, int seconds) {
        Random random = new Random(1);
        List<Map.Entry<TopicPartition, Long>> partitions = List.copyOf(ends.entrySet());
        List<KafkaConsumer<?, ?>> consumers = new ArrayList<>();
        long[] reads = new long[readers];
        long[] askedNanos = new long[readers];
        Latencies latencies = new Latencies();
        try {
            for (int i = 0; i < readers; i++) {
                var end = partitions.get(i % partitions.size());
                consumers.add(consumer(List.of(end.getKey()), Map.of("max.partition.fetch.bytes", 64 << 10)));
                consumers.get(i).seek(end.getKey(), random.nextLong(end.getValue()));
            }
            long began = System.nanoTime();
            Arrays.fill(askedNanos, began);
            while (System.nanoTime() - began < seconds * 1_000_000_000L) {
                for (int i = 0; i < readers; i++) {
                    if (!consumers.get(i).poll(Duration.ZERO).isEmpty()) {
                        reads[i]++;
                        latencies.addSince(askedNanos[i]);
                        askedNanos[i] = System.nanoTime();
                        var end = partitions.get(i % partitions.size());
                        consumers.get(i).seek(end.getKey(), random.nextLong(end.getValue()));
                    }
                }
                LockSupport.parkNanos(20_000_000);
            }
        } finally {
            consumers.forEach(consumer -> consumer.close(CloseOptions.timeout(Duration.ZERO)));
        }
        Map<String, Number> figures = latencies.percentiles();
        figures.put("starved", Arrays.stream(reads).filter(count -> count == 0).count());
        figures.put("fewest", Arrays.stream(reads).min().orElseThrow());
        figures.put("reads", latencies.count());
        return Program.json(figures);
    }
}
