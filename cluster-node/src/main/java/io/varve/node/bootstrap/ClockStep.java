// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.loop.Loop;
import io.varve.loop.LoopThread;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.clock.ClockFiles;
import io.varve.node.clock.ClockLoop;
import io.varve.node.clock.ClockReading;
import io.varve.node.clock.ClockReports;
import io.varve.node.clock.ClusterClock;
import io.varve.node.clock.ClusterTime;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.NodeHealth;
import io.varve.node.peer.GrpcClocks;
import io.varve.storage.file.RealFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sets the node's clock from those of the voters, before anything is stamped with it, and stores it. */
final class ClockStep implements NodeStep, ClockLoop.Host {
    private static final Logger LOG = LoggerFactory.getLogger(ClockStep.class);
    private static final long FIRST_RANGE_SECONDS = 5;
    private static final Duration STORE_CHECK = Duration.ofMillis(500);

    /** After a kill, the time since the last write is a gap. The first write is early, so that frequent kills cannot stop all aging (H22). */
    private static final Duration STORE_INTERVAL = Duration.ofSeconds(30);

    private static final Duration FIRST_STORE = Duration.ofSeconds(3);

    private final CoreSteps base;
    private final ClusterClock clock;
    private final ClockReports reports;
    private final ClockFiles files;
    private final CountDownLatch settled = new CountDownLatch(1);
    private final SteadyTimer timer; // It has a thread of its own, because it waits for the disk.
    private @Nullable GrpcClocks peers;
    private @Nullable Loop loop;
    private volatile boolean hasStepped; // volatile: set by the loop, cleared by the timer

    ClockStep(CoreSteps base, NodeHealth health) {
        this.base = base;
        this.clock = base.threads().clock();
        this.reports = new ClockReports(health);
        this.files = new ClockFiles(new RealFiles(), base.config().storage().directory());
        this.timer = new SteadyTimer("clock-file", base.threads().tasks());
    }

    @Override
    public String name() {
        return "clock";
    }

    @Override
    public void start() throws IOException, InterruptedException {
        TaskWatch tasks = base.threads().tasks();
        peers = new GrpcClocks(
                base.data().directory().identity().clusterId(), base.peers().channels());
        loop = LoopThread.factory().open("clock", () -> {}, failure -> tasks.broke("clock", failure));
        ClockLoop.start(base.nodeId(), loop, clock, files.load(), this, tasks);
        base.serve(peers.service(clock::sample));
        if (!settled.await(FIRST_RANGE_SECONDS, TimeUnit.SECONDS)) { // K4
            LOG.warn("no majority of the voters has told the time yet; nothing expires on this node until then");
        }
        timer.every("storing the clock", FIRST_STORE, STORE_INTERVAL, this::store);
        timer.every("storing a step of the clock", STORE_CHECK, () -> {
            if (hasStepped) {
                store();
            }
        });
    }

    @Override
    public Set<Integer> voters() {
        return base.metadata().known().nodes();
    }

    @Override
    public CompletableFuture<ClusterTime.Sample> sample(int voter) {
        return Objects.requireNonNull(peers).sample(voter);
    }

    @Override
    public void ticked(ClockReading reading, long stepMillis) {
        if (Math.abs(stepMillis) > FIRST_STORE.toMillis()) {
            hasStepped = true;
        }
        if (reading.isSettled()) {
            settled.countDown();
            reports.update(reading, stepMillis, clock.offsetMillis(), voters().contains(base.nodeId()));
        }
    }

    private void store() {
        hasStepped = false;
        ClockReading reading = clock.reading();
        try {
            if (reading.isSettled() && base.data().directory().failure().isEmpty()) { // P36
                files.store(reading);
            }
        } catch (IOException e) { // A restart before the next attempt only finds a longer gap.
            LOG.warn("could not store the cluster time: {}", e.toString());
        }
    }

    @Override
    public void stop() throws InterruptedException {
        timer.shutdown();
        if (loop != null) {
            loop.close();
            if (timer.awaitTermination(FIRST_RANGE_SECONDS, TimeUnit.SECONDS)) {
                store();
            }
        }
    }
}
