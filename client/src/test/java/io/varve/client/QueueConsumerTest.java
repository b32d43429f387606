// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.errors.AuthorizationException;
import io.varve.client.errors.InvalidRecordStateException;
import io.varve.client.fake.FakeQueue;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.AckRange;
import io.varve.proto.v1.ErrorReason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Workers against two fake nodes, each of which leads one partition. */
@Timeout(60)
class QueueConsumerTest extends GroupFixture {
    private static final Duration LONG = Duration.ofSeconds(20);

    QueueConsumerTest() {
        super(2);
    }

    private QueueConsumerBuilder<String, String> worker() {
        return client.queueConsumer(Serde.string(), Serde.string()).group("q").topics("t");
    }

    private long count(Predicate<FakeQueue.Entry> which) {
        synchronized (cluster) {
            return cluster.queue.count(which);
        }
    }

    private List<AckRange> acks(AckAction action) {
        synchronized (cluster) {
            return cluster.queue.acks.stream()
                    .filter(a -> a.getAction() == action)
                    .toList();
        }
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(LONG).pollInterval(Duration.ofMillis(2)).until(condition);
    }

    @Test
    void shouldAcceptEachRecordOnceInFarFewerRangesThanRecords() {
        List<String> sent = IntStream.range(0, 3_000).mapToObj(i -> "v" + i).toList();
        sent.forEach(value -> producer.send(ProducerRecord.of("t", value, value)));
        producer.flush();
        Collection<String> seen = new ConcurrentLinkedQueue<>();

        try (Subscription subscription =
                worker().concurrency(4).listen("t", d -> seen.add(d.record().value()))) {
            until(() -> subscription.stats().done() == sent.size());
        }

        assertThat(seen.stream().sorted())
                .containsExactlyElementsOf(sent.stream().sorted().toList());
        assertThat(count(entry -> !entry.isDone || entry.failures > 0)).isZero();
        assertThat(acks(AckAction.ACK_ACTION_ACCEPT).size()).isLessThan(1_500);
    }

    @Test
    void shouldTurnToAnotherLeaderWhileOneReceiveWaitsForALeaderWithoutRecords() {
        send(0, "only");
        IntStream.range(0, 5).forEach(i -> send(1, "v" + i));

        try (QueueConsumer<String, String> consumer =
                worker().prefetchRecords(0).build()) {
            for (int i = 0; i < 6; i++) {
                consumer.receive(1, LONG).get(0).ack().join();
            }
        }

        assertThat(count(entry -> !entry.isDone || entry.failures > 0)).isZero();
    }

    @Test
    void shouldAskForAnImmediateWriteOnlyWhileTheApplicationWaitsForConfirmations() {
        send(0, "job");

        try (QueueConsumer<String, String> consumer = worker().build()) {
            Delivery<String, String> delivery = consumer.receive(1, LONG).get(0);
            until(() -> {
                delivery.renew();
                return latestBlocking().equals(List.of(false));
            });
            until(() -> {
                delivery.renew().join();
                return latestBlocking().equals(List.of(true));
            });
        }
    }

    private List<Boolean> latestBlocking() {
        synchronized (cluster) {
            List<Boolean> all = cluster.queue.blocking;
            return List.copyOf(all.subList(Math.max(0, all.size() - 1), all.size()));
        }
    }

    @Test
    void shouldReleaseWhenTheHandlerThrowsAndKeepTheHandlersOwnDecision() {
        send(0, "flaky", "bad", "later");

        try (Subscription subscription = worker().listen("t", delivery -> {
            switch (delivery.record().value() + delivery.deliveryCount()) {
                case "flaky1" -> throw new IOException("try again");
                case "bad1" -> delivery.reject("no such address");
                case "later1" -> delivery.retryAfter(Duration.ofSeconds(7));
                default -> {}
            }
        })) {
            until(() -> subscription.stats().equals(new SubscriptionStats(2, 2, 1, 0, 0)));
        }

        assertThat(acks(AckAction.ACK_ACTION_RELEASE))
                .extracting(a -> a.getFirstOffset() + " " + a.getReason() + (a.hasDelayMs() ? a.getDelayMs() : ""))
                .containsExactly("0 java.io.IOException: try again", "2 7000");
        assertThat(acks(AckAction.ACK_ACTION_REJECT))
                .extracting(AckRange::getReason)
                .containsExactly("no such address");
    }

    @Test
    void shouldDeserializeOnlyAcquiredRecordsAndReleaseThoseThatFail() {
        try (Producer<String, String> lingering = client.producer(Serde.string(), Serde.string())
                .linger(Duration.ofSeconds(5))
                .build()) {
            Stream.of("1", "2", "3")
                    .forEach(v -> lingering.send(ProducerRecord.of("t", "k", v).partition(0)));
        }
        List<String> deserialized = new ArrayList<>();
        Serde<Integer> numbers = new Serde<>() {
            @Override
            public byte[] serialize(String topic, Integer number) {
                return number.toString().getBytes(UTF_8);
            }

            @Override
            public Integer deserialize(String topic, byte[] bytes) {
                deserialized.add(new String(bytes, UTF_8));
                if (deserialized.size() == 1) {
                    throw new IllegalStateException("the registry is down");
                }
                return Integer.valueOf(new String(bytes, UTF_8));
            }
        };

        try (QueueConsumer<String, Integer> consumer = client.queueConsumer(Serde.string(), numbers)
                .group("q")
                .topics("t")
                .prefetchRecords(0)
                .build()) {
            ConsumerRecord<String, Integer> record =
                    consumer.receive(1, LONG).get(0).record();
            assertThat(List.of(record.offset(), record.leaderEpoch(), record.key(), record.value()))
                    .isEqualTo(List.of(0L, 1, "k", 1));
        }

        assertThat(deserialized).containsExactly("1", "1");
        assertThat(acks(AckAction.ACK_ACTION_REJECT)).isEmpty();
        assertThat(acks(AckAction.ACK_ACTION_RELEASE))
                .singleElement()
                .satisfies(ack ->
                        assertThat(ack.getReason()).contains("could not be deserialized", "the registry is down"));
    }

    @Test
    void shouldCountNoFailedDeliveryDuringARegistryOutage() {
        send(0, "v1", "v2");
        try (var consumer = client.queueConsumer(Serde.string(), NumberedValues.withRegistryOutage())
                .group("q")
                .topics("t")
                .build()) {
            assertThat(consumer.receive(10, LONG)).isNotEmpty();
            until(() -> !acks(AckAction.ACK_ACTION_RETURN).isEmpty());
        }
        assertThat(count(entry -> entry.isDone || entry.failures > 0)).isZero();
    }

    @Test
    void shouldRejectTheRecordsOfADamagedBatchAndDeliverTheOthers() {
        send(0, "a", "b", "c");
        byte[] damaged = cluster.topic("t").log(0).batch(1);
        damaged[damaged.length - 2] ^= 1;

        try (QueueConsumer<String, String> consumer = worker().build()) {
            assertThat(consumer.receive(10, LONG))
                    .extracting(d -> d.record().value())
                    .containsExactly("a", "c");
        }

        assertThat(acks(AckAction.ACK_ACTION_REJECT))
                .singleElement()
                .satisfies(ack -> assertThat(ack.getReason()).contains("the batch at offset 1 is damaged"));
    }

    @Test
    void shouldSettleADeliveryOnceAndReturnUnsettledOnesOnClose() {
        send(0, "a", "b");
        QueueConsumer<String, String> consumer = worker().build();
        List<Delivery<String, String>> deliveries = consumer.receive(10, LONG);
        Delivery<String, String> first = deliveries.get(0);
        first.renew().join();

        assertThat(first.ack()).isSameAs(first.ack());
        assertThatThrownBy(first::release).hasMessageContaining("already settled with accept");
        assertThatThrownBy(first::renew).isInstanceOf(IllegalStateException.class);
        consumer.close();

        first.ack().join();
        assertThat(count(entry -> entry.isDone)).isOne();
        assertThat(count(entry -> entry.holder != null || entry.failures > 0)).isZero();
        assertThatThrownBy(() -> consumer.receive(1, LONG)).hasMessage("the consumer is closed");
        client.close();
        assertThatThrownBy(() -> deliveries.get(1).ack().join()).hasMessageContaining("was closed");
    }

    @Test
    void shouldSendAnAcceptToTheNewLeaderWhenTheOldOneIsSilent() {
        send(1, "a", "b");
        try (QueueConsumer<String, String> consumer =
                worker().prefetchRecords(0).build()) {
            List<Delivery<String, String>> deliveries = consumer.receive(10, LONG);
            cluster.node(2).freeze();
            CompletableFuture<Void> accepted = deliveries.get(0).ack();
            cluster.elect("t", 1, 1);

            accepted.join();
            assertThatThrownBy(() -> deliveries.get(1).renew().join())
                    .hasCauseInstanceOf(InvalidRecordStateException.class);
            assertThat(consumer.receive(2, LONG))
                    .extracting(d -> d.record().value())
                    .containsExactly("b");
        }
    }

    @Test
    void shouldNameMaxProcessingTimeWhenALockThatItDidNotRenewHasExpired() {
        cluster.queue.lockMs = 600;
        cluster.queue.answers = range -> ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_RECORD_STATE, "too late");
        send(0, "a");
        try (QueueConsumer<String, String> consumer = worker().build()) {
            Delivery<String, String> delivery = consumer.receive(1, LONG).get(0);
            long expiryNanos = System.nanoTime() + cluster.queue.lockMs * 1_000_000L;
            until(() -> System.nanoTime() - expiryNanos >= 0);

            assertThatThrownBy(delivery.ack()::join).hasMessageContaining("too late; set maxProcessingTime");
        }
    }

    @Test
    void shouldReconnectToANodeThatRestarts() {
        send(1, "a");
        try (Subscription subscription = worker().listen("t", delivery -> {})) {
            until(() -> subscription.stats().done() == 1);
            cluster.node(2).close();
            cluster.startNode(2);
            send(1, "b");
            cluster.dispatch();
            until(() -> subscription.stats().done() == 2);
        }
    }

    @Test
    void shouldFinishRunningHandlersBeforeItCloses() throws Exception {
        send(0, "a", "b", "c");
        CountDownLatch started = new CountDownLatch(1);
        CompletableFuture<Subscription> self = new CompletableFuture<>();
        CountDownLatch mayReturn = new CountDownLatch(1);
        Subscription subscription = worker().listen("t", delivery -> {
            self.join().close();
            started.countDown();
            mayReturn.await();
        });
        self.complete(subscription);
        started.await();
        assertThat(subscription.ended()).isNotDone();

        mayReturn.countDown();
        subscription.close();

        assertThat(subscription.ended()).isCompleted();
        assertThat(count(entry -> entry.isDone)).isOne();
        assertThat(count(entry -> entry.holder != null || entry.failures > 0)).isZero();
    }

    @Test
    void shouldTakeNothingBetweenDrainAndResume() {
        send(0, "a");
        try (Subscription subscription = worker().listen("t", delivery -> {})) {
            until(() -> subscription.stats().done() == 1);
            assertThat(subscription.drain(LONG)).isTrue();
            until(() -> {
                synchronized (cluster) {
                    return cluster.queue.sessions().stream().allMatch(session -> session.credit <= 0);
                }
            });
            send(1, "b");
            cluster.dispatch();
            assertThat(count(entry -> entry.holder != null)).isZero();

            subscription.resume();
            until(() -> subscription.stats().done() == 2);
        }
    }

    @Test
    void shouldEndWithTheMessageOfAPermanentFailure() {
        cluster.queue.refusal = ErrorReasons.error(ErrorReason.ERROR_REASON_GROUP_AUTHORIZATION_FAILED, "ann may not");

        assertThatThrownBy(() -> worker().listen("t", delivery -> {}).ended().join())
                .cause()
                .isInstanceOf(AuthorizationException.class)
                .hasMessage("ann may not");
        assertThatThrownBy(() -> worker().build().receive(1, LONG)).hasMessage("ann may not");
    }

    @Test
    void shouldReleaseTheRecordAndEndWhenTheHandlerThrowsAnError() {
        send(0, "a", "b");
        Subscription subscription = worker().listen("t", delivery -> {
            throw new NoClassDefFoundError("Mailer");
        });

        assertThatThrownBy(() -> subscription.ended().join()).hasMessageContainingAll("offset 0 of t-0", "Mailer");
        assertThat(count(entry -> entry.failures > 0)).isOne();
    }

    @Test
    void shouldReleaseTheRecordAndContinueWhenTheHandlerThrowsAPlainThrowable() {
        send(0, "a");
        try (Subscription subscription = worker().listen("t", delivery -> {
            if (delivery.deliveryCount() == 1) {
                QueueConsumerTest.<RuntimeException>raise(new Throwable("from Kotlin"));
            }
        })) {
            until(() -> subscription.stats().equals(new SubscriptionStats(1, 1, 0, 0, 0)));
        }
    }

    @SuppressWarnings("unchecked")
    private static <T extends Throwable> void raise(Throwable any) throws T {
        throw (T) any;
    }

    @Test
    void shouldConfirmAndReturnItsRecordsWhenAnInterruptedThreadClosesIt() {
        send(0, "a", "b");
        QueueConsumer<String, String> consumer = worker().build();
        Delivery<String, String> first = consumer.receive(10, LONG).get(0);
        AtomicInteger attempts = new AtomicInteger();
        cluster.queue.answers = range -> attempts.incrementAndGet() > 3
                ? null
                : ErrorReasons.error(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, "too slow");
        CompletableFuture<Void> accepted = first.ack();

        Thread.currentThread().interrupt();
        consumer.close();

        assertThat(Thread.interrupted()).isTrue();
        accepted.join();
        assertThat(count(entry -> entry.holder != null || entry.failures > 0)).isZero();
    }

    @Test
    void shouldRenewTheLocksOfAConsumerThatHasAMaximumProcessingTime() {
        cluster.queue.lockMs = 30;
        send(0, "a");

        try (QueueConsumer<String, String> consumer =
                worker().maxProcessingTime(LONG).build()) {
            assertThat(consumer.receive(1, LONG)).hasSize(1);
            until(() -> acks(AckAction.ACK_ACTION_RENEW).size() >= 2);
        }
    }

    @Test
    @Tag("slow")
    void shouldEndWithoutFailingARecordWhenItCannotLoadTheCodec(@TempDir Path directory) throws Exception {
        try (Producer<String, String> compressing = client.producer(Serde.string(), Serde.string())
                .compression(Codec.ZSTD)
                .build()) {
            compressing.sendSync(ProducerRecord.of("t", "k", "v".repeat(10_000)));
        }
        Path output = directory.resolve("said");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + Files.createFile(directory.resolve("no-directory")),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        cluster.node(1).address())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor()).isOne();
        } finally {
            process.destroyForcibly();
        }

        assertThat(output)
                .content()
                .contains(
                        "reading offset 0 of t-",
                        "zstd cannot be used in this process",
                        "the listener of queue q failed");
        assertThat(count(entry -> entry.isDone || entry.failures > 0)).isZero();
    }

    /** A worker in a process of its own. */
    static final class Main {
        public static void main(String[] args) {
            try (VarveClient client = VarveClient.builder().bootstrap(args[0]).build()) {
                DeliveryHandler<byte[], byte[]> handler = delivery -> {
                    throw new AssertionError("the record was decompressed");
                };
                client.queueConsumer().group("q").listen("t", handler).ended().join();
            }
        }
    }

    @Test
    void shouldRefuseIncompleteSettings() {
        assertThatThrownBy(() -> client.queueConsumer().topics("t").build()).hasMessageContaining("group(...)");
        assertThatThrownBy(() -> client.queueConsumer().group("q").build()).hasMessageContaining("topics(...)");
        assertThatThrownBy(() -> worker().concurrency(0).listen("t", d -> {})).hasMessageContaining("concurrency is 0");
    }
}
