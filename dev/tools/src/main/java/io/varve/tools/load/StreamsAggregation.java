// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.tools.Program;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Properties;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.QueryableStoreTypes;
import org.apache.kafka.streams.state.Stores;

/**
 * The Kafka Streams application of dev/bench/streams. For each key it keeps a count and the latest value, in memory, because RocksDB
 * would be the bottleneck of both the aggregation and the restore. The result is one JSON object.
 *
 * <pre>
 * StreamsAggregation aggregate SERVERS STATE-DIRECTORY keys=N rate=N seconds=N segment=BYTES   sends to the topic "input", and aggregates it
 * StreamsAggregation restore SERVERS EMPTY-DIRECTORY segment=BYTES                             times the restore, and adds up the counts
 * </pre>
 */
final class StreamsAggregation {

    private static final String STORE = "totals";
    private static final String BATCH_BYTES = "262144";
    private static final int VALUE_BYTES = 100;
    private static final long STALL_MILLIS = 30_000;
    private static final long POLL_MILLIS = 100;

    private final AtomicLong processed = new AtomicLong();
    private final CountDownLatch running = new CountDownLatch(1);

    public static void main(String[] args) {
        Program.run(() -> {
            StreamsAggregation application = new StreamsAggregation();
            Options options = Options.parse(args, 3);
            try (KafkaStreams streams = application.create(args[1], args[2], options.text("segment"))) {
                System.out.println(Program.json(
                        args[0].equals("aggregate")
                                ? application.aggregate(streams, args[1], options)
                                : application.restore(streams)));
            }
        });
    }

    private KafkaStreams create(String servers, String stateDirectory, String segmentBytes) {
        Properties settings = new Properties();
        settings.setProperty("bootstrap.servers", servers);
        settings.setProperty("state.dir", stateDirectory);
        settings.setProperty("application.id", "aggregation");
        settings.setProperty("topic.segment.bytes", segmentBytes);
        settings.setProperty("producer.batch.size", BATCH_BYTES);
        // The restoring instance replaces the first one without waiting for its session to expire.
        settings.setProperty("group.instance.id", "aggregation");
        settings.setProperty("default.key.serde", Serdes.ByteArraySerde.class.getName());
        settings.setProperty("default.value.serde", Serdes.ByteArraySerde.class.getName());

        StreamsBuilder builder = new StreamsBuilder();
        builder.stream("input", Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
                .groupByKey()
                .aggregate(
                        () -> new byte[Long.BYTES],
                        (key, value, total) -> add(value, total),
                        Materialized.<byte[], byte[]>as(Stores.inMemoryKeyValueStore(STORE))
                                .withCachingDisabled());
        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.setStateListener((state, previous) -> {
            if (state == KafkaStreams.State.RUNNING) {
                running.countDown();
            } else if (state == KafkaStreams.State.ERROR) {
                Program.fail(new IllegalStateException("Kafka Streams has stopped after an error"));
            }
        });
        return streams;
    }

    private byte[] add(byte[] value, byte[] total) {
        processed.incrementAndGet();
        long count = ByteBuffer.wrap(total).getLong() + 1;
        return ByteBuffer.allocate(Long.BYTES + value.length)
                .putLong(count)
                .put(value)
                .array();
    }

    private Map<String, Number> aggregate(KafkaStreams streams, String servers, Options options) throws Exception {
        streams.start();
        running.await();
        long rate = options.number("rate");
        long records = rate * options.number("seconds");
        int keys = options.number("keys");
        SplittableRandom random = new SplittableRandom(1);
        long startNanos = System.nanoTime();
        Options batching = new Options(Map.of("batch", BATCH_BYTES, "linger", "100"));
        try (Driver driver = Driver.open("kafka", servers);
                Driver.LogWriter writer = driver.writer("input", batching, Program::fail)) {
            for (long sent = 0; sent < records; sent++) {
                if (sent % 1000 == 0) {
                    TimeUnit.NANOSECONDS.sleep(startNanos + (long) (1e9 * sent / rate) - System.nanoTime());
                }
                byte[] value = new byte[VALUE_BYTES];
                random.nextBytes(value);
                writer.send(
                        null,
                        ByteBuffer.allocate(Long.BYTES).putLong(sent % keys).array(),
                        value,
                        0);
            }
            writer.flush();
        }
        for (long before = -1; processed.get() < records; ) {
            if (processed.get() == before) {
                throw new IllegalStateException(
                        "Kafka Streams has stalled after " + before + " of " + records + " records");
            }
            before = processed.get();
            for (long waited = 0; waited < STALL_MILLIS && processed.get() < records; waited += POLL_MILLIS) {
                Thread.sleep(POLL_MILLIS);
            }
        }
        return Map.of("records", records);
    }

    private Map<String, Number> restore(KafkaStreams streams) throws InterruptedException {
        long startNanos = System.nanoTime();
        streams.start();
        running.await();
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        long keys = 0;
        long records = 0;
        try (KeyValueIterator<byte[], byte[]> all = streams.store(StoreQueryParameters.fromNameAndType(
                        STORE, QueryableStoreTypes.<byte[], byte[]>keyValueStore()))
                .all()) {
            while (all.hasNext()) {
                KeyValue<byte[], byte[]> entry = all.next();
                keys++;
                records += ByteBuffer.wrap(entry.value).getLong();
            }
        }
        return Map.of("seconds", seconds, "keys", keys, "records", records);
    }
}
