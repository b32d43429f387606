// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Loop;
import io.varve.node.push.PeerTransport;
import io.varve.replication.link.PeerFrame;
import io.varve.replication.protocol.LinkId;
import io.varve.replication.protocol.PeerStream;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class TimedPeersTest {
    private static final long SECOND = 1_000_000_000;

    private final List<PeerTransport.Events> streams = new ArrayList<>();
    private long now;
    private final Loop loop = fake(Loop.class, arguments -> now);
    private final TimedPeers peers = new TimedPeers(fake(PeerTransport.class, arguments -> {
        streams.add((PeerTransport.Events) arguments[4]);
        return null;
    }));

    @Test
    void shouldReportTheWaitOfOneSilentStreamWhileOtherLinksRespond() { // P64
        dial(2);
        now = 5 * SECOND;

        streams.stream().skip(1).forEach(TimedPeersTest::respond);
        assertThat(peers.waitNanos(now).get(2)).isGreaterThan(4 * SECOND);

        respond(streams.getFirst());
        assertThat(peers.waitNanos(now).get(2)).isZero();
    }

    @Test
    void shouldKeepAWaitWhenTheNumberOfLinksChangesAndForgetTheClosedLinks() {
        dial(4);
        now = 5 * SECOND;

        dial(1);
        assertThat(peers.waitNanos(now).get(2)).isGreaterThan(4 * SECOND);

        streams.forEach(TimedPeersTest::respond);
        assertThat(peers.waitNanos(now).get(2)).isZero();
    }

    private void dial(int links) {
        streams.clear();
        for (int number = 0; number < links; number++) {
            for (PeerStream kind : PeerStream.values()) {
                peers.dial(loop, new LinkId(2, number, links), kind, 1, fake(PeerTransport.Events.class, any -> null));
            }
        }
    }

    private static void respond(PeerTransport.Events stream) {
        stream.onFrame(null, new PeerFrame.PulseAnswer(0));
    }

    private static <T> T fake(Class<T> type, Function<Object[], Object> answer) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> answer.apply(arguments)));
    }
}
