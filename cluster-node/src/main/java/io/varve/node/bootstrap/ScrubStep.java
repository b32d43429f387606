// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.node.config.ScrubConfig;
import io.varve.node.feature.NodeStep;
import io.varve.node.metrics.NodeGauges;
import io.varve.node.upkeep.Job;
import io.varve.node.upkeep.JobScheduler;
import io.varve.node.upkeep.Scrubber;
import io.varve.replication.MissingSnapshots;
import io.varve.storage.LogId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Runs the scrubber, which rereads stored data to detect corruption. */
final class ScrubStep implements NodeStep {

    private static final Duration FIRST_DELAY = Duration.ofMinutes(1);

    private final NodeContext node;
    private final CoreSteps base;
    private @Nullable Scrubber scrubber;

    ScrubStep(NodeContext node) {
        this.node = node;
        this.base = node.base;
    }

    @Override
    public String name() {
        return "scrub";
    }

    @Override
    public void start() {
        ScrubConfig config = base.config().storage().scrub();
        LongSupplier rate = () -> ClusterConfigs.of(base.image())
                .number(base.nodeId(), ClusterConfigCatalog.SCRUB_RATE, config.bytesPerSecond());
        Scrubber starting = new Scrubber(
                base.data().directory(),
                config,
                this::addSnapshot,
                node.health(),
                base.threads().clock().instants());
        scrubber = starting;
        new NodeGauges(node.metrics().registry()).bindScrub(starting);
        Duration first = config.interval().compareTo(FIRST_DELAY) < 0 ? config.interval() : FIRST_DELAY;
        base.threads().maintenance().add(starting, Job.Kind.SCRUB, new JobScheduler.Rate(rate), first);
    }

    private CompletableFuture<Optional<MissingSnapshots.Added>> addSnapshot(LogId log, long fromOffset) {
        return Optional.ofNullable(node.replica(log.topicId(), log.partition()))
                .map(replica -> replica.addMissingSnapshot(fromOffset))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }

    @Override
    public void stop() {
        if (scrubber != null) {
            base.threads().stopJobs(List.of(scrubber));
        }
    }
}
