// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.it.process.RunningNode;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A listener that starts at the end, and a partition that gets records before the listener knows of it (P74). */
class GrowingTopicIT {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int PARTITIONS = 8;

    @RegisterExtension
    static final RunningNode NODE = new RunningNode(Map.of());

    private final Set<String> seen = ConcurrentHashMap.newKeySet();

    @Test
    void shouldReadAddedPartitionsFromTheirBeginningWhileItRuns() {
        try (Producer<String, String> producer = producer();
                Subscription listener = startListener("running", producer)) {
            grow("running", producer);

            assertFirstRecordsSeen("running", producer);
        }
    }

    @Test
    void shouldReadPartitionsThatWereAddedWhileItWasStopped() {
        try (Producer<String, String> producer = producer()) {
            startListener("stopped", producer).close();
            grow("stopped", producer);

            try (Subscription again = listen("stopped")) {
                assertFirstRecordsSeen("stopped", producer);
            }
        }
    }

    private Subscription startListener(String topic, Producer<String, String> producer) {
        NODE.create(NewTopic.of(topic, 1));
        Subscription listener = listen(topic);
        awaitReading(topic, 0, producer);
        return listener;
    }

    private static void grow(String topic, Producer<String, String> producer) {
        NODE.client().admin().createPartitions(topic, PARTITIONS).join();
        for (int partition = 1; partition < PARTITIONS; partition++) {
            send(producer, topic, partition, "first in " + partition);
        }
    }

    private void assertFirstRecordsSeen(String topic, Producer<String, String> producer) {
        IntStream.range(1, PARTITIONS).forEach(partition -> awaitReading(topic, partition, producer));
        assertThat(seen)
                .containsAll(IntStream.range(1, PARTITIONS)
                        .mapToObj(partition -> "first in " + partition)
                        .toList());
    }

    /** A partition is read in order, so once a probe has arrived, every earlier record has arrived or was skipped. */
    private void awaitReading(String topic, int partition, Producer<String, String> producer) {
        await().atMost(LIMIT).until(() -> {
            send(producer, topic, partition, "probe of " + partition);
            return seen.contains("probe of " + partition);
        });
    }

    private Subscription listen(String topic) {
        return NODE.client()
                .consumer(Serde.string(), Serde.string())
                .group(topic)
                .startFrom(Start.LATEST)
                .listen(topic, record -> seen.add(record.value()));
    }

    private static Producer<String, String> producer() {
        return NODE.client().producer(Serde.string(), Serde.string()).build();
    }

    private static void send(Producer<String, String> producer, String topic, int partition, String value) {
        producer.sendSync(ProducerRecord.<String, String>of(topic, value).partition(partition));
    }
}
