// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An open producer or consumer forgets the topics that it no longer uses. */
@Timeout(60)
class IdleTopicsTest extends NodeFixture {
    private static final int TOPICS = 150;

    private List<String> createTopics() {
        List<String> topics = IntStream.range(0, TOPICS).mapToObj(i -> "t" + i).toList();
        topics.forEach(topic -> node.createTopic(topic, 1));
        return topics;
    }

    @Test
    void shouldStopWatchingAProducersIdleTopicsAndStoreTheirNextRecords() {
        List<String> topics = createTopics();
        try (var producer = producer().metadataMaxIdle(Duration.ofMillis(500)).build()) {
            await().atMost(Duration.ofSeconds(40)).until(() -> {
                topics.forEach(topic -> producer.send(ProducerRecord.of(topic, "a")));
                producer.flush();
                return node.watchedTopics().containsAll(topics);
            });
            await().until(() -> node.watchedTopics().size() <= 100);

            topics.forEach(topic -> producer.send(ProducerRecord.of(topic, "b")));
            producer.flush();
        }

        assertThat(topics)
                .allSatisfy(topic -> assertThat(node.required(topic).logs.get(0).values())
                        .startsWith("a")
                        .endsWith("b")
                        .containsOnlyOnce("b"));
    }

    @Test
    void shouldStoreEachRecordOnceAndInOrderWhileItsTopicIsBeingForgotten() {
        node.createTopic("t", 2);
        Random random = new Random(1);
        List<List<String>> sent = List.of(new ArrayList<>(), new ArrayList<>());
        try (var producer = producer()
                .metadataMaxIdle(Duration.ofMillis(1))
                .linger(Duration.ZERO)
                .build()) {
            for (int i = 0; i < 300; i++) {
                int partition = random.nextInt(2);
                sent.get(partition).add("v" + i);
                producer.send(ProducerRecord.<String, String>of("t", "v" + i).partition(partition));
                LockSupport.parkNanos(random.nextInt(5_000_000));
            }
        }

        assertThat(node.required("t").logs.get(0).values()).isEqualTo(sent.get(0));
        assertThat(node.required("t").logs.get(1).values()).isEqualTo(sent.get(1));
    }

    @Test
    void shouldStopWatchingTheTopicsThatAConsumerNoLongerReads() {
        List<String> topics = createTopics();
        try (var consumer = client.consumer().startFrom(Start.EARLIEST).build()) {
            consumer.assign(
                    topics.stream().map(topic -> TopicPartition.of(topic, 0)).toList());
            consumer.poll(Duration.ZERO);
            await().until(() -> node.watchedTopics().containsAll(topics));

            consumer.assign(List.of(TopicPartition.of("t7", 0)));
            consumer.poll(Duration.ZERO);
            await().untilAsserted(() -> assertThat(node.watchedTopics()).containsOnly("t7"));
        }
    }
}
