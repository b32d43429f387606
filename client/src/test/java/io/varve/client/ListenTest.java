// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.errors.InvalidGroupIdException;
import io.varve.client.internal.consume.StreamConsumer;
import io.varve.proto.v1.ErrorReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ListenTest extends GroupFixture {
    private static final Listen SOON = Listen.concurrency(4).commitEvery(Duration.ofMillis(20));

    private final CountDownLatch finish = new CountDownLatch(1);
    private final ConcurrentLinkedQueue<String> seen = new ConcurrentLinkedQueue<>();

    ListenTest() {
        super(1);
    }

    private void send(int partition, int from, int to) {
        for (int i = from; i < to; i++) {
            producer.send(ProducerRecord.of("t", "k" + i % 5, "v" + i).partition(partition));
        }
        producer.flush();
    }

    private void awaitCommitted(TopicPartition partition, long offset) {
        await().untilAsserted(
                        () -> assertThat(coordinator.committed("g", partition)).isEqualTo(offset));
    }

    @Test
    void shouldHandleAllInTheOrderOfTheirKeysAndCommit() {
        send(0, 0, 1_000);
        send(1, 0, 10);
        Map<String, List<Long>> byKey = new ConcurrentHashMap<>();
        try (Subscription s = consumer()
                .maxPollRecords(40)
                .listen(
                        "t",
                        r -> byKey.computeIfAbsent(
                                        r.partition() + r.key(), k -> Collections.synchronizedList(new ArrayList<>()))
                                .add(r.offset()),
                        SOON.orderedBy(Order.KEY))) {
            awaitCommitted(T0, 1_000);
            awaitCommitted(T1, 10);
            await().untilAsserted(() -> assertThat(s.stats()).isEqualTo(new SubscriptionStats(1_010, 0, 0, 0, 0)));
        }
        assertThat(byKey).hasSize(10);
        assertThat(byKey.get("0k3"))
                .isEqualTo(IntStream.range(0, 200).mapToObj(i -> 5L * i + 3).toList());
        assertThat(coordinator.members("g")).isEmpty();
    }

    @Test
    void shouldNotCommitPastAnUnfinishedRecord() {
        send(0, 0, 5);
        CountDownLatch second = new CountDownLatch(1);
        AtomicInteger others = new AtomicInteger();
        try (Subscription s = consumer()
                .listen(
                        "t",
                        r -> {
                            if (r.offset() == 1) {
                                second.await();
                            }
                            others.incrementAndGet();
                        },
                        SOON.orderedBy(Order.NONE))) {
            await().until(() -> others.get() == 4);
            awaitCommitted(T0, 1);
            await().untilAsserted(() -> assertThat(s.stats().inFlight()).isEqualTo(1));
            assertThat(s.drain(Duration.ofMillis(20))).isFalse();
            second.countDown();
            awaitCommitted(T0, 5);
        }
    }

    @Test
    void shouldRetryAFailedCommitWithoutNewRecords() {
        send(0, 0, 1);
        coordinator.refuseCommits(ErrorReason.ERROR_REASON_INVALID_REQUEST);
        try (Subscription s = consumer().listen("t", r -> {}, SOON)) {
            awaitCommitted(T0, 1);
            assertThat(s.stats().done()).isEqualTo(1);
        }
    }

    @Test
    void shouldLimitTheRecordsInFlight() {
        send(0, 0, 300);
        Semaphore leave = new Semaphore(0);
        try (Subscription s = consumer().maxPollRecords(20).listen("t", r -> leave.acquire(), SOON)) {
            await().until(() -> s.stats().inFlight() == 20);
            leave.release(50);
            await().until(() -> s.stats().done() == 50 && s.stats().inFlight() > 10);
            assertThat(s.stats().inFlight()).isLessThanOrEqualTo(20);
            leave.release(1_000);
            awaitCommitted(T0, 300);
        }
    }

    @Test
    void shouldRetryAndThenDeadLetterARecordWithItsOriginAndError() {
        cluster.createTopic("t.dlq", 1);
        producer.sendSync(
                ProducerRecord.of("t", "k", "bad").partition(1).timestamp(77).header("h", "x"));
        producer.sendSync(ProducerRecord.of("t", "k", "good").partition(1));
        Retry retry = Retry.exponential(2, Duration.ofMillis(1)).thenDeadLetter("t.dlq");
        try (Subscription s = consumer()
                .listen(
                        "t",
                        r -> {
                            seen.add(r.value());
                            if ("bad".equals(r.value())) {
                                throw new IllegalArgumentException("it is bad");
                            }
                        },
                        SOON.onError(retry))) {
            awaitCommitted(T1, 2);
            assertThat(seen).containsExactly("bad", "bad", "bad", "good");
            await().untilAsserted(() -> assertThat(s.stats()).isEqualTo(new SubscriptionStats(1, 2, 1, 0, 0)));
        }
        try (Consumer<String, String> letters = consumer().build()) {
            letters.assign(List.of(TopicPartition.of("t.dlq", 0)));
            ConsumerRecord<String, String> letter =
                    letters.poll(Duration.ofSeconds(10)).iterator().next();
            assertThat(letter.key()).isEqualTo("k");
            assertThat(letter.value()).isEqualTo("bad");
            assertThat(letter.headers().stream().map(Header::toString).collect(Collectors.toList()))
                    .containsExactly(
                            "h=x",
                            "varve.dlq.topic=t",
                            "varve.dlq.partition=1",
                            "varve.dlq.offset=0",
                            "varve.dlq.timestamp=77",
                            "varve.dlq.group=g",
                            "varve.dlq.attempts=3",
                            "varve.dlq.error=java.lang.IllegalArgumentException",
                            "varve.dlq.message=it is bad");
        }
    }

    @Test
    void shouldEndWithTheListenersExceptionAndKeepItsRecord() {
        send(0, 0, 100);
        ConcurrentLinkedQueue<Long> offsets = new ConcurrentLinkedQueue<>();
        Subscription s = consumer().listen("t", r -> {
            offsets.add(r.offset());
            if (r.offset() == 3) {
                throw new IllegalStateException("no more");
            }
        });
        assertThatThrownBy(() -> s.ended().join()).hasRootCauseMessage("no more");
        assertThat(offsets).as("nothing after the one that failed").containsExactly(0L, 1L, 2L, 3L);
        assertThat(coordinator.committed("g", T0)).isEqualTo(3);
        assertThat(coordinator.members("g")).isEmpty();
        s.close();
    }

    @Test
    void shouldSkipWhatTheSerdeCannotRead() {
        send(0, 0, 3);
        try (Subscription s = client.consumer(Serde.string(), NumberedValues.PICKY)
                .group("g")
                .startFrom(Start.EARLIEST)
                .listen(
                        "t",
                        r -> {},
                        SOON.onError(Retry.exponential(5, Duration.ofMinutes(1)).thenSkip()))) {
            awaitCommitted(T0, 3);
            await().untilAsserted(() -> assertThat(s.stats()).isEqualTo(new SubscriptionStats(2, 0, 0, 1, 0)));
        }
    }

    @Test
    void shouldSkipNothingDuringARegistryOutage() {
        send(0, 0, 3);
        try (Subscription s = client.consumer(Serde.string(), NumberedValues.withRegistryOutage())
                .group("g")
                .startFrom(Start.EARLIEST)
                .listen(
                        "t",
                        r -> {},
                        SOON.onError(Retry.exponential(5, Duration.ofMinutes(1)).thenSkip()))) {
            awaitCommitted(T0, 3);
            await().until(() -> s.stats().equals(new SubscriptionStats(3, 0, 0, 0, 0)));
        }
    }

    @Test
    void shouldPauseDrainAndResume() {
        send(0, 0, 100);
        AtomicInteger count = new AtomicInteger();
        Listen rarely = Listen.concurrency(2).commitEvery(Duration.ofHours(1));
        try (Subscription s = consumer().listen("t", r -> count.incrementAndGet(), rarely)) {
            await().until(() -> count.get() > 0);
            assertThat(s.drain(Duration.ofSeconds(20))).isTrue();
            assertThat(coordinator.committed("g", T0)).isEqualTo(count.get());
            int before = count.get();
            send(0, 100, 110);
            send(1, 0, 10);
            assertThat(s.drain(Duration.ofSeconds(20))).isTrue();
            assertThat(count).hasValue(before);
            s.resume();
            await().until(() -> count.get() == 120);
        }
        assertThat(coordinator.committed("g", T0)).isEqualTo(110);
    }

    @Test
    void shouldFinishARecordBeforeItsPartitionIsReassignedAndKeepReadingTheOthers() {
        send(1, 0, 3);
        try (Subscription first = blockedInPartition1(consumer());
                Subscription second = joinAndAwaitRevocation()) {
            assertThat(seen).isEmpty();
            finish.countDown();

            awaitCommitted(T1, 3);
            assertThat(seen).containsExactly("first v0", "second v1", "second v2");
            assertThat(second.stats().done()).isEqualTo(2);
            assertThat(first.ended()).isNotDone();
        }
    }

    @Test
    void shouldCommitARevokedRecordThatEndsDuringTheClose() {
        send(1, 0, 3);
        try (Subscription first = blockedInPartition1(consumer());
                Subscription second = joinAndAwaitRevocation()) {
            CompletableFuture<Void> closed = CompletableFuture.runAsync(first::close);
            finish.countDown();
            closed.join();

            await().until(() -> second.stats().done() >= 2);
            awaitCommitted(T1, 3);
            assertThat(seen).containsExactly("first v0", "second v1", "second v2");
        }
    }

    /** The thread that ends the calls requests the commit, and may be descheduled before it has. */
    @Test
    void shouldLeaveTheGroupOnlyAfterTheLastCommitOfARevokedPartition() {
        send(1, 0, 1);
        CompletableFuture<Void> calls = new CompletableFuture<>();
        CompletableFuture<Void> revoked = new CompletableFuture<>();
        var first = (StreamConsumer<String, String>) consumer().build();
        first.subscribe(List.of("t"), new RebalanceListener() {
            @Override
            public void onRevoked(Collection<TopicPartition> partitions) {
                if (partitions.contains(T1)) {
                    first.releaseAfter(calls);
                    revoked.complete(null);
                }
            }
        });
        read(first, 1);
        try (Subscription _ = consumer().listen("t", r -> seen.add(r.value()), SOON)) {
            pollUntil(first, revoked::isDone);
            Thread closer = Thread.ofPlatform().start(first::close);
            await().until(() -> closer.getState() == Thread.State.TIMED_WAITING || !closer.isAlive());
            calls.complete(null);

            send(1, 1, 2);
            awaitCommitted(T1, 2);
            assertThat(seen).containsExactly("v1");
            await().until(() -> !closer.isAlive());
        }
    }

    @Test
    void shouldGiveUpThePartitionOfACallThatOutlastsMaxPollInterval() {
        send(1, 0, 3);
        try (Subscription first = blockedInPartition1(consumer().maxPollInterval(Duration.ofSeconds(1)));
                Subscription second = consumer().listen("t", r -> {}, SOON)) {
            await().until(() -> second.stats().done() == 3);
            assertThat(first.stats().done()).isZero();
            finish.countDown();
        }
    }

    private Subscription blockedInPartition1(ConsumerBuilder<String, String> builder) {
        CountDownLatch begun = new CountDownLatch(1);
        Subscription first = builder.listen(
                "t",
                r -> {
                    if (r.partition() == 1) {
                        begun.countDown();
                        finish.await();
                        seen.add("first " + r.value());
                    }
                },
                SOON);
        await().until(() -> begun.getCount() == 0);
        return first;
    }

    /** A member that commits a record which was sent after its new assignment has polled since, and so has seen it. */
    private Subscription joinAndAwaitRevocation() {
        Subscription second = consumer()
                .listen(
                        "t",
                        r -> {
                            if (r.partition() == 1) {
                                seen.add("second " + r.value());
                            }
                        },
                        SOON);
        await().until(() -> coordinator.members("g").size() == 2);
        for (int i = 0; i < 3; i++) {
            send(0, i, i + 1);
            awaitCommitted(T0, i + 1);
        }
        return second;
    }

    @Test
    void shouldBeClosedByItsListenerAndByTheClient() {
        send(0, 0, 2);
        List<Subscription> own = new ArrayList<>();
        CountDownLatch known = new CountDownLatch(1);
        own.add(consumer().listen("t", r -> {
            known.await();
            assertThatThrownBy(() -> own.get(0).drain(Duration.ZERO)).isInstanceOf(IllegalStateException.class);
            own.get(0).close();
        }));
        known.countDown();
        own.get(0).ended().join();
        assertThat(coordinator.committed("g", T0)).isPositive();
        send(0, 2, 3);
        Subscription second = consumer().listen("t", r -> {});
        awaitCommitted(T0, 3);
        client.close();
        assertThat(second.ended()).isCompleted();
        assertThat(coordinator.members("g")).isEmpty();
    }

    @Test
    void shouldReportAMissingOrInvalidGroup() {
        assertThatThrownBy(() -> client.consumer().listen("t", r -> {})).hasMessageContaining("set group");
        Subscription s = client.consumer().group("").listen("t", r -> {});
        assertThatThrownBy(() -> s.ended().join()).hasCauseInstanceOf(InvalidGroupIdException.class);
    }
}
