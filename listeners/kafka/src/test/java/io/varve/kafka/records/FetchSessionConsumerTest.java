// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static io.varve.broker.fixture.TestDataPlane.EPOCH;
import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.broker.fixture.TestDataPlane.TOPIC;
import static io.varve.kafka.fixture.RecordRequests.batch;
import static io.varve.kafka.fixture.RecordRequests.produce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.data.FetchSessionMemory;
import io.varve.broker.fixture.SoleNode;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.kafka.fixture.DataListenerFixture;
import io.varve.kafka.fixture.TestDataListener;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.metadata.image.Endpoint;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemovedRecord;
import io.varve.storage.Durability;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's consumer has a session with both partitions at node 1, and has read two records of partition 0. */
@Tag("slow")
class FetchSessionConsumerTest extends DataListenerFixture {
    private final StateMemory pool = new StateMemory(1 << 20);
    private final List<String> read = new ArrayList<>();
    private KafkaConsumer<String, String> consumer;

    @AutoClose
    private TestDataListener second;

    @TempDir
    private Path secondPath;

    @BeforeEach
    @Timeout(60)
    void consume() throws IOException {
        start();
        second = new TestDataListener(secondPath, new TestDataPlane.Setup());
        node.plane.fetchSessions().chargeTo(pool);
        for (TestDataPlane each : List.of(node, second.node)) {
            each.image.endpoints(1, endpoint(listener)).endpoints(2, endpoint(second));
            each.fill(0, 2, 10);
        }
        String servers = "127.0.0.1:" + listener.listener.port();
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                servers,
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                20,
                "metadata.cluster.check.enable", // The second listener plays node 2, but has the id 1.
                false);
        consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.assign(List.of(new TopicPartition(NAME, 0), new TopicPartition(NAME, 1)));
        expect("0@0", "0@1");
        pollUntil(() -> usage(node).sessions() == 1);
    }

    @AfterEach
    void closeConsumer() {
        consumer.close();
        await().until(() -> pool.usedBytes() == 0);
    }

    @Test
    void shouldFollowALeaderChange() {
        second.node.reelect(0);
        second.node.leader(0, 2);
        node.leader(0, 2);
        node.assign(0, SoleNode.follows(EPOCH + 1));

        second.node.fill(0, 1, 10);
        expect("0@2");
        node.fill(1, 1, 10);
        expect("1@0");
        pollUntil(() -> usage(node).sessions() == 1);
        pollUntil(() -> usage(second.node).sessions() == 1);
    }

    @Test
    void shouldReadARecreatedTopic() throws Exception {
        var partition = node.image.get().partition(TOPIC, 0).orElseThrow();
        for (TestDataPlane each : List.of(node, second.node)) {
            UUID id = each.addTopic("successor", 1, Map.of()); // It provides an empty log with another id.
            each.image
                    .plus(new TopicRemovedRecord(id))
                    .plus(new TopicRemovedRecord(TOPIC))
                    .plus(new TopicRecord(id, NAME, new TreeMap<>(), Durability.FLUSHED))
                    .plus(new PartitionRecord(id, partition));
        }

        client.ask((short) 12, produce(NAME, batch(Compression.NONE, System.currentTimeMillis())));

        expect("0@0");
        pollUntil(() -> usage(node).sessions() == 1);
    }

    @Test
    void shouldContinueAfterAnEvictionAndOpenASessionWhenThereIsRoom() {
        try (var groups = pool.open(StateShare.GROUPS, "groups");
                var topics = pool.open(StateShare.PARTITIONS, "topics")) {
            groups.set(pool.limitBytes() / 2);
            topics.set(pool.limitBytes() / 2);
            pollUntil(() -> usage(node).evictions() == 1 && usage(node).refusals() > 0);
            node.fill(0, 1, 10);
            expect("0@2");
        }

        pollUntil(() -> usage(node).sessions() == 1);
        node.fill(1, 1, 10);
        expect("1@0");
    }

    private void expect(String... records) {
        pollUntil(() -> read.size() >= records.length);
        assertThat(read).containsExactly(records);
        read.clear();
    }

    private void pollUntil(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            consumer.poll(Duration.ofMillis(20)).forEach(one -> read.add(one.partition() + "@" + one.offset()));
        }
    }

    private static FetchSessionMemory.Usage usage(TestDataPlane of) {
        return of.plane.fetchSessions().usage();
    }

    private static Endpoint endpoint(TestDataListener of) {
        return new Endpoint("public", "127.0.0.1", of.listener.port());
    }
}
