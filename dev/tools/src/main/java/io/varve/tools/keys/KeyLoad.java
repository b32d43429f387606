// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.keys;

import io.varve.client.ConsumerRecord;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.ReadPosition;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.errors.KeyConflictException;
import io.varve.tools.Program;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Compares conditional writes with plain synchronous ones, and the loading of a table with a plain poll. It creates the topic {@code keys}.
 *
 * <pre>KeyLoad BOOTSTRAP KEYS SECONDS RUNS</pre>
 */
public final class KeyLoad {
    private static final String TOPIC = "keys";
    private static final int PARTITIONS = 6;
    private static final int WRITERS = 16;
    private static final String VALUE = "v".repeat(100);
    private static final Serde<String> TEXT = Serde.string();

    private final VarveClient client;
    private final int keys;
    private final long nanos;
    private final LongAdder refusals = new LongAdder();

    /** A position in each partition that is at or before the next record of every key that has no write in flight. */
    private final AtomicReferenceArray<ReadPosition> read = new AtomicReferenceArray<>(PARTITIONS);

    private KeyLoad(VarveClient client, int keys, long nanos) {
        this.client = client;
        this.keys = keys;
        this.nanos = nanos;
    }

    public static void main(String[] arguments) {
        Program.run(() -> new KeyLoad(
                        VarveClient.builder().bootstrap(arguments[0]).build(), Integer.parseInt(arguments[1]), (long)
                                (1e9 * Double.parseDouble(arguments[2])))
                .run(Integer.parseInt(arguments[3])));
    }

    private void run(int runs) throws InterruptedException {
        client.admin()
                .createTopic(NewTopic.of(TOPIC, PARTITIONS).config("key.conditions", true))
                .join();
        Producer<String, String> shared = client.producer(TEXT, TEXT).build();
        IntStream.range(0, keys)
                .forEach(key -> shared.send(
                        ProducerRecord.of(TOPIC, "key-" + key, VALUE), (_, failure) -> Program.fail(failure)));
        shared.flush();
        for (int run = 0; run <= runs; run++) {
            long start = System.nanoTime();
            poll(_ -> {});
            long polled = System.nanoTime();
            Map<String, String> map = new HashMap<>();
            poll(record -> map.put(record.key(), record.value()));
            long mapped = System.nanoTime();
            map.clear();
            long cleared = System.nanoTime();
            try (var table = client.table(TOPIC, TEXT, TEXT)) {
                table.ready().join();
            }
            System.out.printf(
                    "run %d: poll %.2f s, poll into a HashMap %.2f s, table %.2f s%n",
                    run, (polled - start) / 1e9, (mapped - polled) / 1e9, (System.nanoTime() - cleared) / 1e9);
        }
        var own = Stream.generate(() -> client.producer(TEXT, TEXT).build())
                .limit(WRITERS)
                .toList();
        try (var table = client.table(TOPIC, TEXT, TEXT)) {
            table.ready().join();
            for (int run = 0; run <= runs; run++) {
                report(
                        run,
                        "shared producer, plain",
                        (_, key) -> shared.sendSync(ProducerRecord.of(TOPIC, key, VALUE)));
                report(run, "shared producer, sendIf", (_, key) -> sendIf(shared, key));
                report(run, "table, update", (_, key) -> table.update(key, _ -> VALUE));
                report(
                        run,
                        "own producers, plain",
                        (writer, key) -> own.get(writer).sendSync(ProducerRecord.of(TOPIC, key, VALUE)));
                report(run, "own producers, sendIf", (writer, key) -> sendIf(own.get(writer), key));
            }
        }
    }

    private List<TopicPartition> partitions() {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(number -> TopicPartition.of(TOPIC, number))
                .toList();
    }

    private void poll(Consumer<ConsumerRecord<String, String>> action) {
        try (var consumer =
                client.consumer(TEXT, TEXT).startFrom(Start.EARLIEST).build()) {
            consumer.assign(partitions());
            for (int left = keys; left > 0; ) {
                var records = consumer.poll(Duration.ofSeconds(1));
                records.forEach(action);
                left -= records.count();
            }
            partitions().forEach(partition -> read.set(partition.partition(), consumer.readPosition(partition)));
        }
    }

    /** No two writers share a key, so every refusal is false. The offset of the latest acknowledgement stands in for a reader. */
    private void sendIf(Producer<String, String> producer, String key) {
        int partition = TopicPartition.ofKey(TOPIC, key.getBytes(StandardCharsets.UTF_8), PARTITIONS)
                .partition();
        while (true) {
            try {
                advance(
                        partition,
                        producer.sendIfSync(ProducerRecord.of(TOPIC, key, VALUE).ifUnchangedSince(read.get(partition)))
                                        .offset()
                                + 1);
                return;
            } catch (KeyConflictException e) {
                refusals.increment();
                advance(partition, e.readOffset());
            }
        }
    }

    private void advance(int partition, long offset) {
        read.updateAndGet(
                partition,
                at -> new ReadPosition(
                        TOPIC, at.topicId(), partition, Math.max(offset, at.offset()), at.leaderEpoch()));
    }

    private void report(int run, String name, BiConsumer<Integer, String> write) throws InterruptedException {
        long[] counts = new long[WRITERS];
        long end = System.nanoTime() + nanos;
        List<Thread> writers = IntStream.range(0, WRITERS)
                .mapToObj(writer -> Program.spawn(() -> {
                    for (; System.nanoTime() - end < 0; counts[writer]++) {
                        write.accept(
                                writer,
                                "key-" + (ThreadLocalRandom.current().nextInt(keys / WRITERS) * WRITERS + writer));
                    }
                }))
                .toList();
        for (Thread writer : writers) {
            writer.join();
        }
        LongSummaryStatistics all = LongStream.of(counts).summaryStatistics();
        System.out.printf(
                "run %d: %-24s %6.0f writes/s, slowest writer %.2f of its share, %.2f %% refused%n",
                run,
                name,
                all.getSum() * 1e9 / nanos,
                all.getMin() / all.getAverage(),
                100.0 * refusals.sumThenReset() / all.getSum());
    }
}
