// SPDX-License-Identifier: Apache-2.0
package io.varve.node.clock;

import io.varve.loop.Ages;
import io.varve.loop.LoopClock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/** The one clock of a node (K1). Until {@link ClockLoop} publishes a reading, it shows the local time, and nothing ages. <i>Thread-safe.</i> */
public final class ClusterClock implements LoopClock {
    private final LoopClock local;
    private volatile ClockReading reading; // volatile: written by the clock's loop, read by every thread

    public ClusterClock(LoopClock local) {
        this.local = local;
        this.reading = new ClockReading(0, local.nanoTime(), List.of(), 0, false, null);
    }

    @Override
    public long nanoTime() {
        return local.nanoTime();
    }

    @Override
    public long currentTimeMillis() {
        return reading.now(local.currentTimeMillis(), local.nanoTime());
    }

    @Override
    public Ages ages() {
        return reading.ages(local.currentTimeMillis(), local.nanoTime());
    }

    @Override
    public long nearestMillis(long timestampMillis) {
        return reading.nearest(timestampMillis, local.currentTimeMillis(), local.nanoTime());
    }

    public InstantSource instants() {
        return () -> Instant.ofEpochMilli(currentTimeMillis());
    }

    /** Returns how far the local clock is ahead of the cluster time. */
    public long offsetMillis() {
        return reading.offsetMillis(local.currentTimeMillis(), local.nanoTime());
    }

    /** Returns this node's answer to another node's request. */
    public ClusterTime.Sample sample() {
        return ClusterTime.Sample.of(reading, local.currentTimeMillis(), local.nanoTime());
    }

    public ClockReading reading() {
        return reading;
    }

    LoopClock local() {
        return local;
    }

    void publish(ClockReading next) {
        reading = next;
    }
}
