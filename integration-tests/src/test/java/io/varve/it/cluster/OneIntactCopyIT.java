// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordMetadata;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.history.ConsumedRecord;
import io.varve.it.history.ReplicaLogs;
import io.varve.it.load.ReadBack;
import io.varve.it.process.ClusterProcesses;
import io.varve.record.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real nodes repair all replicas without an operator while each batch has one intact copy (H5, H6). The scrub is off until a reader has met the
 * damage, so that all of it exists at once. {@code dev/campaigns/damage-run} has further faults, and a load.
 */
@Timeout(value = 180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class OneIntactCopyIT {
    private static final int NODES = 3;
    private static final int RECORDS = 3_000;
    private static final int RECORDS_PER_FLUSH = 100;
    private static final int VALUE_BYTES = 100;
    private static final String SCRUB_RATE = "scrub.bytes.per.second";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Map<String, Object> SETTINGS =
            Map.of("scrub.interval.ms", 500, "tail.cache.bytes", 0, "retention.check.interval.ms", 500);

    private ClusterProcesses nodes;
    private VarveClient client;
    private TopicPartition partition;
    private ClusterView view;
    private String logName;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        nodes = ClusterProcesses.format(directory, NODES, (id, files) -> files.with(SETTINGS));
        nodes.startAll();
        client = nodes.client();
    }

    @AfterAll
    void stop() {
        nodes.close();
        client.close();
    }

    @BeforeEach
    void fillTopic(TestInfo test) {
        partition = TopicPartition.of(test.getTestMethod().orElseThrow().getName(), 0);
        view = new ClusterView(client, partition.topic());
        view.awaitAlive(NODES);
        setScrubRate(0);
        NewTopic topic = NewTopic.of(partition.topic(), 1, NODES)
                .config("min.insync.replicas", 2)
                .config("segment.bytes", 32_768);
        client.admin().createTopic(topic).join();
        logName = client.admin().describeTopic(partition.topic()).join().topicId() + "-0";
        write(0, RECORDS);
        view.awaitInSync();
        awaitWholeReplicas(RECORDS);
    }

    @Test
    @Order(1)
    void shouldRepairOneFlippedBitOnEachReplica() throws IOException {
        for (int node : nodes.ids()) {
            flipBit(segment(node, 2 * node));
        }

        assertServedAndRepaired();
        view.awaitHealthy();
    }

    @Test
    @Order(2)
    void shouldRestoreASegmentThatWasDeletedOnTheRunningLeader() throws IOException {
        Files.delete(segment(view.leaders().getOrDefault(partition, 0), 2));

        assertServedAndRepaired();
        view.awaitHealthy();
    }

    /** This test is the last, because the quorum has only two voters afterwards. */
    @Test
    @Order(3)
    void shouldFillAnEmptyReplicaFromTwoDamagedOnes() throws IOException {
        nodes.kill(3);
        nodes.replaceDisk(3);
        flipBit(segment(1, 2));
        flipBit(segment(2, 4));
        nodes.launch(3);
        nodes.awaitReady();
        view.awaitInSync();

        assertServedAndRepaired();
    }

    private void assertServedAndRepaired() {
        write(RECORDS, RECORDS + RECORDS_PER_FLUSH);
        assertThat(ReadBack.all(client, Set.of(partition)).get(partition))
                .extracting(ConsumedRecord::sequence)
                .isEqualTo(
                        LongStream.range(0, RECORDS + RECORDS_PER_FLUSH).boxed().toList());
        setScrubRate(64 << 20);
        awaitWholeReplicas(RECORDS + RECORDS_PER_FLUSH);
        view.awaitInSync();
    }

    private void awaitWholeReplicas(long endOffset) {
        Map<Integer, Path> logs = Map.of(1, log(1), 2, log(2), 3, log(3));
        await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class) // A repair may replace a file.
                .untilAsserted(() -> assertThat(ReplicaLogs.compare(partition.toString(), logs, endOffset))
                        .isEmpty());
    }

    private void write(long from, long to) {
        List<CompletableFuture<RecordMetadata>> sent = new ArrayList<>();
        try (Producer<byte[], byte[]> producer = client.producer().build()) {
            for (long sequence = from; sequence < to; sequence++) {
                byte[] value =
                        ByteBuffer.allocate(VALUE_BYTES).putLong(sequence).array();
                sent.add(producer.send(ProducerRecord.of(partition.topic(), value)));
                if (sent.size() % RECORDS_PER_FLUSH == 0) {
                    producer.flush();
                }
            }
        }
        sent.forEach(CompletableFuture::join);
    }

    private void setScrubRate(int bytesPerSecond) {
        client.admin()
                .configs()
                .alterClusterConfigs(Map.of(SCRUB_RATE, Integer.toString(bytesPerSecond)), List.of())
                .join();
    }

    private Path log(int node) {
        return nodes.files(node).dataDirectory().resolve("logs").resolve(logName);
    }

    private Path segment(int node, int index) throws IOException {
        try (Stream<Path> files = Files.list(log(node))) {
            List<Path> segments = files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
            assertThat(segments).as("segment %d must be sealed", index).hasSizeGreaterThan(index + 1);
            return segments.get(index);
        }
    }

    private static void flipBit(Path segment) throws IOException {
        byte[] bytes = Files.readAllBytes(segment);
        bytes[BatchHeader.SIZE_BYTES + VALUE_BYTES / 2] ^= 4;
        Files.write(segment, bytes, StandardOpenOption.WRITE);
    }
}
