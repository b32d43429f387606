// SPDX-License-Identifier: Apache-2.0
package io.varve.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.Subscription;
import io.varve.client.SubscriptionStats;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class VarveListenersTest {
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final VarveListeners listeners = new VarveListeners(true, Duration.ofSeconds(5));

    @AfterEach
    void stop() {
        listeners.stop();
    }

    @Test
    void shouldDrainBeforeItClosesAndSubscribeAgainAfterARestart() {
        listeners.register("billing", FakeSubscription::new);

        listeners.start();
        listeners.start("billing");
        listeners.stop();
        assertThat(listeners.isRunning()).isFalse();
        listeners.start();

        assertThat(events).containsExactly("open", "drain PT5S", "close", "open");
    }

    @Test
    void shouldReportAFailureUntilTheListenerIsStartedAgain() {
        listeners.register("billing", FakeSubscription::new);
        listeners.start();
        var failure = new IllegalStateException("no price");

        listeners.subscription("billing").orElseThrow().ended().completeExceptionally(failure);

        assertThat(listeners.failure("billing")).containsSame(failure);
        listeners.start("billing");
        assertThat(listeners.failure("billing")).isEmpty();
    }

    @Test
    void shouldRefuseAnUnknownAndADuplicateId() {
        listeners.register("billing", FakeSubscription::new);

        assertThatThrownBy(() -> listeners.start("biling"))
                .hasMessage("no listener has the id 'biling': use one of [billing]");
        assertThatThrownBy(() -> listeners.register("billing", FakeSubscription::new))
                .hasMessageContaining("two listeners have the id 'billing'");
    }

    private final class FakeSubscription implements Subscription {
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        FakeSubscription() {
            events.add("open");
        }

        @Override
        public boolean isPaused() {
            return false;
        }

        @Override
        public Optional<String> blockedBy() {
            return Optional.empty();
        }

        @Override
        public void pause() {}

        @Override
        public void resume() {}

        @Override
        public boolean drain(Duration timeout) {
            return events.add("drain " + timeout);
        }

        @Override
        public SubscriptionStats stats() {
            return new SubscriptionStats(0, 0, 0, 0, 0);
        }

        @Override
        public CompletableFuture<Void> ended() {
            return ended;
        }

        @Override
        public void close() {
            events.add("close");
            ended.complete(null);
        }
    }
}
