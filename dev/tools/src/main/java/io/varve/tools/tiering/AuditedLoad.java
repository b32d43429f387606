// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.tiering;

import io.varve.tools.Program;
import io.varve.tools.tiering.Written.Content;
import io.varve.tools.tiering.Written.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes plain records to {@code orders}, transactions to {@code payments}, and both with tombstones to the compacted
 * topic {@code customers}, and remembers each acknowledgement. The group {@code billing} reads {@code orders}.
 */
final class AuditedLoad {
    static final String PLAIN = "orders";
    static final String TRANSACTIONAL = "payments";
    static final String COMPACTED = "customers";

    private static final int KEYS = 200;
    private static final int ROUND_MILLIS = 500;
    private static final int TIMEOUT_MILLIS = 300_000;

    private final String servers;
    private final Map<TopicPartition, Written> written = new ConcurrentHashMap<>();
    private final Map<TopicPartition, Long> billed = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private final LongAdder acknowledged = new LongAdder();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopped;

    /** Starts writing about this many records of 1 KiB per second, and 30% of that to each further topic. */
    AuditedLoad(String servers, int rate, long seed, List<String> furtherTopics) {
        this.servers = servers;
        numbers.set(Math.floorMod(seed, 1_000_000) * 1_000_000_000L); // Two loads never write the same value.
        int share = Math.max(1, rate * ROUND_MILLIS / 1_000 / 10);
        Random plain = new Random(seed);
        Random transactional = new Random(seed + 1);
        repeat(() -> writePlain(share, plain, furtherTopics));
        repeat(() -> writeTransactions(share, transactional));
        repeat(this::bill);
    }

    Written written(String topic, int partition) {
        return written.computeIfAbsent(new TopicPartition(topic, partition), id -> new Written(id.toString()));
    }

    /**
     * Returns the number of acknowledged records.
     *
     * @param abandon whether to give up the requests in flight, because the cluster is gone
     */
    long stop(boolean abandon) throws InterruptedException {
        stopped = true;
        if (abandon) {
            threads.forEach(Thread::interrupt);
        }
        for (Thread thread : threads) {
            thread.join();
        }
        return acknowledged.sum();
    }

    /** A client that fails is replaced. */
    private void repeat(Program.Task task) {
        threads.add(Program.spawn(() -> {
            while (!stopped) {
                try {
                    task.run();
                } catch (Exception e) {
                    System.err.println("a client of the load has failed: " + e);
                }
            }
        }));
    }

    private KafkaProducer<String, String> producer(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put("bootstrap.servers", servers);
        all.put("delivery.timeout.ms", TIMEOUT_MILLIS);
        all.put("max.block.ms", TIMEOUT_MILLIS);
        all.put("batch.size", 128 << 10);
        all.put("linger.ms", 100);
        return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
    }

    private void writePlain(int share, Random random, List<String> furtherTopics) throws InterruptedException {
        var producer = producer(Map.of());
        try {
            var committed = new AtomicReference<>(Outcome.COMMITTED);
            while (!stopped) {
                send(producer, PLAIN, 6 * share, random, committed);
                send(producer, COMPACTED, share / 2, random, committed);
                furtherTopics.forEach(topic -> send(producer, topic, 3 * share, random, committed));
                Thread.sleep(ROUND_MILLIS);
            }
            producer.flush();
        } finally {
            close(producer);
        }
    }

    /** A transaction stays open for a round, so that uploads and kills meet open ones. */
    private void writeTransactions(int share, Random random) throws InterruptedException {
        var producer = producer(Map.of("transactional.id", "shop"));
        try {
            producer.initTransactions();
            while (!stopped) {
                var outcome = new AtomicReference<>(Outcome.UNKNOWN);
                producer.beginTransaction();
                for (int round = 0; round < 2; round++) {
                    send(producer, TRANSACTIONAL, 3 * share, random, outcome);
                    send(producer, COMPACTED, share / 2, random, outcome);
                    Thread.sleep(ROUND_MILLIS);
                }
                if (random.nextInt(4) == 0) {
                    outcome.set(Outcome.ABORTED);
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                    outcome.set(Outcome.COMMITTED);
                }
            }
        } finally {
            close(producer);
        }
    }

    private static void close(KafkaProducer<String, String> producer) {
        Thread.interrupted(); // An interrupted thread cannot close a producer.
        producer.close(Duration.ZERO);
    }

    /** The keys are valid names of MQTT topics. */
    private void send(
            KafkaProducer<String, String> producer,
            String topic,
            int records,
            Random random,
            AtomicReference<Outcome> outcome) {
        for (int i = 0; i < records; i++) {
            boolean isTombstone = topic.equals(COMPACTED) && random.nextInt(10) == 0;
            long number = isTombstone ? -1 : numbers.getAndIncrement();
            long timestampMs = System.currentTimeMillis() - random.nextInt(1_000);
            var content = new Content(topic + "/" + random.nextInt(KEYS), number, timestampMs);
            String value = isTombstone ? null : Written.value(number);
            var record = new ProducerRecord<>(topic, null, timestampMs, content.key(), value);
            var unused = producer.send(record, (stored, failure) -> {
                if (failure == null) {
                    try {
                        written(topic, stored.partition()).add(stored.offset(), content, outcome);
                        acknowledged.increment();
                    } catch (IllegalStateException e) {
                        Program.fail(e); // The producer would only log it.
                    }
                }
            });
        }
    }

    private KafkaConsumer<String, String> member(String whenNoOffset) {
        Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", servers, "group.id", "billing"));
        settings.put("auto.offset.reset", whenNoOffset);
        settings.put("enable.auto.commit", false);
        settings.put("max.poll.records", 100_000);
        settings.put("default.api.timeout.ms", TIMEOUT_MILLIS);
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(PLAIN));
        return consumer;
    }

    private void bill() throws InterruptedException {
        try (var consumer = member("earliest")) {
            while (!stopped) {
                for (var record : consumer.poll(Duration.ofMillis(ROUND_MILLIS))) {
                    billed.merge(new TopicPartition(PLAIN, record.partition()), record.offset() + 1, Math::max);
                }
                consumer.commitSync();
                Thread.sleep(2 * ROUND_MILLIS);
            }
        }
    }

    /**
     * Lets the group continue on a restored cluster, where it must have a committed offset for every partition. Returns
     * the numbers of the records that it reads for the first time and again, as JSON.
     *
     * @throws IllegalStateException if the group would skip a record
     */
    String resume() {
        Map<String, Long> counts = new TreeMap<>(Map.of("new", 0L, "repeated", 0L));
        try (var consumer = member("none")) {
            Map<TopicPartition, Long> ends = consumer.endOffsets(billed.keySet());
            var committed = consumer.committed(billed.keySet());
            ends.forEach((partition, end) -> {
                var offset = committed.get(partition);
                if (offset == null || offset.offset() > Math.min(end, billed.getOrDefault(partition, 0L))) {
                    throw new IllegalStateException(
                            "billing resumes %s at %s, but had read to %d, and the log ends at %d"
                                    .formatted(partition, offset, billed.get(partition), end));
                }
            });
            long deadline = System.currentTimeMillis() + TIMEOUT_MILLIS;
            while (consumer.assignment().isEmpty()
                    || ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                if (System.currentTimeMillis() > deadline) {
                    throw new IllegalStateException("billing did not reach " + ends);
                }
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    long before = billed.getOrDefault(new TopicPartition(PLAIN, record.partition()), 0L);
                    counts.merge(record.offset() < before ? "repeated" : "new", 1L, Long::sum);
                }
            }
        }
        return Program.json(counts);
    }
}
