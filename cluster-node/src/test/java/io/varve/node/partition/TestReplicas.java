// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.broker.fixture.TestRemoteLogs;
import io.varve.loop.LoopClock;
import io.varve.memory.StateMemory;
import io.varve.node.config.CompactionConfig;
import io.varve.node.config.DiskConfig;
import io.varve.node.health.NodeHealth;
import io.varve.node.upkeep.CompactionDisk;
import io.varve.node.upkeep.Compactor;
import io.varve.node.upkeep.DiskWatch;
import io.varve.node.upkeep.Job;
import io.varve.replication.LoopGroup;
import io.varve.replication.NodeFacts;
import io.varve.replication.Partition;
import io.varve.replication.PartitionEvents;
import io.varve.replication.PartitionRuntime;
import io.varve.replication.RemoteLog;
import io.varve.replication.ReplicaSettings;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.DirectorySettings;
import io.varve.storage.Durability;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import io.varve.storage.file.FileStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Creates the parts of a node that tests of replicas need. */
public final class TestReplicas {
    private TestReplicas() {}

    /** Formats and opens a directory of node 1, whose I/O runs on the calling thread. */
    public static DataDirectory directory(FileStore files, Path path) throws LogException {
        DataDirectory.format(files, path, new DirectoryIdentity(new UUID(1, 1), 1, new UUID(2, 2), 1));
        return DataDirectory.open(files, path, DirectorySettings.of(Runnable::run));
    }

    /** @param brokerEpoch 0 for a node that has not registered */
    public static PartitionRuntime runtime(LoopGroup loops, long brokerEpoch) {
        return new PartitionRuntime(
                loops,
                Runnable::run,
                UnpooledByteBufAllocator.DEFAULT,
                PartitionEvents.NONE,
                new RegisteredAs(brokerEpoch));
    }

    public static ReplicaSettings settings(int node) {
        return new ReplicaSettings(node, Durability.FLUSHED, false, 1 << 20, ReplicaSettings.DEFAULT_STAGED_BYTES_MAX);
    }

    /** Returns a compactor of one partition, whose clock stands still. */
    static Compaction compactor(Partition partition, PartitionLog log, Path watchedDirectory, long nowMillis) {
        PartitionTable table = new PartitionTable();
        table.put(new HostedPartition("keys", partition, log));
        var disk = new DiskWatch(
                new DiskConfig(0, 0, Duration.ofSeconds(1)), 1, watchedDirectory, new NodeHealth(), why -> {});
        var config = new CompactionConfig(Duration.ofSeconds(1), 1 << 30, 1 << 20);
        return new Compaction(new Compactor(
                config,
                table,
                new CompactionDisk(disk, () -> {}),
                StateMemory.unbounded(),
                new LoopClock() {
                    @Override
                    public long nanoTime() {
                        return System.nanoTime();
                    }

                    @Override
                    public long currentTimeMillis() {
                        return nowMillis;
                    }
                },
                PartitionLog::compaction));
    }

    /** Runs a compactor's job of the users' topics on the calling thread. */
    record Compaction(Compactor compactor) {
        Duration compactDueLogs() throws Exception {
            return round(compactor.userTopics());
        }
    }

    /** Steps a job until it has completed a round, and returns the pause that it asks for. */
    static Duration round(Job job) throws Exception {
        while (true) {
            if (job.step(1 << 20) instanceof Job.Completed completed) {
                return completed.pause();
            }
            Thread.yield();
        }
    }

    /** A stub node with this node epoch; 0 means that it is not registered. */
    private record RegisteredAs(long brokerEpoch) implements NodeFacts {

        @Override
        public long metadataIndex() {
            return 0;
        }

        /** The store is empty, and answers at once. */
        @Override
        public RemoteLog.Opener remoteLogs() {
            return (local, reconciles) -> {
                var remote = (TestRemoteLogs.Remote) new TestRemoteLogs().open(local, reconciles);
                remote.reconciled = CompletableFuture.completedFuture(RemoteLog.NO_RESET);
                return remote;
            };
        }

        @Override
        public long nextSession() {
            return 0;
        }
    }
}
