// SPDX-License-Identifier: Apache-2.0
package io.varve.node.clock;

import io.varve.loop.Loop;
import io.varve.metadata.runtime.RepeatedTask;
import io.varve.metadata.runtime.TaskWatch;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Samples the voters' clocks, and publishes the readings of {@link ClusterTime}. Nothing that it calls may block. <i>Confined to its loop.</i> */
public final class ClockLoop {
    private static final Duration TICK = Duration.ofMillis(250);
    private static final long SAMPLE_INTERVAL_NANOS = 900_000_000L;

    private final int self;
    private final Loop loop;
    private final ClusterClock clock;
    private final ClusterTime time;
    private final Host host;
    private final Map<Integer, Long> askedNanos = new HashMap<>();

    /** The rest of the node. Its methods are called on the loop. */
    public interface Host {
        /** Returns the nodes whose clocks count, or none while the metadata is too old to tell. */
        Set<Integer> voters();

        /** Asks a voter for {@link ClusterClock#sample}. The future must fail after a timeout. */
        CompletableFuture<ClusterTime.Sample> sample(int voter);

        /**
         * Is called after each new reading.
         *
         * @param stepMillis how far cluster time has moved besides the time that has passed
         */
        void ticked(ClockReading reading, long stepMillis);
    }

    private ClockLoop(int self, Loop loop, ClusterClock clock, ClusterTime.Stored stored, Host host) {
        this.self = self;
        this.loop = loop;
        this.clock = clock;
        this.time = new ClusterTime(self, stored, clock.nanoTime());
        this.host = host;
    }

    /** Runs until the loop is closed. */
    public static void start(
            int self, Loop loop, ClusterClock clock, ClusterTime.Stored stored, Host host, TaskWatch watch) {
        var started = new ClockLoop(self, loop, clock, stored, host);
        clock.publish(started.time.reading());
        loop.post(started::tick);
        RepeatedTask.start(loop, "comparing clocks", TICK, watch, started::tick);
    }

    private void tick() {
        Set<Integer> voters = host.voters();
        update(voters);
        long now = clock.nanoTime();
        askedNanos.keySet().retainAll(voters);
        for (int voter : voters) {
            Long asked = askedNanos.get(voter);
            boolean isDue = asked == null || now - asked >= SAMPLE_INTERVAL_NANOS;
            if (voter != self && (isDue || !time.reading().isSettled())) {
                askedNanos.put(voter, now);
                var unused = host.sample(voter).thenAccept(sample -> loop.post(() -> received(voter, sample, now)));
            }
        }
    }

    private void received(int voter, ClusterTime.Sample sample, long sentNanos) {
        time.onSample(voter, sample, sentNanos, clock.nanoTime());
        if (!time.reading().isSettled()) { // The node's start is waiting.
            update(host.voters());
        }
    }

    private void update(Set<Integer> voters) {
        long before = clock.nanoTime();
        long localMillis = clock.local().currentTimeMillis();
        long now = clock.nanoTime();
        if (now - before > TICK.toNanos() / 5) { // A pause between both clocks' readings would look like a step.
            return;
        }
        long expected = time.reading().millisAt(now);
        ClockReading reading = time.tick(voters, localMillis, now);
        clock.publish(reading);
        host.ticked(reading, expected == 0 ? 0 : reading.millisAt(now) - expected);
    }
}
