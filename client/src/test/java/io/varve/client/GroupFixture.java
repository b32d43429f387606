// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.awaitility.Awaitility.await;

import io.varve.client.fake.FakeCluster;
import io.varve.client.fake.FakeCoordinator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A topic of two partitions, and a group that reads it; the last node coordinates the group. */
abstract class GroupFixture {
    static final Duration SHORT = Duration.ofMillis(20);
    static final TopicPartition T0 = TopicPartition.of("t", 0);
    static final TopicPartition T1 = TopicPartition.of("t", 1);
    FakeCluster cluster;
    FakeCoordinator coordinator;
    VarveClient client;
    Producer<String, String> producer;

    private final int nodes;

    GroupFixture(int nodes) {
        this.nodes = nodes;
    }

    @BeforeEach
    void start() {
        cluster = FakeCluster.start(nodes);
        coordinator = cluster.coordinator();
        coordinator.moveTo(nodes);
        cluster.createTopic("t", 2);
        client = VarveClient.builder()
                .bootstrap(cluster.addresses())
                .clientId("test")
                .build();
        producer = client.producer(Serde.string(), Serde.string()).build();
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    ConsumerBuilder<String, String> consumer() {
        return client.consumer(Serde.string(), Serde.string()).group("g").startFrom(Start.EARLIEST);
    }

    void send(int partition, String... values) {
        for (String value : values) {
            producer.sendSync(ProducerRecord.of("t", "k", value).partition(partition));
        }
    }

    /** Polls until the condition holds, and returns the values that were read. */
    static List<String> pollUntil(Consumer<String, String> consumer, Callable<Boolean> condition) {
        List<String> values = new ArrayList<>();
        await().atMost(Duration.ofSeconds(20))
                .pollInterval(Duration.ofMillis(1))
                .until(() -> {
                    consumer.poll(SHORT).forEach(r -> values.add(r.value()));
                    return condition.call();
                });
        return values;
    }

    static List<String> read(Consumer<String, String> consumer, int count) {
        List<String> values = new ArrayList<>();
        while (values.size() < count) {
            consumer.poll(SHORT).forEach(r -> values.add(r.value()));
        }
        return values;
    }
}
