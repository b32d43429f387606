// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The advice for a node that the controller has marked as stalled or slow. */
@Tag("release")
class MarkedNodeAdviceIT extends ThreeNodes {
    @Override
    Map<String, Object> settings() {
        return Map.of();
    }

    @Test
    @FollowsAdvice("BROKER_STALLED")
    void shouldRejoinOnceItsDiskWorks() throws IOException {
        disks.of(victim).freeze();
        try {
            operator.awaitProblem("BROKER_STALLED", "check the disk of node " + victim);
        } finally {
            disks.of(victim).thaw();
        }

        operator.awaitHealthy();
    }

    @Test
    @FollowsAdvice("BROKER_SLOW")
    void shouldRejoinOnceItsNetworkIsFast() {
        network.delay(route -> !route.isRaft() && route.touches(victim));

        operator.awaitProblem("BROKER_SLOW", "check the network of node " + victim);
        network.reconnect();

        operator.awaitHealthy();
    }
}
