// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class NetworkLagTest {
    private final Queue<Runnable> busy = new ArrayDeque<>();
    private long nowNanos;
    private final NetworkLag lag =
            new NetworkLag(List.of(Runnable::run, busy::add), Duration.ofNanos(100), () -> nowNanos);

    @Test
    void theNetworkIsLateUntilEveryThreadHasRunTheProbe() {
        assertThat(lag.getAsBoolean()).isFalse();
        assertThat(lag.getAsBoolean()).isTrue();
        busy.remove().run();
        assertThat(lag.getAsBoolean()).isFalse();
    }

    @Test
    void aStuckThreadStopsTheControllerOnlyForThreeSessions() {
        lag.getAsBoolean();
        nowNanos = 299;
        assertThat(lag.getAsBoolean()).isTrue();
        nowNanos = 300;
        assertThat(lag.getAsBoolean()).isFalse();
        assertThat(busy).hasSize(1);
    }
}
