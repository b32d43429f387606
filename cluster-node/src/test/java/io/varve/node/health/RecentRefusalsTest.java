// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.health.RecentRefusals.Kind;
import io.varve.proto.v1.ClusterProblem;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RecentRefusalsTest {
    private final AtomicLong nanos = new AtomicLong();
    private final List<String> lines = new ArrayList<>();
    private final RecentRefusals refusals = new RecentRefusals(2, nanos::get, lines::add);

    @Test
    void shouldCountEveryRefusalAndLogEachKindOnceInAnInterval() {
        refusals.report(Kind.MQTT_PACKET_TOO_LARGE, 1, "first");
        refusals.report(Kind.MQTT_PACKET_TOO_LARGE, 1, "second");
        refusals.report(Kind.MQTT_RETAINED_LIMIT, 1, "other");
        assertThat(lines).hasSize(2);

        nanos.addAndGet(RecentRefusals.LOG_INTERVAL.toNanos());
        refusals.report(Kind.MQTT_PACKET_TOO_LARGE, 1, "of the client a\nb");
        assertThat(lines).hasSize(3);
        assertThat(refusals.notices().get(0).getMessage())
                .isEqualTo("node 2 has refused MQTT packets (3 so far), most recently of the client a\\u000ab");
    }

    @Test
    void shouldForgetAKindThatHasNotOccurredForAWhile() {
        refusals.remember(Kind.BATCH_TOO_LARGE, 1, "old");
        nanos.addAndGet(RecentRefusals.REMEMBERED.toNanos() - 1);
        refusals.follower(Kind.CONNECTIONS_PER_ADDRESS, () -> 1, "new").run();
        refusals.follower(Kind.MQTT_CONNECTION_REFUSED, () -> 0, "none").run();
        nanos.incrementAndGet();

        assertThat(refusals.notices()).extracting(ClusterProblem::getReason).containsExactly("CONNECTIONS_PER_ADDRESS");
        assertThat(lines).isEmpty();
    }
}
