// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.LoopDisk;
import io.varve.storage.LogId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Another program takes the last byte or the last inode of a node's disk, which also has its metadata log (H14, H15). */
@Tag("release")
@Timeout(600)
class ExhaustedDiskIT {

    private static final int DISK_MIB = 512;
    private static final int TOPIC_MIB = 48;
    private static final long HARD_BYTES = 24 << 20;
    private static final String SMALL_SEGMENTS = " --partitions 1 -c segment.bytes=4MiB";

    @TempDir
    Path directory;

    @BeforeEach
    void needsLoopDevices() {
        LoopDisk.assumePossible();
    }

    private ClusterProcesses nodeOn(LoopDisk disk) throws IOException {
        return ClusterProcesses.format(
                Files.createDirectory(directory.resolve("node")),
                1,
                (id, files) -> files.dataIn(disk.directory().resolve("data"))
                        .with("disk.watermark.soft.bytes", HARD_BYTES)
                        .with("disk.watermark.hard.bytes", HARD_BYTES)
                        .with("retention.check.interval.ms", 1000));
    }

    @Test
    void shouldApplyRetentionOnAFullXfsWhileASegmentIsDueToRoll() throws IOException {
        try (LoopDisk disk = LoopDisk.xfs(directory, DISK_MIB);
                ClusterProcesses node = nodeOn(disk)) {
            node.startAll();
            Machines machines = new Machines(node);
            Operator operator = machines.at(1);
            operator.run("topic create quiet" + SMALL_SEGMENTS);
            machines.produce("quiet", TOPIC_MIB);

            disk.fillCompletely();
            assertThat(operator.awaitProblem("DISK_FULL").message())
                    .contains(disk.directory().toString());
            operator.run("topic alter quiet --set segment.ms=1000 --set retention.bytes=1048576 -y");

            Operator.eventually(() -> assertThat(disk.freeBytes()).isGreaterThan(HARD_BYTES));
            operator.awaitHealthy();
            operator.run("produce quiet", "again\n");
            assertThat(machines.output(1)).doesNotContain("the leader resigns");
        }
    }

    @Test
    void shouldReportADiskWithoutInodesAndFreeItByATrim() throws IOException {
        try (LoopDisk disk = LoopDisk.withInodes(directory, DISK_MIB, 1000);
                ClusterProcesses node = nodeOn(disk)) {
            node.startAll();
            Machines machines = new Machines(node);
            Operator operator = machines.at(1);
            operator.run("topic create old" + SMALL_SEGMENTS);
            operator.run("topic create empty --partitions 1");
            machines.produce("old", TOPIC_MIB);

            disk.takeAllInodes();
            var waiting = CompletableFuture.runAsync(() -> operator.attempt("produce empty", "needs a file\n"));

            assertThat(operator.awaitProblem("DISK_FULL").message())
                    .contains(disk.directory().toString(), "inodes");
            operator.run("topic trim old --before end -y");

            operator.awaitHealthy();
            waiting.join();
            operator.run("produce empty", "again\n");
            assertThat(operator.run("consume empty")).endsWith("again\n");
            assertThat(machines.output(1)
                            .lines()
                            .filter(line -> line.contains("became the leader") && line.contains("empty-0")))
                    .hasSizeLessThan(5);
        }
    }

    @Test
    void shouldDeleteALogThatTheMetadataDoesNotKnowOnceTheDiskIsFull() throws IOException {
        try (LoopDisk disk = LoopDisk.create(directory, DISK_MIB);
                ClusterProcesses node = nodeOn(disk)) {
            node.startAll();
            Operator operator = new Machines(node).at(1);
            // A node that was down during the deletion of a topic leaves such a log.
            String name = new LogId(new UUID(1, 2), 0) + "." + System.currentTimeMillis() + ".stray";
            Path stray = Files.createDirectory(disk.directory().resolve("data/logs/" + name));
            Files.write(stray.resolve("00000000000000000000.log"), new byte[TOPIC_MIB << 20]);

            disk.fillUpTo(HARD_BYTES - (4 << 20));

            Operator.eventually(() -> assertThat(stray).doesNotExist());
            assertThat(disk.freeBytes()).isGreaterThan(HARD_BYTES);
            operator.awaitHealthy();
        }
    }
}
