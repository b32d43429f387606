// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.node.config.ScrubConfig;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.NodeHealth;
import io.varve.node.metrics.NodeGauges;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.partition.PartitionTable;
import io.varve.node.upkeep.Scrubber;
import io.varve.replication.BackgroundPace;
import io.varve.replication.MissingSnapshots;
import io.varve.storage.LogId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the scrubber, which rereads stored data to detect corruption, on its own background thread. */
final class ScrubStep implements NodeStep {

    private static final long STOP_SECONDS = 10;

    private final ScrubConfig config;
    private final CoreSteps base;
    private final NodeMetrics metrics;
    private final BackgroundPace pace;
    private final SteadyTimer timer;
    private final Supplier<PartitionTable> partitions;
    private final NodeHealth health;
    private @Nullable Scrubber scrubber;

    ScrubStep(CoreSteps base, Supplier<PartitionTable> partitions, NodeHealth health, NodeMetrics metrics) {
        this.partitions = partitions;
        this.health = health;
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
        Scrubber starting = new Scrubber(
                base.data().directory(),
                config,
                rate,
                pace,
                this::addSnapshot,
                health,
                base.threads().clock().instants());
        scrubber = starting;
        new NodeGauges(metrics.registry()).bindScrub(starting);
        starting.start(timer);
    }

    private CompletableFuture<Optional<MissingSnapshots.Added>> addSnapshot(LogId log, long fromOffset) {
        return partitions
                .get()
                .find(log.topicId(), log.partition())
                .map(hosted -> hosted.partition().addMissingSnapshot(fromOffset))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }

    /** Stops without an interrupt, which would close the file channel that the thread is using. */
    @Override
    public void stop() throws InterruptedException {
        timer.shutdown();
        Scrubber running = scrubber;
        if (timer.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS) && running != null) {
            running.savePosition();
        }
    }
}
