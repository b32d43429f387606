// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Sends records while the producer has no metadata of their topic, and no node answers. */
@Timeout(60)
class FirstSendTest extends NodeFixture {
    FirstSendTest() {
        super(builder -> builder.requestTimeout(Duration.ofMillis(200)));
    }

    @BeforeEach
    void freeze() {
        node.createTopic("t", 1);
        node.freeze();
    }

    @Test
    void shouldDeliverInOrderAfterAnOutageLongerThanTheRequestTimeout() {
        try (var producer = producer().build()) {
            for (String value : new String[] {"a", "b", "c"}) {
                producer.send(ProducerRecord.of("t", value));
                assertThatThrownBy(() -> producer.partitionsFor("t")).hasMessageContaining("cannot reach");
            }
            node.thaw();
            producer.flush();

            assertThat(node.required("t").log(0).values()).containsExactly("a", "b", "c");
        }
    }

    @Test
    void shouldFailWithTheCauseAndFreeTheMemoryAfterTheDeliveryTimeout() {
        try (var producer = producer().deliveryTimeout(Duration.ofMillis(500)).build()) {
            assertThatThrownBy(() -> producer.sendSync(ProducerRecord.of("t", "a")))
                    .hasMessageContaining("cannot reach " + node.address())
                    .isInstanceOfSatisfying(
                            VarveException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
            assertThat(producer.metrics().bufferedBytes()).isZero();
        }
    }

    @Test
    void shouldEndAFlushAlthoughAnotherThreadKeepsSending() {
        var producer = producer().deliveryTimeout(Duration.ofMillis(500)).build();
        var first = producer.send(ProducerRecord.of("t", "first"));
        var flush = CompletableFuture.runAsync(producer::flush);

        await().until(() -> {
            producer.send(ProducerRecord.of("t", "later"), (stored, error) -> {});
            return flush.isDone();
        });

        assertThat(flush).isCompleted();
        assertThat(first).isCompletedExceptionally();
        producer.close(Duration.ZERO);
    }
}
