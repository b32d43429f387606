// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.proto.v1.HeartbeatRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Exactly-once transformations while partitions change their owner (I37). Only a rebalance, a drain or a close ends a transaction here. */
@Timeout(60)
class TransformTest extends GroupFixture {
    private static final Duration NEVER = Duration.ofMinutes(5);

    private final List<String> first = new CopyOnWriteArrayList<>();
    private final List<String> second = new CopyOnWriteArrayList<>();

    TransformTest() {
        super(1);
    }

    @BeforeEach
    void createOutput() {
        cluster.createTopic("out", 1);
    }

    @Test
    void shouldCommitBeforeItGivesAPartitionToAnotherMember() {
        send(0, "a");
        send(1, "b");
        try (Subscription staying = transform(first)) {
            until(() -> staying.stats().inFlight() == 2);
            try (Subscription joining = transform(second)) {
                until(() -> staying.stats().done() == 2);
                assertThat(coordinator.committed("g", T1)).isEqualTo(1);
                send(0, "c");
                send(1, "d");
                until(() -> joining.stats().inFlight() == 1);
            }
            send(1, "e");
            until(() -> first.containsAll(List.of("c", "e")));
        }

        assertThat(second).containsExactly("d");
        assertThat(output()).containsExactlyInAnyOrder("a", "b", "c", "d", "e");
    }

    @Test
    void shouldAbortAndResumeAtTheGroupsOffsetsWhenItsMemberWasRemoved() {
        send(0, "a");
        send(1, "b");
        try (Subscription removed = transform(first)) {
            until(() -> removed.stats().inFlight() == 2);
            coordinator.commit("g", T0, 1); // Another member has transformed "a".
            coordinator.expel("g", coordinator.members("g").iterator().next());
            until(() -> removed.stats().retries() == 2);
            send(0, "c");
            until(() -> removed.stats().inFlight() == 2);
        }

        assertThat(first).containsExactlyInAnyOrder("a", "b", "b", "c");
        assertThat(output()).containsExactlyInAnyOrder("b", "c");
    }

    @Test
    void shouldNotCommitOffsetsForAConsumerThatHasLostItsPartitions() {
        try (Producer<String, String> transactional =
                        outputProducer().transactionalId("x").build();
                Transaction<String, String> transaction = transactional.begin()) {
            transaction.send(ProducerRecord.of("out", "a")).join();
            transaction.commitOffsets(
                    Map.of(T0, OffsetAndMetadata.of(1)), new ConsumerGroupMetadata("g", "lost", -1, ""));

            assertThatThrownBy(transaction::commit).hasMessageContaining("has lost its partitions in group g");
        }
        assertThat(coordinator.commits()).isEmpty();
        assertThat(output()).isEmpty();
    }

    @Test
    void shouldCommitRecordByRecordAfterATimeoutAndEndAtARecordThatAloneExceedsIt() {
        send(0, "a", "b", "slow", "c");
        Duration timeout = Duration.ofMillis(500);
        try (Subscription subscription = consumer()
                .transform(
                        List.of("t"),
                        outputProducer().transactionTimeout(timeout),
                        (record, out) -> {
                            out.send(ProducerRecord.of("out", record.value()));
                            if (record.value().equals("slow")) {
                                long endNanos = System.nanoTime() + timeout.toNanos();
                                until(() -> System.nanoTime() - endNanos >= 0);
                                cluster.transactions().abortNextCommit();
                            }
                        },
                        timeout.minusMillis(1))) {
            assertThatThrownBy(subscription.ended()::join)
                    .hasMessageContainingAll("offset 2 of t-0", "transactionTimeout is 500 ms");
        }
        assertThat(output()).containsExactly("a", "b");
    }

    @Test
    void shouldShareItsPartitionsBeforeItHasTransformedTheRecordsOfAPoll() {
        List<String> sent = sendBacklog();
        try (Subscription staying = transformSlowly(consumer(), first, () -> !second.isEmpty())) {
            until(() -> !first.isEmpty());
            try (Subscription joining = transformSlowly(consumer(), second, () -> true)) {
                until(() -> staying.stats().done() + joining.stats().done() == sent.size());
            }
        }

        assertThat(Stream.concat(first.stream(), second.stream())).containsExactlyInAnyOrderElementsOf(sent);
        assertThat(output()).containsExactlyInAnyOrderElementsOf(sent);
    }

    @Test
    void shouldStayInItsGroupWhileTheRecordsOfAPollTakeLongerThanMaxPollInterval() {
        List<String> sent = sendBacklog();
        var builder = consumer().maxPollInterval(Duration.ofSeconds(1));
        try (Subscription slow = transformSlowly(builder, first, () -> first.size() > 12)) {
            until(() -> slow.stats().done() == sent.size());
        }

        assertThat(first).containsExactlyInAnyOrderElementsOf(sent);
        assertThat(coordinator.heartbeats().stream()
                        .map(HeartbeatRequest::getMemberId)
                        .distinct())
                .hasSize(1);
    }

    @Test
    void shouldEndAtARecordThatAloneExceedsMaxPollInterval() {
        send(0, "slow");
        try (Subscription subscription = consumer()
                .maxPollInterval(Duration.ofMillis(300))
                .transform(
                        "t",
                        outputProducer(),
                        (record, out) -> until(() -> coordinator.members("g").isEmpty()))) {
            assertThatThrownBy(subscription.ended()::join)
                    .hasMessageContainingAll("offset 0 of t-0", "maxPollInterval is 300 ms");
        }
    }

    private List<String> sendBacklog() {
        List<String> values = IntStream.range(0, 1_000).mapToObj(i -> "v" + i).toList();
        for (int i = 0; i < values.size(); i++) {
            producer.send(ProducerRecord.of("t", "k", values.get(i)).partition(i % 2));
        }
        producer.flush();
        return values;
    }

    /** Until it becomes fast, the transformer needs 50 s for the records of a poll. */
    private Subscription transformSlowly(
            ConsumerBuilder<String, String> builder, List<String> seen, BooleanSupplier isFast) {
        return builder.transform("t", outputProducer(), (record, out) -> {
            seen.add(record.value());
            LockSupport.parkNanos(isFast.getAsBoolean() ? 0 : 100_000_000);
            out.send(ProducerRecord.of("out", record.value()));
        });
    }

    private Subscription transform(List<String> seen) {
        return consumer()
                .transform(
                        List.of("t"),
                        outputProducer(),
                        (record, out) -> {
                            out.send(ProducerRecord.of("out", record.value()));
                            seen.add(record.value());
                        },
                        NEVER);
    }

    private ProducerBuilder<String, String> outputProducer() {
        return client.producer(Serde.string(), Serde.string()).transactionTimeout(NEVER.multipliedBy(2));
    }

    private List<String> output() {
        return cluster.transactions().committedValues("out", 0);
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(20))
                .pollInterval(Duration.ofMillis(2))
                .until(condition);
    }
}
