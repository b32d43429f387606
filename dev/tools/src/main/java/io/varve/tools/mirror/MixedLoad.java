// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mirror;

import io.varve.tools.Program;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Writes every kind of batch that a link must copy, trims a topic, and commits the offsets of the group {@code billing}.
 * A failed request is repeated with a new producer, because the clusters are compared with each other afterwards.
 */
final class MixedLoad {
    private static final int PARTITIONS = 3;
    private static final int KEYS = 200;
    private static final int ROUNDS_PER_SECOND = 2;
    private static final List<String> CODECS = List.of("gzip", "snappy", "lz4", "zstd");
    private static final Map<String, String> COMPACTED =
            Map.of("cleanup.policy", "compact", "segment.ms", "10000", "min.cleanable.dirty.ratio", "0.1");

    private interface Round {
        void run(KafkaProducer<String, String> producer, Random random) throws Exception;
    }

    private final Servers servers;
    private final int batchRecords;
    private final Random seeds;
    private final List<Thread> threads = new ArrayList<>();
    private final LongAdder acknowledged = new LongAdder();
    private volatile boolean stopped;
    private volatile boolean abandoned;

    static void createTopics(Servers servers) throws Exception {
        for (String topic : List.of("plain", "compressed", "trimmed", "transactional")) {
            servers.create(topic, PARTITIONS, Map.of());
        }
        servers.create("compacted", PARTITIONS, COMPACTED);
        servers.create("compacted-transactional", PARTITIONS, COMPACTED);
    }

    /** Starts writing about this many records per second. */
    MixedLoad(Servers servers, int rate, long seed) {
        this.servers = servers;
        seeds = new Random(seed);
        batchRecords = Math.max(1, rate / ROUNDS_PER_SECOND / 11); // A round has 11 calls of `send`.
        repeat(Map.of(), (producer, random) -> {
            for (String topic : List.of("plain", "trimmed", "compacted")) {
                send(producer, topic, random);
            }
            if (random.nextInt(10) == 0) {
                trimAndCommit();
            }
        });
        for (String codec : CODECS) {
            repeat(Map.of("compression.type", codec), (producer, random) -> send(producer, "compressed", random));
        }
        for (String id : List.of("first", "second")) {
            repeat(Map.of("transactional.id", id), this::transact);
        }
    }

    /** Ends all transactions, and returns the number of acknowledged records. */
    long stop() throws InterruptedException {
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
        return acknowledged.sum();
    }

    /** Stops without waiting for the cluster, which is gone. */
    long abandon() throws InterruptedException {
        abandoned = true;
        threads.forEach(Thread::interrupt);
        return stop();
    }

    private void repeat(Map<String, String> settings, Round round) {
        Random random = new Random(seeds.nextLong());
        threads.add(Program.spawn(() -> {
            while (!abandoned && !runUntilStopped(settings, round, random)) {
                Thread.yield();
            }
        }));
    }

    private boolean runUntilStopped(Map<String, String> settings, Round round, Random random) {
        KafkaProducer<String, String> producer = servers.producer(settings);
        try {
            if (settings.containsKey("transactional.id")) {
                producer.initTransactions();
            }
            while (!stopped) {
                round.run(producer, random);
                Thread.sleep(1_000 / ROUNDS_PER_SECOND);
            }
            producer.flush();
            return true;
        } catch (Exception e) {
            System.err.println("the producer with " + settings + " is replaced: " + e);
            return false;
        } finally {
            Thread.interrupted(); // An interrupted thread cannot close a producer.
            producer.close(Duration.ZERO);
        }
    }

    /** The pause makes the transactions of the two producers overlap. */
    private void transact(KafkaProducer<String, String> producer, Random random) throws InterruptedException {
        producer.beginTransaction();
        send(producer, "transactional", random);
        send(producer, "compacted-transactional", random);
        producer.flush();
        Thread.sleep(random.nextInt(500));
        if (random.nextInt(4) == 0) {
            producer.abortTransaction();
        } else {
            producer.commitTransaction();
        }
    }

    private void send(KafkaProducer<String, String> producer, String topic, Random random) {
        for (int i = 0; i < batchRecords; i++) {
            String key = topic.equals("plain") && random.nextBoolean() ? null : "key-" + random.nextInt(KEYS);
            String value = random.nextInt(20) == 0 ? null : (random.nextLong() + " ").repeat(random.nextInt(20));
            long timestamp = System.currentTimeMillis() - random.nextInt(1_000);
            var record = new ProducerRecord<>(topic, null, timestamp, key, value);
            record.headers().add("n", Integer.toString(i).getBytes(StandardCharsets.UTF_8));
            var unused = producer.send(record, (stored, failure) -> acknowledged.add(failure == null ? 1 : 0));
        }
    }

    /** The new log start is usually inside a batch. */
    private void trimAndCommit() throws Exception {
        Map<TopicPartition, RecordsToDelete> trims = new HashMap<>();
        servers.offsets("trimmed", OffsetSpec.latest())
                .forEach((partition, end) -> trims.put(partition, RecordsToDelete.beforeOffset(end / 2)));
        servers.admin().deleteRecords(trims).all().get();
        Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
        servers.offsets("plain", OffsetSpec.latest())
                .forEach((partition, end) -> commits.put(partition, new OffsetAndMetadata(end, "at " + end)));
        servers.admin().alterConsumerGroupOffsets("billing", commits).all().get();
    }
}
