// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class NetworkLagTest {
    private final Queue<Runnable> busy = new ArrayDeque<>();
    private long nowNanos;
    private final NetworkLag lag = new NetworkLag(List.of(Runnable::run, busy::add), () -> nowNanos);

    @Test
    void theLagIsThatOfTheSlowestThreadUntilAProbeIsPrompt() {
        assertThat(lag.getAsLong()).isZero();
        nowNanos = 300;
        assertThat(lag.getAsLong()).isEqualTo(300);
        busy.remove().run();
        nowNanos = 400;
        assertThat(lag.getAsLong()).isEqualTo(300);
        busy.remove().run();
        nowNanos = 500;
        assertThat(lag.getAsLong()).isZero();
    }
}
