// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.broker.fixture.SoleNode;
import io.varve.loop.LoopClock;
import io.varve.memory.StateMemory;
import io.varve.node.config.CompactionConfig;
import io.varve.node.config.DiskConfig;
import io.varve.node.health.NodeHealth;
import io.varve.node.upkeep.CompactionDisk;
import io.varve.node.upkeep.Compactor;
import io.varve.node.upkeep.DiskWatch;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.replication.LoopGroup;
import io.varve.replication.Partition;
import io.varve.storage.Chunk;
import io.varve.storage.CompactionSettings;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.testkit.SimFs;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Compaction on a full disk (H16), and of internal topics beside a long pass. */
class UrgentCompactionTest {
    private static final Path DATA = Path.of("/data");
    private static final long HARD_BYTES = 40_000;

    private SimFs files = new SimFs(1);
    private final PartitionTable table = new PartitionTable();
    private final DiskWatch disk = new DiskWatch(
            new DiskConfig(HARD_BYTES, HARD_BYTES, Duration.ofSeconds(1)), 1, DATA, new NodeHealth(), why -> {});
    private DataDirectory logs;
    private LoopGroup loops;

    @BeforeEach
    void open() throws Exception {
        logs = TestReplicas.directory(files, DATA);
        loops = new LoopGroup(1, 0);
    }

    @AfterEach
    void close() throws Exception {
        for (HostedPartition hosted : table.all()) {
            hosted.partition().close("the test ends").get(10, TimeUnit.SECONDS);
        }
        logs.close();
        loops.close();
    }

    @Test
    void shouldFreeAFullDiskWhateverTheDirtyRatioAndFromTheActiveSegment() throws Exception {
        PartitionLog log = create(1);
        append(log, 10, "a");
        log.roll().join();
        append(log, 100, "a");
        host("keys", log);
        TestReplicas.round(compactor().userTopics());
        assertThat(log.sizeBytes()).isGreaterThan(100_000);
        leaveFree(HARD_BYTES - 1);
        assertThat(disk.now().state()).isEqualTo(DiskWatch.State.FULL);

        TestReplicas.round(compactor().userTopics());

        measure();
        assertThat(log.sizeBytes()).isLessThan(2_000);
        assertThat(disk.now().state()).isEqualTo(DiskWatch.State.OK);
        assertThat(disk.reservableBytes()).isEqualTo(disk.now().freeBytes() - HARD_BYTES / 2);
    }

    @Test
    void shouldFreeTheFullDiskOfAFollower() throws Exception {
        try (ReplicaSet replicas = new ReplicaSet(2, settings(1), 0, DATA)) {
            TransactionHistory history = new TransactionHistory(replicas);
            for (int i = 0; i < 20; i++) {
                history.send(TransactionHistory.PLAIN, "a=" + "v".repeat(1000));
            }
            replicas.awaitReplication();
            ReplicaSet.Node follower = replicas.node(2);
            HostedPartition hosted = new HostedPartition("keys", follower.partition, follower.log);
            table.put(hosted);
            files = follower.files;
            leaveFree(HARD_BYTES - 1);

            TestReplicas.round(compactor().userTopics());

            table.remove(hosted);
            measure();
            assertThat(follower.log.compactedEndOffset()).isEqualTo(20);
            assertThat(disk.now().state()).isEqualTo(DiskWatch.State.OK);
        }
    }

    @Test
    void shouldLeaveHalfOfTheReserveAndRetryOnlyWhenThereIsRoom() throws Exception {
        PartitionLog log = create(0);
        for (int i = 0; i < 30; i++) {
            append(log, 1, "key" + i % 29);
        }
        host("keys", log);
        long sizeBytes = log.sizeBytes();
        leaveFree(HARD_BYTES - 1);
        Compactor compactor = compactor();

        assertThat(TestReplicas.round(compactor.userTopics())).isPositive();
        long movedBytes = compactor.movedBytes();
        TestReplicas.round(compactor.userTopics());
        assertThat(compactor.movedBytes()).isEqualTo(movedBytes).isPositive();
        assertThat(log.sizeBytes()).isEqualTo(sizeBytes);

        leaveFree(HARD_BYTES / 2 + sizeBytes);
        TestReplicas.round(compactor.userTopics());
        assertThat(log.compactedEndOffset()).isEqualTo(30);
        assertThat(log.sizeBytes()).isLessThan(sizeBytes);
    }

    @Test
    void shouldCompactAnInternalTopicThatBecomesDueDuringAnotherPass() throws Exception {
        PartitionLog large = create(0);
        append(large, 50, "a");
        large.roll().join();
        host("keys", large);
        PartitionLog offsets = create(0);
        append(offsets, 2, "group");
        host("__consumer_offsets", offsets);
        Compactor compactor = compactor();
        while (compactor.movedBytes() == 0) {
            compactor.userTopics().step(100);
        }

        offsets.roll().join();
        TestReplicas.round(compactor.internalTopics());

        assertThat(offsets.compactedEndOffset()).isEqualTo(2);
        assertThat(large.compactedEndOffset()).isZero();
        TestReplicas.round(compactor.userTopics());
        assertThat(large.compactedEndOffset()).isEqualTo(50);
    }

    private PartitionLog create(double minDirtyRatio) throws Exception {
        return logs.create(new LogId(new UUID(3, table.all().size()), 0), settings(minDirtyRatio));
    }

    private static LogSettings settings(double minDirtyRatio) {
        return LogSettings.DEFAULT.withCompaction(new CompactionSettings(true, minDirtyRatio, 0, Long.MAX_VALUE, 0));
    }

    /** Appends committed records of 1,000 bytes. */
    private static void append(PartitionLog log, int count, String key) {
        for (int i = 0; i < count; i++) {
            BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 16);
            builder.tryAppend(1000, key.getBytes(StandardCharsets.UTF_8), new byte[1000], List.of());
            ByteBuffer batch = builder.build();
            BatchHeader.assign(batch, 0, log.stagedEndOffset(), 0);
            log.stage(Chunk.of(UnpooledByteBufAllocator.DEFAULT.directBuffer().writeBytes(batch)));
        }
        log.checkpointHighWatermark(log.writtenEndOffset());
    }

    private void host(String topic, PartitionLog log) throws Exception {
        Partition partition =
                Partition.open(topic + "-0", TestReplicas.settings(1), log, TestReplicas.runtime(loops, 1));
        table.put(new HostedPartition(topic, partition, log));
        partition.onMetadata(SoleNode.leads(1), SoleNode.ONE).get(10, TimeUnit.SECONDS);
        Awaitility.await()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> partition.stableLog().join().isPresent());
    }

    private void leaveFree(long bytes) {
        files.setCapacityBytes(files.usedBytes() + bytes);
        measure();
    }

    private void measure() {
        disk.update(files.freeBytes(DATA));
    }

    private Compactor compactor() {
        return new Compactor(
                new CompactionConfig(Duration.ofHours(1), 1 << 30, 1 << 20),
                table,
                new CompactionDisk(disk, this::measure),
                StateMemory.unbounded(),
                LoopClock.SYSTEM,
                PartitionLog::compaction);
    }
}
