// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.loop.LoopClock;
import io.varve.memory.StateMemory;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.node.config.CompactionConfig;
import io.varve.node.config.NodeConfig;
import io.varve.node.debug.TopicNamesFile;
import io.varve.node.feature.NodeStep;
import io.varve.node.feature.queues.QueuesFeature;
import io.varve.node.health.NodeHealth;
import io.varve.node.metrics.NodeGauges;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.upkeep.CodecCheck;
import io.varve.node.upkeep.CompactionDisk;
import io.varve.node.upkeep.Compactor;
import io.varve.node.upkeep.DiskForecast;
import io.varve.node.upkeep.DiskWatch;
import io.varve.node.upkeep.Erasure;
import io.varve.node.upkeep.Upkeep;
import io.varve.replication.BackgroundPace;
import io.varve.replication.port.ReplicationCounters;
import io.varve.storage.LogException;
import io.varve.storage.file.RealFiles;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Runs retention, flushes, checkpoints, disk checks and compaction. They have their own threads, because they wait for the disk. */
final class UpkeepStep implements NodeStep {

    private static final long STOP_SECONDS = 10;

    private final NodeConfig config;
    private final DataDirectoryStep data;
    private final PartitionsStep partitions;
    private final DiskWatch disk;
    private final QueuesFeature queues;
    private final NodeHealth health;
    private final StateMemory memory;
    private final BackgroundPace pace;
    private final LoopClock clock;
    private final NodeMetrics metrics;
    private final ReplicationCounters replication;
    private final SteadyTimer timer;
    /** Compaction has its own thread, because a pass may take long and sleeps between its steps. */
    private final SteadyTimer compactionTimer;

    private @Nullable Compactor compactor;
    private final TopicNamesFile names;

    UpkeepStep(
            CoreSteps base,
            PartitionsStep partitions,
            DiskWatch disk,
            NodeHealth health,
            NodeMetrics metrics,
            QueuesFeature queues) {
        this.queues = queues;
        this.pace = base.threads().pace();
        this.clock = base.threads().clock();
        this.metrics = metrics;
        this.replication = base.threads().push().counters();
        this.memory = base.threads().stateMemory();
        this.health = health;
        this.config = base.config();
        this.data = base.data();
        this.partitions = partitions;
        this.disk = disk;
        this.names = new TopicNamesFile(new RealFiles(), config.storage().directory());
        this.timer = new SteadyTimer("upkeep", base.threads().tasks());
        this.compactionTimer = new SteadyTimer("compaction", base.threads().tasks());
    }

    @Override
    public String name() {
        return "upkeep";
    }

    @Override
    public void start() throws LogException {
        Upkeep upkeep =
                new Upkeep(data.directory(), partitions.partitions().table(), disk, clock, replication, queues.holds());
        // Appends must not begin on a disk that is full already.
        upkeep.checkDisk();
        upkeep.start(timer, config.timers(), config.disk().checkInterval());
        startForecast();
        compactionTimer.execute(new CodecCheck(health)); // The start does not wait for this check.
        timer.every("writing topic names", Duration.ofSeconds(1), this::writeTopicNames);
        CompactionDisk space = new CompactionDisk(disk, upkeep::checkDisk);
        startCompaction(space);
        Erasure.start(data.directory(), space, config.timers().retentionCheck(), timer, compactionTimer);
    }

    private void startForecast() {
        DiskForecast forecast = new DiskForecast(config.disk().hardFreeBytes(), health);
        new NodeGauges(metrics.registry()).bindForecast(forecast);
        timer.every(
                "disk forecast",
                config.disk().checkInterval(),
                () -> forecast.update(disk.now().freeBytes(), System.nanoTime()));
    }

    private void writeTopicNames() {
        if (data.directory().failure().isEmpty()) { // P36
            names.update(
                    partitions.partitions().table().all().stream()
                            .map(hosted -> hosted.partition().id()),
                    partitions.image().topics());
        }
    }

    private void startCompaction(CompactionDisk space) {
        CompactionConfig compaction = config.timers().compaction();
        LongSupplier rate = () -> ClusterConfigs.of(partitions.image())
                .number(config.identity().id(), ClusterConfigCatalog.COMPACTION_RATE, compaction.bytesPerSecond());
        Compactor starting =
                new Compactor(compaction, rate, partitions.partitions().table(), space, memory, pace, clock);
        compactor = starting;
        new NodeGauges(metrics.registry()).bindBackgroundWork(starting, pace);
        Duration interval = compaction.checkInterval();
        Duration first = interval.compareTo(Upkeep.FIRST_CHECK) < 0 ? interval : Upkeep.FIRST_CHECK; // H22
        compactionTimer.paced("compaction", first, interval, starting::compactDueLogs);
    }

    @Override
    public void stop() throws InterruptedException {
        timer.shutdown();
        compactionTimer.shutdown();
        Compactor running = compactor;
        if (running != null) {
            running.stop();
        }
        compactionTimer.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
        timer.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
        if (running != null) {
            writeTopicNames();
        }
    }
}
