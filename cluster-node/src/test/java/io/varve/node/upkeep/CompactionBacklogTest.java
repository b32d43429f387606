// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.varve.loop.Ages;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CompactionBacklogTest {

    private final CompactionBacklog backlog = new CompactionBacklog(0);
    private long sizeBytes = 1L << 40;
    private long nowNanos;

    private final PartitionLog log = (PartitionLog) Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {PartitionLog.class},
            (proxy, method, arguments) -> switch (method.getName()) {
                case "id" -> new LogId(new UUID(1, 1), 0);
                case "hashCode" -> 1;
                default -> sizeBytes;
            });

    private void run(int seconds, long growthPerSecond) {
        for (int second = 0; second < seconds; second++) {
            sizeBytes += growthPerSecond;
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            backlog.survey(Map.of(log, 0L), Ages.UNKNOWN, nowNanos);
        }
    }

    @Test
    void shouldLeaveABacklogThatDoesNotGrowToTheSharedPace() {
        run(10, -1_000_000);

        assertThat(backlog.bytes()).isEqualTo(sizeBytes);
        assertThat(backlog.neededBytesPerSecond()).isZero();
    }

    @Test
    void shouldNeedARateThatOutrunsTheProducers() {
        run(60, 1_000_000);

        assertThat(backlog.neededBytesPerSecond()).isCloseTo(6e6, withinPercentage(1));
    }
}
