// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.security.Caller;
import io.varve.memory.StateMemory;
import io.varve.replication.producer.ProducerMemory;
import io.varve.replication.producer.ProducerStates;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ProducerIdThrottleTest {
    private final Queue<Runnable> timers = new ArrayDeque<>();
    private final Caller caller = Caller.cluster().during("", "", Duration.ofHours(1));
    private long nowMillis = 1_000_000;

    @Test
    void shouldDelayTheCauseOfTheTurnoverUntilItsProducersAreIdle() {
        assertThat(waitedMillis(filledBy(caller.applicationHash(), Duration.ofSeconds(5))))
                .isBetween(5_000L, 5_100L);
    }

    @Test
    void shouldAnswerBeforeTheTimeoutIfNoProducerBecomesIdle() {
        assertThat(waitedMillis(filledBy(caller.applicationHash(), Duration.ofHours(1))))
                .isBetween(20_000L, Caller.DEFAULT_TIMEOUT.toMillis() - 1);
    }

    @Test
    void shouldNotDelayAnotherApplication() {
        assertThat(waitedMillis(filledBy(caller.applicationHash() + 1, Duration.ofHours(1))))
                .isZero();
    }

    private ProducerIdThrottle filledBy(int client, Duration minIdle) {
        ProducerMemory memory = ProducerMemory.of(new StateMemory(256 << 10), minIdle);
        ProducerStates states = new ProducerStates();
        states.chargeTo(memory, "orders", false);
        for (long id = 0; states.refusal(id, client, nowMillis) == null; id++) {
            states.append(id, (short) 0, 0, 1, id, nowMillis);
            states.settle(id + 1, nowMillis);
        }
        return new ProducerIdThrottle(
                memory, () -> Instant.ofEpochMilli(nowMillis), (task, millis) -> timers.add(task));
    }

    private long waitedMillis(ProducerIdThrottle throttle) {
        long began = nowMillis;
        CompletableFuture<Void> turn = throttle.turn(caller);
        while (!turn.isDone()) {
            nowMillis += ProducerIdThrottle.PAUSE_MILLIS;
            timers.remove().run();
        }
        return nowMillis - began;
    }
}
