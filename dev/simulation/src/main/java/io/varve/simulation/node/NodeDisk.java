// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.Loop;
import io.varve.metadata.DiskSpace;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.config.DiskConfig;
import io.varve.node.health.NodeHealth;
import io.varve.node.upkeep.CompactionDisk;
import io.varve.node.upkeep.Compactor;
import io.varve.node.upkeep.DiskWatch;
import io.varve.node.upkeep.Erasure;
import io.varve.node.upkeep.Job;
import io.varve.node.upkeep.Maintenance;
import io.varve.replication.BackgroundPace;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The watermarks and the maintenance jobs of a simulated process. The watermarks apply only in runs with {@link SmallDisks}; in others, a full
 * disk fails the writes.
 */
final class NodeDisk {
    static final long HARD_BYTES = 32 << 10;

    private static final int JOB_PLACES = 2;

    /** A job may fail because of its disk, but not because of a bug. */
    private static final TaskWatch JOBS = new TaskWatch() {
        @Override
        public void ran(String task, @Nullable Throwable failure) {
            Throwable cause = failure instanceof Compactor.CompactionFailure ? failure.getCause() : failure;
            RunningNode.TASKS.ran(task, cause instanceof LogException ? null : cause);
        }

        @Override
        public void broke(String timer, Throwable failure) {
            RunningNode.TASKS.broke(timer, failure);
        }
    };

    private final SimHost host;
    private final NodeLoop loop;
    private final NodeReplicas replicas;
    private final DiskWatch watch;
    private final DataDirectory directory;
    private final Loop.Factory loops;
    private final Executor disk;
    private @Nullable Maintenance jobs;
    private boolean shrinks;

    NodeDisk(
            SimHost host,
            NodeLoop loop,
            NodeReplicas replicas,
            DataDirectory directory,
            Loop.Factory loops,
            Executor disk) {
        this.host = host;
        this.loop = loop;
        this.replicas = replicas;
        this.watch = new DiskWatch(
                new DiskConfig(HARD_BYTES + (4 << 10), HARD_BYTES, Duration.ofSeconds(1)),
                host.nodeId(),
                SimHost.DATA,
                new NodeHealth(),
                shortage -> replicas.loops().diskFull(shortage.orElse(null)));
        this.directory = directory;
        this.loops = loops;
        this.disk = disk;
    }

    /** Measures a disk of this capacity. Only the logs count, because the journal and the ballast would dwarf them. */
    void check(long capacityBytes) {
        loop.post("disk check", () -> {
            List<PartitionLog> logs =
                    replicas.watch().all().stream().map(HostedReplica::log).toList();
            long usedBytes = logs.stream().mapToLong(PartitionLog::sizeBytes).sum();
            watch.update(
                    Math.min(Math.max(0, capacityBytes - usedBytes), host.disk().freeBytes(SimHost.DATA)));
            if (!shrinks) {
                startShrinking();
            }
        });
    }

    private void startShrinking() {
        shrinks = true;
        directory.limitRewrites(new CompactionDisk(watch, () -> {}));
        jobs().add(Erasure.forSpace(directory, Duration.ofMillis(200)), Job.Kind.SHRINKING, null, Duration.ZERO);
    }

    /** Returns the scheduler that compaction, the scrub and shrinking share. It starts with its first job, so other runs have no events of it. */
    Maintenance jobs() {
        if (jobs == null) {
            jobs = new Maintenance(
                    loops.open("maintenance", () -> {}), disk, JOB_PLACES, new BackgroundPace(() -> 0), JOBS);
            jobs.watch(() -> directory.failure().isEmpty() ? watch.now().state() : DiskWatch.State.OFFLINE);
        }
        return jobs;
    }

    DiskSpace space() {
        return watch.space();
    }
}
