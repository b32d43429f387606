// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.loop.LoopClock;
import io.varve.replication.producer.ProducerMemory;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Evicts idle producers when other state grows, and logs evictions within the retry window (P57). <i>Confined to the timer.</i> */
public final class ProducerEviction {
    public static final Duration INTERVAL = Duration.ofMillis(200);

    private static final Logger LOG = LoggerFactory.getLogger(ProducerEviction.class);
    private static final long WARNING_PAUSE_MILLIS = 60_000;

    private final ProducerMemory memory;
    private final LoopClock clock;
    private long reported;
    private long warnedAtMillis;

    public ProducerEviction(ProducerMemory memory, LoopClock clock) {
        this.memory = memory;
        this.clock = clock;
    }

    public void run() {
        long nowMillis = clock.currentTimeMillis();
        memory.aged(clock.ages());
        memory.tick(nowMillis);
        long early = memory.evictedEarly();
        if (early > reported && Math.abs(nowMillis - warnedAtMillis) >= WARNING_PAUSE_MILLIS) {
            LOG.warn(
                    "evicted {} producers before producer.min.idle.ms, because this node's replicas have more than fit"
                            + " into state.memory.bytes, so their retries can be stored twice; give the node more memory"
                            + " with VARVE_MEMORY",
                    early - reported);
            reported = early;
            warnedAtMillis = nowMillis;
        }
    }
}
