// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.transport.EventLoops;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NetworkLoopTest {

    private final List<String> happened = new CopyOnWriteArrayList<>();

    /** Netty runs scheduled tasks right after it has polled its sockets. */
    @Test
    void shouldLetSocketsHaveTheirTurnAfterALongOne() {
        try (EventLoops network = EventLoops.open("test", 1)) {
            NetworkLoop loop = (NetworkLoop) NetworkLoop.factory(network).open("loop", () -> {});

            loop.post(() -> {
                var unused = loop.eventLoop().schedule(() -> happened.add("sockets"), 0, TimeUnit.NANOSECONDS);
                longTurnWithABacklog(loop);
            });

            await().until(() -> happened.size() == 2);
            assertThat(happened).containsExactly("sockets", "backlog");
        }
    }

    @Test
    void shouldRunTheBacklogWhenTheThreadEndsAfterALongTurn() {
        try (EventLoops network = EventLoops.open("test", 1)) {
            NetworkLoop loop = (NetworkLoop) NetworkLoop.factory(network).open("loop", () -> {});

            loop.post(() -> {
                loop.eventLoop().execute(() -> {
                    var unused = loop.eventLoop().shutdownGracefully(0, 0, TimeUnit.SECONDS);
                });
                longTurnWithABacklog(loop);
            });

            await().until(() -> happened.contains("backlog"));
        }
    }

    private void longTurnWithABacklog(NetworkLoop loop) {
        for (int i = 0; i < NetworkLoop.TURN_EVENTS; i++) {
            loop.post(() -> {});
        }
        loop.post(() -> happened.add("backlog"));
        while (System.nanoTime() - loop.nowNanos() < NetworkLoop.MAX_BUSY_NANOS) {
            Thread.onSpinWait();
        }
    }
}
