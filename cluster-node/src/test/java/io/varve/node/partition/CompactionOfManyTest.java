// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.loop.Loop;
import io.varve.loop.LoopClock;
import io.varve.loop.LoopThread;
import io.varve.memory.StateMemory;
import io.varve.node.config.CompactionConfig;
import io.varve.node.config.DiskConfig;
import io.varve.node.health.NodeHealth;
import io.varve.node.upkeep.CompactionDisk;
import io.varve.node.upkeep.Compactor;
import io.varve.node.upkeep.DiskWatch;
import io.varve.node.upkeep.Job;
import io.varve.node.upkeep.Maintenance;
import io.varve.node.upkeep.TaskHealth;
import io.varve.proto.HealthReason;
import io.varve.replication.BackgroundPace;
import io.varve.replication.LoopGroup;
import io.varve.replication.Partition;
import io.varve.replication.PartitionRuntime;
import io.varve.replication.ReplicaSettings;
import io.varve.storage.DataDirectory;
import io.varve.storage.Durability;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.file.RealFiles;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompactionOfManyTest {

    private static final int PARTITIONS = 3;

    private final Map<Integer, Integer> asked = new ConcurrentHashMap<>();
    private final AtomicBoolean codecMissing = new AtomicBoolean(true);
    private final NodeHealth health = new NodeHealth();
    private final TaskHealth tasks = new TaskHealth(health);

    /** A codec whose native code cannot be loaded throws an Error, which must not stop the compaction of other logs. */
    @Test
    void shouldKeepCompactingEveryLogAndWarnWhenOneThrowsAnError(@TempDir Path directory) throws Exception {

        Path data = directory.resolve("data");

        try (DataDirectory logs = TestReplicas.directory(new RealFiles(), data);
                LoopGroup loops = new LoopGroup(1, 0);
                Loop scheduler = LoopThread.factory().open("maintenance", () -> {})) {
            PartitionTable table = new PartitionTable();
            for (int i = 0; i < PARTITIONS; i++) {
                table.put(hosted(logs.create(new LogId(new UUID(3, 3), i), LogSettings.DEFAULT), loops));
            }
            DiskWatch disk = new DiskWatch(new DiskConfig(0, 0, Duration.ofSeconds(1)), 1, data, health, why -> {});
            Compactor compactor = new Compactor(
                    new CompactionConfig(Duration.ofMillis(1), 1 << 20, 1 << 20),
                    table,
                    new CompactionDisk(disk, () -> {}),
                    StateMemory.unbounded(),
                    LoopClock.SYSTEM,
                    PartitionLog::compaction);

            new Maintenance(scheduler, Runnable::run, 1, new BackgroundPace(() -> 0), tasks)
                    .add(compactor.userTopics(), Job.Kind.COMPACTION, null, Duration.ZERO);

            await().untilAsserted(() -> assertThat(asked)
                    .hasSize(PARTITIONS)
                    .allSatisfy((partition, times) -> assertThat(times).isGreaterThan(1)));
            assertThat(tasks.failing()).isEqualTo(1);
            assertThat(tasks.failures()).isPositive();
            assertThat(health.isReady()).isTrue();
            assertThat(health.warnings()).singleElement().satisfies(warning -> {
                assertThat(warning.reason()).isEqualTo(HealthReason.TASK_FAILED);
                assertThat(warning.message())
                        .contains("task 'compaction' failed", "3 partitions could not be compacted", "zstd");
            });

            codecMissing.set(false);

            await().untilAsserted(() -> assertThat(health.warnings()).isEmpty());
            assertThat(tasks.failing()).isZero();
        }
    }

    private HostedPartition hosted(PartitionLog log, LoopGroup loops) {
        PartitionRuntime runtime = TestReplicas.runtime(loops, 0);
        ReplicaSettings settings =
                new ReplicaSettings(1, Durability.FLUSHED, true, 1 << 20, ReplicaSettings.DEFAULT_STAGED_BYTES_MAX);
        int number = log.id().partition();
        return new HostedPartition("keys", Partition.open("keys-" + number, settings, log, runtime), compacted(log));
    }

    /** Wraps the log to count the checks for compaction, and to fail them while the codec is missing. */
    private PartitionLog compacted(PartitionLog log) {
        return (PartitionLog) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {PartitionLog.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("isCompactionDue")) {
                        asked.merge(log.id().partition(), 1, Integer::sum);
                        if (codecMissing.get()) {
                            throw new NoClassDefFoundError("com/github/luben/zstd/Zstd");
                        }
                        return false;
                    }
                    try {
                        return method.invoke(log, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }
}
