// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mirror;

import io.varve.tools.Program;
import io.varve.tools.TopicReader;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/**
 * The applications that a migration moves. A producer writes the numbers from 0 to {@code orders}. The Streams
 * application {@code count} repartitions them, and writes each to {@code totals} with the count of its key so far. The
 * group {@code billing} reads them more slowly than they are written, so it moves with a lag.
 */
final class Applications {
    private static final int KEYS = 17;
    private static final int ORDERS_PER_ROUND = 20;
    private static final int ORDERS_AFTER_THE_MOVE = 500;
    private static final long ROUND_MILLIS = 200;

    private final KafkaStreams streams;
    private final List<Thread> threads;
    private final Tally billed = new Tally();
    private volatile int orders;
    private volatile boolean stopped;

    /** Which orders were seen, and how many repetitions there were. */
    private static final class Tally {
        final BitSet seen = new BitSet();
        int repeated;

        void add(int order) {
            repeated += seen.get(order) ? 1 : 0;
            seen.set(order);
        }
    }

    Applications(Servers servers, String stateDirectory) throws Exception {
        servers.create("orders", 3, Map.of());
        servers.create("totals", 3, Map.of());
        streams = startStreams(servers, stateDirectory);
        threads = List.of(Program.spawn(() -> produce(servers)), Program.spawn(() -> bill(servers)));
    }

    /** Stops the applications as an operator does, and returns how many orders were written and billed. */
    String stop() throws InterruptedException {
        streams.close(); // It stops first, so that it also has orders left to process.
        Thread.sleep(5 * ROUND_MILLIS);
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
        return Program.json(Map.of("written", orders, "billed", billed.seen.cardinality()));
    }

    /** Continues on a copy of the cluster, writes further orders, and counts what was lost or repeated there. */
    String finishOn(Servers servers, String stateDirectory) throws Exception {
        int total = orders + ORDERS_AFTER_THE_MOVE;
        try (var producer = servers.producer(Map.of())) {
            for (int order = orders; order < total; order++) {
                var unused = producer.send(record(order), (stored, failure) -> Program.fail(failure));
            }
        }
        Tally read = new Tally();
        read.seen.or(billed.seen);
        read.repeated = billed.repeated;
        try (var consumer = servers.consumer(Map.of("group.id", "billing"))) {
            consumer.subscribe(List.of("orders"));
            for (long began = System.nanoTime(); read.seen.nextClearBit(orders) < total; ) {
                if (System.nanoTime() - began > Servers.TIMEOUT.toNanos()) {
                    throw new IllegalStateException("the group billing did not read the new orders");
                }
                consumer.poll(Duration.ofMillis(ROUND_MILLIS)).forEach(one -> read.add(Integer.parseInt(one.value())));
            }
        }
        Map<String, Integer> counts = new TreeMap<>(Map.of("orders", total));
        counts.put("unread", total - read.seen.cardinality());
        counts.put("readTwice", read.repeated);
        try (KafkaStreams unused = startStreams(servers, stateDirectory)) {
            auditTotals(servers, total, counts);
        }
        return Program.json(counts);
    }

    /** The new orders follow the old ones in every partition, so nothing is left to process after their outputs. */
    private void auditTotals(Servers servers, int total, Map<String, Integer> counts) {
        Tally outputs = new Tally();
        Map<String, Integer> outputsByKey = new HashMap<>();
        counts.put("wrongTotals", 0);
        try (var reader = new TopicReader<>(
                servers.bootstrap(), "totals", TopicReader.COMMITTED, new StringDeserializer(), record -> {
                    String[] words = record.value().split(" ", -1);
                    outputs.add(Integer.parseInt(words[0]));
                    int expected = outputsByKey.merge(record.key(), 1, Integer::sum);
                    counts.merge("wrongTotals", Integer.parseInt(words[1]) == expected ? 0 : 1, Integer::sum);
                })) {
            reader.readUntil(() -> outputs.seen.nextClearBit(orders) >= total);
        }
        counts.put("missingOutputs", total - outputs.seen.cardinality());
        counts.put("duplicateOutputs", outputs.repeated);
    }

    private void produce(Servers servers) throws InterruptedException {
        try (var producer = servers.producer(Map.of())) {
            for (int order = 0; !stopped; orders = order) {
                for (int i = 0; i < ORDERS_PER_ROUND; i++) {
                    var unused = producer.send(record(order++), (stored, failure) -> Program.fail(failure));
                }
                Thread.sleep(ROUND_MILLIS);
            }
        }
    }

    private static ProducerRecord<String, String> record(int order) {
        return new ProducerRecord<>("orders", "order-" + order, Integer.toString(order));
    }

    private void bill(Servers servers) throws InterruptedException {
        try (var consumer = servers.consumer(Map.of("group.id", "billing", "max.poll.records", ORDERS_PER_ROUND))) {
            consumer.subscribe(List.of("orders"));
            while (!stopped) {
                consumer.poll(Duration.ofMillis(ROUND_MILLIS))
                        .forEach(one -> billed.add(Integer.parseInt(one.value())));
                consumer.commitSync();
                Thread.sleep(ROUND_MILLIS * 5 / 4);
            }
        }
    }

    private static KafkaStreams startStreams(Servers servers, String stateDirectory) {
        Properties settings = new Properties();
        settings.setProperty("bootstrap.servers", servers.bootstrap());
        settings.setProperty("state.dir", stateDirectory);
        settings.setProperty("application.id", "count");
        settings.setProperty("processing.guarantee", "exactly_once_v2");
        settings.setProperty("commit.interval.ms", "500");
        settings.setProperty("transaction.timeout.ms", "60000");
        // Without a cache, every update of the store is written to the output.
        settings.setProperty("statestore.cache.max.bytes", "0");
        settings.setProperty("default.key.serde", Serdes.StringSerde.class.getName());
        settings.setProperty("default.value.serde", Serdes.StringSerde.class.getName());

        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("orders")
                .groupBy((key, order) -> "key-" + Integer.parseInt(order) % KEYS)
                .aggregate(
                        () -> "none 0",
                        (key, order, last) -> order + " " + (Integer.parseInt(last.split(" ", -1)[1]) + 1))
                .toStream()
                .to("totals");
        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.setStateListener((state, previous) -> {
            if (state == KafkaStreams.State.ERROR) {
                Program.fail(new IllegalStateException("the Streams application failed on " + servers.bootstrap()));
            }
        });
        streams.start();
        return streams;
    }
}
