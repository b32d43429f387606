// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.ConsumerRecord;
import io.varve.client.Delivery;
import io.varve.client.ProducerRecord;
import io.varve.client.VarveException;
import io.varve.client.errors.InvalidRecordStateException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class MockQueueConsumerTest {
    private final MockQueueConsumer<String, String> queue = new MockQueueConsumer<>();

    @Test
    void shouldAcceptRetryAndDeadLetterAsAListeningWorkerDoes() {
        queue.deliveryLimit(3).backoff(Duration.ZERO);
        List.of("good", "flaky", "broken", "invalid").forEach(value -> queue.add("jobs", null, value));

        int deliveries = queue.process(delivery -> {
            String value = delivery.record().value();
            if (value.equals("broken") || (value.equals("flaky") && delivery.deliveryCount() == 1)) {
                throw new IOException("failed");
            } else if (value.equals("invalid")) {
                delivery.reject("no address");
            }
        });

        assertThat(deliveries).isEqualTo(7);
        assertThat(queue.accepted()).extracting(ConsumerRecord::value).containsExactly("good", "flaky");
        assertThat(queue.deadLetters())
                .extracting(dead -> dead.record().offset() + " " + dead.deliveryCount() + " " + dead.reason())
                .containsExactly("2 3 java.io.IOException: failed", "3 1 no address");
    }

    @Test
    void shouldHoldBackDelayedRecordsUntilTheTestAdvancesTheTime() {
        queue.add(
                ProducerRecord.of("jobs", "k", "later").deliverAt(Instant.now().plus(Duration.ofHours(1))));
        queue.advance(Duration.ofMinutes(50));
        assertThat(queue.receive(1, Duration.ZERO)).isEmpty();

        queue.advance(Duration.ofMinutes(11));
        queue.receive(1, Duration.ZERO).get(0).retryAfter(Duration.ofSeconds(5));
        assertThat(queue.receive(1, Duration.ZERO)).isEmpty();

        queue.advance(Duration.ofSeconds(5));
        assertThat(queue.receive(1, Duration.ZERO))
                .extracting(Delivery::deliveryCount)
                .containsExactly(2);
    }

    @Test
    void shouldRefuseTheAcknowledgementOfALockThatHasPassedToAnotherDelivery() {
        queue.add("jobs", null, "renewed");
        queue.add("jobs", null, "expired");
        List<Delivery<String, String>> deliveries = queue.receive(2, Duration.ZERO);
        queue.advance(Duration.ofSeconds(20));
        deliveries.get(0).renew();
        queue.advance(Duration.ofSeconds(20));
        assertThat(queue.receive(2, Duration.ZERO)).hasSize(1);

        assertThat(deliveries.get(0).ack())
                .isCompleted()
                .isSameAs(deliveries.get(0).ack());
        assertThatThrownBy(deliveries.get(0)::release).hasMessageContaining("already settled with accept");
        assertThatThrownBy(deliveries.get(1).ack()::join).hasCauseInstanceOf(InvalidRecordStateException.class);
        assertThat(queue.unfinished()).extracting(ConsumerRecord::value).containsExactly("expired");
    }

    @Test
    void shouldTakeALateAcceptOfAWaitingRecordButNoOtherDecisionAndNoneAfterClosing() {
        List.of("accepted", "rejected", "left").forEach(value -> queue.add("jobs", null, value));
        List<Delivery<String, String>> deliveries = queue.receive(3, Duration.ZERO);
        queue.advance(Duration.ofMinutes(1));

        deliveries.get(0).ack().join();
        assertThatThrownBy(deliveries.get(1).reject("")::join).hasCauseInstanceOf(InvalidRecordStateException.class);
        queue.close();
        assertThatThrownBy(deliveries.get(2).ack()::join).hasMessageContaining("was closed");

        assertThat(queue.accepted()).extracting(ConsumerRecord::value).containsExactly("accepted");
    }

    @Test
    void shouldRenewTheLockOfASlowHandlerAndReleaseItsRecordAfterAnError() {
        queue.add("jobs", null, "a");

        assertThatThrownBy(() -> queue.process(delivery -> {
                    queue.advance(Duration.ofMinutes(10));
                    assertThat(queue.receive(1, Duration.ZERO)).isEmpty();
                    throw new NoClassDefFoundError("Mailer");
                }))
                .isInstanceOf(NoClassDefFoundError.class);

        assertThat(queue.receive(1, Duration.ZERO)).as("during the back-off").isEmpty();
        queue.advance(Duration.ofSeconds(1));

        assertThat(queue.receive(1, Duration.ZERO))
                .extracting(Delivery::deliveryCount)
                .containsExactly(2);
    }

    @Test
    void shouldDeliverARecordAfterAdvancingByExactlyItsDelay() {
        Duration delay = Duration.ofHours(1);
        for (int i = 0; i < 100; i++) {
            queue.add(
                    ProducerRecord.of("jobs", "k", "v").deliverAt(Instant.now().plus(delay)));
        }

        queue.advance(delay);

        assertThat(queue.receive(100, Duration.ZERO)).hasSize(100);
    }

    @Test
    void shouldWakeABlockedReceiveAndReportInjectedFailures() {
        CompletableFuture<List<Delivery<String, String>>> blocked =
                CompletableFuture.supplyAsync(() -> queue.receive(1, Duration.ofMinutes(5)));
        queue.add("jobs", null, "a");
        VarveException timeout = MockErrors.timeout();
        queue.failNextAcknowledgement(timeout);

        assertThatThrownBy(blocked.join().get(0).ack()::join).hasCause(timeout);
        assertThat(queue.accepted()).isEmpty();
        queue.failNextReceive(timeout);
        assertThatThrownBy(() -> queue.receive(1, Duration.ZERO)).isSameAs(timeout);
        queue.close();
        assertThatThrownBy(() -> queue.receive(1, Duration.ZERO)).hasMessage("the consumer is closed");
    }
}
