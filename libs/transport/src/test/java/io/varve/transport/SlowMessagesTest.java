// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SlowMessagesTest {
    private long millis;

    @Test
    void onlyAMessageThatKeepsArrivingIsReported() {
        List<Long> reported = new ArrayList<>();
        SlowMessages tracer = new SlowMessages(() -> millis * 1_000_000);
        tracer.filterContext(Context.ROOT).run(() -> SlowMessages.watch(() -> reported.add(millis)));

        for (millis = 5_000; millis <= 5_700; millis += 100) {
            if (millis == 5_000) {
                tracer.inboundMessage(0);
            }
            tracer.inboundWireSize(1_000);
        }

        assertThat(reported).containsExactly(5_300L, 5_600L);
    }
}
