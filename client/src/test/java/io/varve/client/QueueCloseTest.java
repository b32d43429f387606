// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ErrorReason;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class QueueCloseTest extends GroupFixture {
    QueueCloseTest() {
        super(1);
    }

    private QueueConsumerBuilder<String, String> worker() {
        return client.queueConsumer(Serde.string(), Serde.string()).group("q").topics("t");
    }

    private void assertOneAcceptedAndTheOthersReturned() {
        synchronized (cluster) {
            assertThat(cluster.queue.count(entry -> entry.isDone)).isOne();
            assertThat(cluster.queue.count(entry -> entry.holder != null || entry.failures > 0))
                    .isZero();
        }
    }

    @Test
    void shouldAcknowledgeAndSendWhenAHandlerClosesTheClient() {
        cluster.createTopic("out", 1);
        send(0, "a", "b", "c");

        Subscription subscription = worker().listen("t", delivery -> {
            Thread.currentThread().interrupt();
            client.close();
            assertThat(Thread.interrupted()).isTrue();
            producer.send(ProducerRecord.of("out", "result"));
        });
        subscription.await();

        assertOneAcceptedAndTheOthersReturned();
        client.close();
        assertThat(cluster.node(1).required("out").log(0).values()).containsExactly("result");
    }

    @Test
    void shouldKeepWaitingForConfirmationsWhenItIsInterruptedWhileClosing() throws Exception {
        send(0, "a", "b");
        QueueConsumer<String, String> consumer = worker().build();
        var first = consumer.receive(10, Duration.ofSeconds(20)).get(0);
        AtomicBoolean isSlow = new AtomicBoolean(true);
        cluster.queue.answers = range ->
                isSlow.get() ? ErrorReasons.error(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, "too slow") : null;
        CompletableFuture<Void> accepted = first.ack();
        AtomicBoolean keptTheFlag = new AtomicBoolean();
        Thread closing = new Thread(() -> {
            consumer.close();
            keptTheFlag.set(Thread.interrupted());
        });

        closing.start();
        await().until(() -> closing.getState() == Thread.State.TIMED_WAITING);
        closing.interrupt();
        await().until(() -> !closing.isInterrupted());
        isSlow.set(false);
        closing.join();

        accepted.join();
        assertThat(keptTheFlag).isTrue();
        assertOneAcceptedAndTheOthersReturned();
    }
}
