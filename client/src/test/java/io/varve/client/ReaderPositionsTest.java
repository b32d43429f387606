// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the three kinds of reader commit at their start, in a recreated topic, and when they close. */
@Timeout(60)
class ReaderPositionsTest extends GroupFixture {
    private final List<String> seen = new CopyOnWriteArrayList<>();

    ReaderPositionsTest() {
        super(1);
    }

    @Test
    void shouldListenToWhatAQuietPartitionGotWhileTheGroupWasStopped() {
        send(1, "old");
        try (Subscription first = listen(consumer().startFrom(Start.LATEST))) {
            until(() -> cluster.node(1).addsSeen >= 2);
            send(0, "a");
            until(() -> seen.contains("a"));
        }
        send(0, "b");
        send(1, "c");

        try (Subscription second = listen(consumer().startFrom(Start.LATEST))) {
            until(() -> seen.size() == 3);
        }

        assertThat(seen).containsExactlyInAnyOrder("a", "b", "c");
    }

    @Test
    void shouldStoreTheStartOfAConsumerBeforeItReads() {
        send(1, "old");
        try (Consumer<String, String> c = consumer().startFrom(Start.LATEST).build()) {
            c.subscribe(List.of("t"));
            pollUntil(c, () -> cluster.node(1).addsSeen >= 2);

            assertThat(List.of(coordinator.committed("g", T0), coordinator.committed("g", T1)))
                    .containsExactly(0L, 1L);
        }
    }

    @Test
    void shouldStoreNoStartForAManualAssignmentOrAfterASeek() {
        try (Consumer<String, String> manual = consumer().build();
                Consumer<String, String> seeking = consumer().build()) {
            manual.assign(List.of(T0));
            seeking.subscribe(List.of("t"), new RebalanceListener() {
                @Override
                public void onAssigned(Collection<TopicPartition> partitions) {
                    seeking.seekToBeginning(partitions);
                }
            });
            send(0, "a");
            read(manual, 1);
            read(seeking, 1);
        }

        assertThat(coordinator.commits()).isEmpty();
    }

    @Test
    void shouldTransformTheRecordsOfARecreatedTopicOnce() {
        cluster.createTopic("out", 1);
        send(0, "a", "b");
        try (Subscription transform = consumer()
                .transform("t", client.producer(Serde.string(), Serde.string()), (record, out) -> {
                    out.send(ProducerRecord.of("out", record.value()));
                    seen.add(record.value());
                })) {
            until(() -> transform.stats().done() == 2);
            coordinator.moveSilentlyTo(1);
            coordinator.silence(true); // The reader learns of the new topic before its group does.
            synchronized (cluster) {
                cluster.deleteTopic("t");
                cluster.createTopic("t", 2);
            }
            producer = client.producer(Serde.string(), Serde.string()).build();
            send(0, "c", "d");
            cluster.node(1).breakSubscriptions();
            int heartbeats = coordinator.heartbeats().size();
            until(() ->
                    transform.stats().done() == 4 || coordinator.heartbeats().size() > heartbeats + 1);
            coordinator.silence(false);
            coordinator.breakSessions();
            until(() -> coordinator.committed("g", T0) == 2);
        }

        assertThat(cluster.transactions().committedValues("out", 0)).containsExactly("a", "b", "c", "d");
    }

    @Test
    void shouldNotCommitAnOffsetOfADeletedTopicInATransaction() {
        send(0, "a");
        try (Consumer<String, String> c = consumer().build();
                Producer<String, String> transactional = client.producer(Serde.string(), Serde.string())
                        .transactionalId("x")
                        .build();
                Transaction<String, String> transaction = transactional.begin()) {
            c.assign(List.of(T0));
            read(c, 1);
            cluster.deleteTopic("t");
            cluster.createTopic("t", 2);

            transaction.commitOffsets(Map.of(T0, OffsetAndMetadata.of(1)), c.groupMetadata());

            assertThatThrownBy(transaction::commit).hasMessageContaining("the topic was deleted");
            assertThat(coordinator.committed("g", T0)).isEqualTo(-1);
        }
    }

    @Test
    void shouldNotEndAMembersLoopWithACommitForADeletedTopic() {
        send(0, "a");
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(List.of("t"));
            read(c, 1);
            cluster.deleteTopic("t");
            cluster.createTopic("t", 2);

            c.commit();

            assertThat(coordinator.committed("g", T0)).isEqualTo(-1);
        }
    }

    @Test
    void shouldCommitOnCloseOnlyWhatALoopHasLeftBehind() {
        send(0, "a", "b", "c");
        assertThatThrownBy(() -> {
                    try (Consumer<String, String> c =
                            consumer().autoCommit(true).build()) {
                        c.subscribe(List.of("t"));
                        while (true) {
                            for (ConsumerRecord<String, String> record : c.poll(SHORT)) {
                                assertThat(record.value()).isEqualTo("a");
                            }
                        }
                    }
                })
                .isInstanceOf(AssertionError.class);
        assertThat(coordinator.committed("g", T0)).isEqualTo(1);

        try (Consumer<String, String> c = consumer().autoCommit(true).build()) {
            c.subscribe(List.of("t"));
            List<?> copy = List.of();
            while (copy.isEmpty()) {
                copy = new ArrayList<>(c.poll(SHORT).records(T0));
            }
        }
        assertThat(coordinator.committed("g", T0)).isEqualTo(1);

        try (Consumer<String, String> c = consumer().autoCommit(true).build()) {
            c.subscribe(List.of("t"));
            assertThat(read(c, 2)).containsExactly("b", "c");
        }
        assertThat(coordinator.committed("g", T0)).isEqualTo(3);
    }

    @Test
    void shouldCommitAndLeaveWhenAnInterruptedThreadClosesTheClient() {
        send(0, "a");
        Consumer<String, String> c =
                consumer().group("polling").autoCommit(true).build();
        c.subscribe(List.of("t"));
        read(c, 1);
        consumer()
                .listen(
                        "t",
                        record -> seen.add(record.value()),
                        Listen.concurrency(1).commitEvery(Duration.ofHours(1)));
        until(() -> seen.size() == 1);
        send(0, "b");
        read(c, 1);
        until(() -> seen.size() == 2);

        Thread.currentThread().interrupt();
        client.close();

        assertThat(Thread.interrupted()).isTrue();
        for (String group : List.of("polling", "g")) {
            assertThat(coordinator.committed(group, T0)).as(group).isEqualTo(2);
            assertThat(coordinator.members(group)).as(group).isEmpty();
        }
    }

    @Test
    void shouldCommitAndLeaveWhenAListenerClosesTheClient() {
        send(0, "a", "last");

        consumer()
                .listen(
                        "t",
                        record -> {
                            seen.add(record.value());
                            if (record.value().equals("last")) {
                                client.close();
                            }
                        },
                        Listen.concurrency(1).commitEvery(Duration.ofHours(1)));

        until(() -> seen.size() == 2 && coordinator.members("g").isEmpty());
        assertThat(coordinator.committed("g", T0)).isEqualTo(2);
    }

    @Test
    void shouldNotLetACallForATruncatedRecordFinishItsSuccessor() {
        CountDownLatch lost = new CountDownLatch(1);
        CountDownLatch kept = new CountDownLatch(1);
        send(0, "a", "lost");
        Listen unordered = Listen.concurrency(2).orderedBy(Order.NONE).commitEvery(Duration.ofMillis(5));
        try (Subscription listener = consumer()
                .listen(
                        "t",
                        record -> {
                            seen.add(record.value());
                            (record.value().equals("lost")
                                            ? lost
                                            : record.value().equals("kept") ? kept : new CountDownLatch(0))
                                    .await();
                        },
                        unordered)) {
            until(() -> seen.size() == 2);
            synchronized (cluster) {
                cluster.topic("t").log(0).truncateTo(1);
                cluster.elect("t", 0, 1);
            }
            producer = client.producer(Serde.string(), Serde.string()).build();
            send(0, "kept");
            cluster.node(1).breakSubscriptions();
            until(() -> seen.contains("kept"));

            lost.countDown();
            send(1, "later");
            until(() -> listener.stats().done() == 3 && coordinator.committed("g", T1) == 1);
            send(1, "last");
            until(() -> coordinator.committed("g", T1) == 2);

            assertThat(coordinator.committed("g", T0)).isEqualTo(1);
            kept.countDown();
        }
    }

    private Subscription listen(ConsumerBuilder<String, String> builder) {
        return builder.listen("t", record -> seen.add(record.value()));
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(20))
                .pollInterval(Duration.ofMillis(2))
                .until(condition);
    }
}
