// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.errors.InterruptException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SubscriptionEndTest extends GroupFixture {
    SubscriptionEndTest() {
        super(1);
    }

    @Test
    void shouldThrowTheListenersFailureToTheThreadThatWaits() {
        send(0, "a");
        Exception unchecked = new IllegalStateException("no stock");
        Exception checked = new IOException("no disk");

        assertThatThrownBy(failingWith(unchecked)::await).isSameAs(unchecked);
        assertThatThrownBy(failingWith(checked)::await)
                .isInstanceOf(CompletionException.class)
                .hasCause(checked);
    }

    @Test
    void shouldKeepRunningWhenTheWaitingThreadIsInterrupted() {
        Subscription subscription = client.queueConsumer().group("q").listen("t", delivery -> {});
        Thread.currentThread().interrupt();

        assertThatThrownBy(subscription::await).isInstanceOf(InterruptException.class);

        assertThat(Thread.interrupted()).isTrue();
        assertThat(subscription.ended()).isNotDone();
    }

    @Test
    void shouldLetARunningListenerSendWhileTheClientIsClosed() throws InterruptedException {
        cluster.createTopic("out", 1);
        send(0, "a");
        // With this many, closing in an arbitrary order would almost always close one before the subscription.
        List<Producer<byte[], byte[]>> producers =
                Stream.generate(() -> client.producer().build()).limit(20).toList();
        Thread closer = new Thread(client::close);
        Subscription subscription = consumer().listen("t", record -> {
            closer.start();
            await().until(() -> Stream.of(closer.getStackTrace())
                    .anyMatch(frame -> frame.getClassName().endsWith("Subscription")));
            producers.forEach(output -> output.sendSync(ProducerRecord.of("out", new byte[1])));
        });

        subscription.await();
        closer.join();

        assertThat(coordinator.committed("g", T0)).isEqualTo(1);
    }

    private Subscription failingWith(Exception failure) {
        return consumer().listen("t", record -> {
            throw failure;
        });
    }
}
