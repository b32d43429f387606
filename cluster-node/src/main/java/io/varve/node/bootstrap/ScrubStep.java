// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.node.config.ScrubConfig;
import io.varve.node.feature.NodeStep;
import io.varve.node.metrics.NodeGauges;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.upkeep.Scrubber;
import io.varve.replication.BackgroundPace;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Runs the scrubber, which rereads stored data to detect corruption, on its own background thread. */
final class ScrubStep implements NodeStep {

    private static final long STOP_SECONDS = 10;

    private final ScrubConfig config;
    private final CoreSteps base;
    private final NodeMetrics metrics;
    private final BackgroundPace pace;
    private final SteadyTimer timer;

    ScrubStep(CoreSteps base, NodeMetrics metrics) {
        this.timer = new SteadyTimer("scrub", base.threads().tasks());
        this.pace = base.threads().pace();
        this.config = base.config().storage().scrub();
        this.base = base;
        this.metrics = metrics;
    }

    @Override
    public String name() {
        return "scrub";
    }

    @Override
    public void start() {
        LongSupplier rate = () -> ClusterConfigs.of(base.image())
                .number(base.nodeId(), ClusterConfigCatalog.SCRUB_RATE, config.bytesPerSecond());
        Scrubber scrubber = new Scrubber(base.data().directory(), config, rate, pace);
        new NodeGauges(metrics.registry()).bindScrub(scrubber);
        scrubber.start(timer);
    }

    /** Stops without an interrupt, which would close the file channel that the thread is using. */
    @Override
    public void stop() throws InterruptedException {
        timer.shutdown();
        timer.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
    }
}
