// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.node.config.CompactionConfig;
import io.varve.node.config.NodeConfig;
import io.varve.node.debug.TopicNamesFile;
import io.varve.node.feature.NodeStep;
import io.varve.node.feature.queues.QueuesFeature;
import io.varve.node.metrics.NodeGauges;
import io.varve.node.upkeep.CodecCheck;
import io.varve.node.upkeep.CompactionDisk;
import io.varve.node.upkeep.Compactor;
import io.varve.node.upkeep.DiskForecast;
import io.varve.node.upkeep.DiskWatch;
import io.varve.node.upkeep.Erasure;
import io.varve.node.upkeep.Job;
import io.varve.node.upkeep.JobScheduler;
import io.varve.node.upkeep.Upkeep;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import io.varve.storage.file.RealFiles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs retention, flushes, checkpoints and disk checks on their own thread, because they wait for the disk, and starts the jobs that rewrite segments. */
final class UpkeepStep implements NodeStep {

    private static final long STOP_SECONDS = 10;

    private final NodeContext node;
    private final NodeConfig config;
    private final DataDirectoryStep data;
    private final PartitionsStep partitions;
    private final DiskWatch disk;
    private final QueuesFeature queues;
    private final SteadyTimer timer;
    private final ThreadsStep threads;
    private final List<Job> jobs = new ArrayList<>();

    private boolean isStarted;
    private final TopicNamesFile names;

    UpkeepStep(NodeContext node, PartitionsStep partitions, DiskWatch disk, QueuesFeature queues) {
        this.node = node;
        this.config = node.config();
        this.threads = node.base.threads();
        this.data = node.base.data();
        this.partitions = partitions;
        this.disk = disk;
        this.queues = queues;
        this.names = new TopicNamesFile(new RealFiles(), config.storage().directory());
        this.timer = new SteadyTimer("upkeep", threads.tasks());
    }

    @Override
    public String name() {
        return "upkeep";
    }

    @Override
    public void start() throws LogException {
        Upkeep upkeep = new Upkeep(
                data.directory(),
                partitions.partitions().table(),
                disk,
                node.clock(),
                threads.push().counters(),
                queues.holds(),
                node::image);
        // Appends must not begin on a disk that is full already.
        upkeep.checkDisk();
        upkeep.start(timer, config.timers(), config.disk().checkInterval());
        startForecast();
        threads.maintenanceThreads().execute(new CodecCheck(node.health())); // The start does not wait for this check.
        timer.every("writing topic names", Duration.ofSeconds(1), this::writeTopicNames);
        startJobs(new CompactionDisk(disk, upkeep::checkDisk));
    }

    private void startForecast() {
        DiskForecast forecast = new DiskForecast(config.disk().hardFreeBytes(), node.health());
        new NodeGauges(node.metrics().registry()).bindForecast(forecast);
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
                    node.image().topics());
        }
    }

    private void startJobs(CompactionDisk space) {
        CompactionConfig compaction = config.timers().compaction();
        var rate = new JobScheduler.Rate(() -> ClusterConfigs.of(node.image())
                .number(config.identity().id(), ClusterConfigCatalog.COMPACTION_RATE, compaction.bytesPerSecond()));
        Compactor compactor = new Compactor(
                compaction,
                partitions.partitions().table(),
                space,
                node.memory(),
                node.clock(),
                PartitionLog::compaction);
        isStarted = true;
        new NodeGauges(node.metrics().registry()).bindBackgroundWork(compactor, threads.pace());
        data.directory().limitRewrites(space);
        threads.maintenance().watch(() -> disk.now().state());
        Duration interval = compaction.checkInterval();
        Duration first = interval.compareTo(Upkeep.FIRST_CHECK) < 0 ? interval : Upkeep.FIRST_CHECK; // H22
        Duration erasure = Erasure.interval(config.timers().retentionCheck());
        add(compactor.internalTopics(), Job.Kind.INTERNAL_COMPACTION, rate, first);
        add(compactor.userTopics(), Job.Kind.COMPACTION, rate, first);
        add(Erasure.byDeadline(data.directory(), erasure, node.clock()), Job.Kind.ERASURE, rate, erasure);
        add(Erasure.forSpace(data.directory(), Upkeep.FULL_DISK_CHECK), Job.Kind.SHRINKING, null, Duration.ZERO);
    }

    private void add(Job job, Job.Kind kind, JobScheduler.@Nullable Rate rate, Duration delay) {
        jobs.add(job);
        threads.maintenance().add(job, kind, rate, delay);
    }

    @Override
    public void stop() throws InterruptedException {
        timer.shutdown();
        threads.stopJobs(jobs);
        timer.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
        if (isStarted) {
            writeTopicNames();
        }
    }
}
