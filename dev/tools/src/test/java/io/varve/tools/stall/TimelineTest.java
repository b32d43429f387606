// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.stall;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

class TimelineTest {
    private long now;
    private final Timeline timeline = new Timeline("orders", () -> now);

    @Test
    void shouldCountAMissingDeliveryAsAPauseUntilNow() {
        int prompt = timeline.next();
        int missing = timeline.next();
        now = 500;
        timeline.completed(prompt, null);
        timeline.completed(missing, null);
        timeline.delivered(prompt);
        now = 9_000;
        timeline.delivered(prompt);

        assertThat(timeline.figures(0, 0, 1))
                .isEqualTo(Map.of("ack", 0.5, "delivery", 9.0, "failed", 0, "prompt", 0.5));
        assertThat(timeline.pending(now)).isEqualTo(1);
    }

    @Test
    void shouldReportLostAndDuplicatedRecordsButNotFailedOnes() {
        timeline.completed(timeline.next(), null);
        timeline.completed(timeline.next(), null);
        timeline.completed(timeline.next(), new IllegalStateException("timed out"));
        timeline.stored(1);
        timeline.stored(1);

        assertThatThrownBy(timeline::requireStoredOnce)
                .hasMessageContainingAll("lost, such as [0]", "duplicated, such as [1]");
    }
}
