// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.NewTopic;
import io.varve.client.PartitionQuery;
import io.varve.client.VarveClient;
import io.varve.it.process.ClusterProcesses;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A node with the default memory catches up while Kafka's producers, with their defaults, send at full speed. */
@Timeout(600)
@Tag("release")
class RestartUnderLoadIT {
    private static final String TOPIC = "flood";
    private static final int PARTITIONS = 120;
    private static final int PRODUCERS = 4;
    private static final int VALUE_BYTES = 1024;
    private static final int RECORDS_BEFORE_THE_KILL = 20_000;

    /** The backlog exceeds the tail caches, and keeps growing while the node starts. */
    private static final int RECORDS_WHILE_DOWN = 128 * 1024;

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final long seed = Long.getLong("varve.it.seed", 1);
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicReference<@Nullable Exception> failedSend = new AtomicReference<>();
    private volatile boolean sending = true;

    @Test
    void shouldCatchUpWithoutAFailedSendOrAllocationAndKeepEveryRecord(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws IOException {
        int port = Ports.run(3);
        Map<String, Object> kafka = Map.of("bootstrap.servers", "127.0.0.1:" + port + ",127.0.0.1:" + (port + 1));
        try (ClusterProcesses nodes =
                        ClusterProcesses.format(directory, 3, (id, files) -> files.withKafka(port + id - 1));
                VarveClient client = nodes.client()) {
            nodes.startAll();
            ClusterView view = new ClusterView(client, TOPIC);
            view.awaitAlive(3);
            client.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS, 3)).join();
            view.awaitInSync();

            CompletableFuture<Integer> sent =
                    CompletableFuture.supplyAsync(() -> flood(kafka), task -> new Thread(task, TOPIC).start());
            try {
                awaitWithoutFailures(nodes, "the first records", () -> acknowledged.get() >= RECORDS_BEFORE_THE_KILL);
                nodes.kill(3);
                int target = acknowledged.get() + RECORDS_WHILE_DOWN;
                awaitWithoutFailures(nodes, "the backlog", () -> acknowledged.get() >= target);
                nodes.launch(3);
                awaitWithoutFailures(nodes, "full ISRs", () -> nodes.process(3).isReady() && isInSync(client));
            } finally {
                sending = false;
            }
            awaitWithoutFailures(nodes, "the last acknowledgements", sent::isDone);

            assertThat(acknowledged).hasValue(sent.join());
            assertStoredOnce(kafka, sent.join());
            assertNoFailures(nodes);
        }
    }

    /** Sends records that are numbered from 0, and returns their count. */
    private int flood(Map<String, Object> kafka) {
        List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
        Random random = new Random(seed);
        int count = 0;
        try {
            while (producers.size() < PRODUCERS) {
                producers.add(new KafkaProducer<>(kafka, new ByteArraySerializer(), new ByteArraySerializer()));
            }
            for (; sending; count++) {
                byte[] key = Integer.toString(random.nextInt(100_000)).getBytes(StandardCharsets.UTF_8);
                byte[] value = ByteBuffer.allocate(VALUE_BYTES).putInt(count).array();
                var unused = producers
                        .get(count % PRODUCERS)
                        .send(new ProducerRecord<>(TOPIC, key, value), (stored, failure) -> {
                            if (failure == null) {
                                acknowledged.incrementAndGet();
                            } else {
                                failedSend.compareAndSet(null, failure);
                            }
                        });
            }
        } finally {
            producers.forEach(KafkaProducer::close);
        }
        return count;
    }

    private void awaitWithoutFailures(ClusterProcesses nodes, String what, Callable<Boolean> condition) {
        await(what)
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(500))
                .pollInSameThread()
                .until(() -> {
                    assertNoFailures(nodes);
                    return condition.call();
                });
    }

    private void assertNoFailures(ClusterProcesses nodes) throws IOException {
        assertThat(nodes.failedAllocations())
                .as("failed allocations, with seed %d", seed)
                .isEmpty();
        assertThat(failedSend.get())
                .as("the first failed send, with seed %d", seed)
                .isNull();
        assertThat(nodes.runningIds()).as("the nodes that should run").allMatch(nodes::isAlive);
    }

    private static boolean isInSync(VarveClient client) {
        PartitionQuery query = PartitionQuery.ALL.ofTopics(TOPIC).where(PartitionQuery.Condition.UNDER_REPLICATED);
        try {
            return client.admin().cluster().findPartitions(query).join().found().isEmpty();
        } catch (CompletionException e) {
            return false;
        }
    }

    private static void assertStoredOnce(Map<String, Object> kafka, int count) {
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(p -> new TopicPartition(TOPIC, p))
                .toList();
        BitSet found = new BitSet(count);
        try (var consumer = new KafkaConsumer<>(kafka, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            assertThat(ends.values().stream().mapToLong(end -> end).sum())
                    .as("stored records")
                    .isEqualTo(count);
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                consumer.poll(Duration.ofSeconds(1))
                        .forEach(record ->
                                found.set(ByteBuffer.wrap(record.value()).getInt()));
            }
        }
        assertThat(found.nextClearBit(0)).as("the first record that is missing").isEqualTo(count);
    }
}
