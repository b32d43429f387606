// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.AdminQueues;
import io.varve.client.ConfigEntry;
import io.varve.client.Delivery;
import io.varve.client.DeliveryHandler;
import io.varve.client.Header;
import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.QueueConsumer;
import io.varve.client.QueueConsumerBuilder;
import io.varve.client.QueueDescription;
import io.varve.client.Redrive;
import io.varve.client.RedriveResult;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.process.ClusterProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The Java client's workers on three nodes. The tests share the cluster, and the last one kills a node. */
@Timeout(180)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WorkQueueIT {
    private static final Duration LONG = Duration.ofSeconds(60);

    private static ClusterProcesses nodes;
    private static VarveClient client;
    private static Producer<String, String> producer;
    private static AdminQueues queues;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        nodes = ClusterProcesses.format(directory, 3);
        nodes.startAll();
        client = VarveClient.builder()
                .bootstrap(nodes.bootstrap())
                .requestTimeout(LONG)
                .build();
        producer = client.producer(Serde.string(), Serde.string()).build();
        queues = client.admin().queues();
    }

    @AfterAll
    static void stop() throws IOException {
        try (ClusterProcesses all = nodes) {
            if (client != null) {
                client.close();
            }
            assertThat(all.errorLines()).isEmpty();
        }
    }

    @Test
    void shouldShareOnePartitionAmongWorkersWhileOneRecordIsStuck() throws Exception {
        createTopic("shared", 1, Map.of());
        send("shared", 1, 1);
        Collection<String> seen = new ConcurrentLinkedQueue<>();
        CountDownLatch bothWork = new CountDownLatch(2);
        DeliveryHandler<String, String> handler = delivery -> {
            bothWork.countDown();
            bothWork.await();
            seen.add(delivery.record().value());
        };

        // The first worker creates the queue.
        try (QueueConsumer<String, String> stuck =
                worker("shared").prefetchRecords(0).build()) {
            Delivery<String, String> first = stuck.receive(1, LONG).get(0);
            try (Subscription one = worker("shared").listen("shared", handler);
                    Subscription two = worker("shared").listen("shared", handler)) {
                send("shared", 2_000, 1);
                until(() -> one.stats().done() + two.stats().done() == 2_000);
            }
            QueueDescription.Partition partition =
                    queues.describe("shared").join().partitions().get(0);
            assertThat(partition.firstUnfinishedOffset()).hasValue(0);
            assertThat(partition.records().acquired()).isOne();
            first.ack().join();
        }

        assertThat(seen).hasSize(2_000).doesNotHaveDuplicates();
        assertThat(queues.describe("shared").join().lag()).hasValue(0);
        queues.reset("shared", Map.of(TopicPartition.of("shared", 0), Start.offset(1_999)))
                .join();
        assertThat(queues.describe("shared").join().lag()).hasValue(2);
        queues.delete("shared").join();
        until(() -> queues.list().join().all().stream()
                .noneMatch(queue -> queue.name().equals("shared")));
    }

    @Test
    void shouldRetryWithBackOffThenDeadLetterAndRedrive() {
        createTopic("flaky", 1, Map.of());
        queues.create(NewQueue.of("flaky", "flaky").config("queue.backoff.ms", "200"))
                .join();
        assertThat(queues.alter("flaky", Map.of("share.delivery.count.limit", "3"), List.of())
                        .join())
                .contains(new ConfigEntry("share.delivery.count.limit", "3", false));
        send("flaky", 1, 1);
        List<Integer> counts = new CopyOnWriteArrayList<>();
        List<Long> timesMs = new CopyOnWriteArrayList<>();

        try (Subscription worker = worker("flaky").listen("flaky", delivery -> {
                    timesMs.add(System.currentTimeMillis());
                    counts.add(delivery.deliveryCount());
                    if (counts.size() <= 3) {
                        throw new IOException("the mailbox is full");
                    }
                });
                QueueConsumer<String, String> dead =
                        worker("dlq.flaky").group("postmaster").build()) {
            assertThat(dead.receive(10, LONG)).singleElement().satisfies(letter -> {
                assertThat(letter.record().value()).isEqualTo("0");
                assertThat(letter.record().headers())
                        .contains(
                                Header.of("varve.dlq.attempts", "3"),
                                Header.of(
                                        "varve.dlq.message",
                                        "delivery 3 of 3 failed: java.io.IOException: the mailbox is full"));
            });
            assertThat(queues.redrive(Redrive.of("flaky")).join()).isEqualTo(new RedriveResult(1, 0, 0, 0));
            until(() -> worker.stats().done() == 1);
        }

        assertThat(counts).containsExactly(1, 2, 3, 1);
        assertThat(timesMs.get(1) - timesMs.get(0)).isGreaterThanOrEqualTo(200);
        assertThat(timesMs.get(2) - timesMs.get(1)).isGreaterThanOrEqualTo(400);
    }

    @Test
    void shouldDeliverADelayedRecordWhenItIsDueAndLaterRecordsAtOnce() {
        createTopic("prompt", 1, Map.of());
        createTopic("delayed", 1, Map.of("delayed.delivery", "true"));
        Instant inAnHour = Instant.now().plus(Duration.ofHours(1));
        assertThatThrownBy(() ->
                        producer.sendSync(ProducerRecord.of("prompt", "k", "v").deliverAt(inAnHour)))
                .hasMessageContaining("delayed.delivery=true");
        producer.sendSync(ProducerRecord.of("delayed", "k", "in an hour").deliverAt(inAnHour));
        producer.sendSync(ProducerRecord.of("delayed", "k", "now"));

        try (QueueConsumer<String, String> consumer = worker("delayed").build()) {
            assertThat(values(consumer.receive(10, LONG))).containsExactly("now");
            Instant due = Instant.now().plusMillis(500);
            producer.sendSync(ProducerRecord.of("delayed", "k", "soon").deliverAt(due));

            assertThat(values(consumer.receive(10, LONG))).containsExactly("soon");
            assertThat(Instant.now()).isAfterOrEqualTo(due);
        }
    }

    @Test
    void shouldKeepTheOrderOfEachKeyAcrossWorkersAndRetries() {
        createTopic("ordered", 2, Map.of());
        queues.create(NewQueue.of("ordered", "ordered")
                        .config("queue.order", "key")
                        .config("queue.backoff.ms", "10"))
                .join();
        send("ordered", 400, 20);
        Map<String, List<Integer>> byKey = new ConcurrentHashMap<>();
        DeliveryHandler<String, String> handler = delivery -> {
            int number = Integer.parseInt(delivery.record().value());
            if (number % 7 == 0 && delivery.deliveryCount() == 1) {
                delivery.release();
            } else {
                byKey.computeIfAbsent(delivery.record().key(), key -> new CopyOnWriteArrayList<>())
                        .add(number);
            }
        };

        try (Subscription one = worker("ordered").concurrency(4).listen("ordered", handler);
                Subscription two = worker("ordered").concurrency(4).listen("ordered", handler)) {
            until(() -> one.stats().done() + two.stats().done() == 400);
        }

        assertThat(byKey.values())
                .hasSize(20)
                .allSatisfy(numbers -> assertThat(numbers).hasSize(20).isSorted());
    }

    @ParameterizedTest
    @ValueSource(strings = {"earliest", "latest"})
    void shouldDeliverEveryRecordOfAddedPartitionsAndOfARecreatedTopic(String start) {
        String topic = "changing-" + start;
        createTopic(topic, 2, Map.of());
        queues.create(NewQueue.of(topic, topic).config("share.auto.offset.reset", start))
                .join();
        try (Subscription worker = worker(topic).listen(topic, delivery -> {})) {
            until(() -> {
                send(topic, 1, 1);
                return worker.stats().done() > 0;
            });
            long before = producer.metrics().recordsSent();
            until(() -> queues.describe(topic).join().lag().orElse(-1) == 0 && worker.drain(LONG));
            long done = worker.stats().done();
            Callable<Boolean> hasAll =
                    () -> worker.stats().done() - done == producer.metrics().recordsSent() - before;
            worker.resume();

            client.admin().createPartitions(topic, 6).join();
            producer.sendSync(ProducerRecord.<String, String>of(topic, "first").partition(5));
            send(topic, 100, 100);
            until(hasAll);

            client.admin().deleteTopic(topic).join();
            createTopic(topic, 2, Map.of());
            send(topic, 100, 100);
            until(hasAll);
        }
    }

    @Test
    void shouldStartANewQueueBeforeItsFirstWorkerTakesARecord() {
        createTopic("started", 2, Map.of());
        queues.create(NewQueue.of("started", "started").config("share.auto.offset.reset", "latest"))
                .join();
        try (Subscription first = worker("started").listen("started", delivery -> {})) {
            until(() -> {
                producer.sendSync(
                        ProducerRecord.<String, String>of("started", "early").partition(0));
                return first.stats().done() > 0;
            });
        }
        for (int i = 0; i < 6; i++) {
            producer.sendSync(
                    ProducerRecord.<String, String>of("started", "late").partition(i % 2));
        }
        Collection<String> seen = new ConcurrentLinkedQueue<>();

        try (Subscription second =
                worker("started").listen("started", job -> seen.add(job.record().value()))) {
            until(() -> seen.stream().filter("late"::equals).count() == 6);
        }
    }

    @Test
    void shouldEndAWorkerWhoseNameBelongsToAConsumerGroup() {
        createTopic("taken", 1, Map.of());
        client.admin()
                .groups()
                .resetOffsets("taken", Map.of(TopicPartition.of("taken", 0), Start.EARLIEST))
                .join();

        assertThatThrownBy(() ->
                        worker("taken").listen("taken", delivery -> {}).ended().get(60, TimeUnit.SECONDS))
                .hasMessageContainingAll("taken", "consumer group");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void shouldNotDeliverConfirmedRecordsAgainAfterTheirLeaderIsKilled() {
        createTopic("durable", 1, Map.of());
        send("durable", 200, 1);
        List<Delivery<String, String>> held = new ArrayList<>();
        List<String> again = new ArrayList<>();

        try (QueueConsumer<String, String> consumer =
                worker("durable").prefetchRecords(0).build()) {
            while (held.size() < 200) {
                held.addAll(consumer.receive(200, LONG));
            }
            Map<Boolean, List<Delivery<String, String>>> byEven = held.stream()
                    .collect(Collectors.partitioningBy(
                            delivery -> delivery.record().offset() % 2 == 0));
            byEven.get(true).stream().map(Delivery::ack).toList().forEach(CompletableFuture::join);
            nodes.kill(producer.partitionsFor("durable").get(0).leader());

            // Q8: the new leader takes a late accept.
            List<Delivery<String, String>> odd = byEven.get(false);
            odd.get(0).ack().join();
            while (again.size() < 99) {
                for (Delivery<String, String> delivery : consumer.receive(200, LONG)) {
                    again.add(delivery.record().value());
                    delivery.ack();
                }
            }
            assertThat(again).containsExactlyInAnyOrderElementsOf(values(odd.subList(1, 100)));
        }

        assertThat(queues.describe("durable").join().lag()).hasValue(0);
    }

    /** Returns a worker of the queue that is named after the topic. */
    private static QueueConsumerBuilder<String, String> worker(String topic) {
        return client.queueConsumer(Serde.string(), Serde.string()).group(topic).topics(topic);
    }

    private static void createTopic(String name, int partitions, Map<String, String> configs) {
        client.admin().createTopic(new NewTopic(name, partitions, 3, configs)).join();
    }

    private static void send(String topic, int records, int keys) {
        producer.sendAll(IntStream.range(0, records)
                        .mapToObj(i -> ProducerRecord.of(topic, "key-" + i % keys, Integer.toString(i)))
                        .toList())
                .forEach(CompletableFuture::join);
    }

    private static List<String> values(List<Delivery<String, String>> deliveries) {
        return deliveries.stream().map(delivery -> delivery.record().value()).toList();
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(LONG).pollInterval(Duration.ofMillis(10)).until(condition);
    }
}
