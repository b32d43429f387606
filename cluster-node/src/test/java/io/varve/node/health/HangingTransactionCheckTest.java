// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HangingTransactionCheckTest {
    @Test
    void shouldWarnFromFiveMinutesAfterTheLongestTimeoutUntilTheTransactionEnds() {
        NodeHealth health = new NodeHealth();
        var check = new HangingTransactionCheck(health, Duration.ofMinutes(1));
        Map<String, Long> open = Map.of("orders:0", 1_000L, "orders:3", 0L, "orders:4", 300_000L);

        check.update(open, 360_000);
        assertThat(health.warnings()).isEmpty();

        check.update(open, 400_000);
        assertThat(health.warnings()).singleElement().satisfies(warning -> {
            assertThat(warning.reason()).isEqualTo("HANGING_TRANSACTION");
            assertThat(warning.message()).contains("orders:3 for 400 s", "timeout is 60 s", "2 partitions");
        });
        assertThat(health.isReady()).isTrue();

        check.update(Map.of(), 400_000);
        assertThat(health.warnings()).isEmpty();
    }
}
