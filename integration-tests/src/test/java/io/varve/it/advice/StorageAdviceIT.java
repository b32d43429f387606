// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.advice.Operator.Advice;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Directories;
import io.varve.it.process.LoopDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The advice for damaged or obstructed files of a node that has the only replica. */
@Tag("release")
class StorageAdviceIT extends OneNode {
    private static final long SOFT_WATERMARK = 300 << 20;

    @Test
    @FollowsAdvice("TASK_FAILED")
    void shouldRetryATaskOnceItsCauseIsRemoved() throws IOException {
        machines.start(1);
        Path obstacle = nodes.files(1).dataDirectory().resolve("checkpoints.tmp");
        Operator.eventually(() -> assertThat(obstacle.toFile().mkdir()).isTrue());
        Files.createFile(obstacle.resolve("file"));
        operator.run("topic create orders");
        operator.run("produce orders", "one\n");

        Advice advice = operator.awaitProblem("TASK_FAILED", "remove the cause that the message names");
        assertThat(advice.message()).contains(obstacle.toString());
        Directories.delete(obstacle);

        operator.awaitHealthy();
    }

    @Test
    @FollowsAdvice("NO_INTACT_COPY")
    void shouldServeTheOtherRecordsOnceALossIsAccepted() throws IOException {
        Path log = logWithRecords();
        nodes.stop(1);
        Machines.corrupt(log, "second");
        machines.start(1);
        var scrub = CompletableFuture.runAsync(() -> operator.attempt("cluster scrub", ""));

        operator.run(operator.awaitProblem("NO_INTACT_COPY").command("partition accept-loss") + " -y");

        operator.awaitHealthy();
        scrub.join();
        assertThat(operator.run("consume orders")).isEqualTo("first\nthird\n");
    }

    @Test
    @FollowsAdvice("NO_INTACT_COPY")
    void shouldServeAllRecordsOnceTheFileIsRestored() throws IOException {
        Path log = logWithRecords();
        nodes.stop(1);
        Path segment = Machines.segments(log).get(0);
        Path backup = Files.copy(segment, directory.resolve("backup"));
        Machines.corrupt(log, "second");
        machines.start(1);
        var scrub = CompletableFuture.runAsync(() -> operator.attempt("cluster scrub", ""));

        operator.awaitProblem("NO_INTACT_COPY", "restore the file from a backup");
        Files.copy(backup, segment, StandardCopyOption.REPLACE_EXISTING);

        operator.awaitHealthy();
        scrub.join();
        assertThat(operator.run("consume orders")).isEqualTo("first\nsecond\nthird\n");
    }

    @Test
    @FollowsAdvice("REPLICA_DAMAGED")
    void shouldLeadAgainOnceTheLostDirectoryIsRestored() throws IOException {
        Path log = logWithRecords();
        nodes.stop(1);
        Path backup = Files.move(log, directory.resolve("backup"));
        machines.start(1);

        operator.awaitProblem("REPLICA_DAMAGED", "stop node 1, restore the directories under logs/");
        assertThat(machines.output(1)).contains(log.getFileName() + ": damaged");
        nodes.stop(1);
        Files.move(backup, log);
        machines.start(1);

        operator.awaitHealthy();
        assertThat(operator.run("consume orders")).isEqualTo("first\nsecond\nthird\n");
    }

    @Test
    @FollowsAdvice("DISK_NEARLY_FULL")
    void shouldStopThrottlingOnceATopicIsTrimmed() throws IOException {
        LoopDisk.assumePossible();
        try (LoopDisk disk = LoopDisk.create(directory, 768);
                ClusterProcesses onDisk = ClusterProcesses.format(
                        Files.createDirectory(directory.resolve("small")),
                        1,
                        (id, files) -> files.dataIn(disk.directory().resolve("data"))
                                .withoutWatermarks()
                                .with("disk.watermark.soft.bytes", SOFT_WATERMARK))) {
            onDisk.startAll();
            Machines small = new Machines(onDisk);
            small.at(1).run("topic create orders");
            small.produce("orders", 32);
            disk.fillUpTo(SOFT_WATERMARK - (4 << 20));

            small.at(1).awaitProblem("DISK_NEARLY_FULL", "trim or delete topics");
            small.at(1).run("topic trim orders --before end -y");

            small.at(1).awaitHealthy();
        }
    }

    private Path logWithRecords() throws IOException {
        machines.start(1);
        operator.run("topic create orders --partitions 1");
        for (String value : List.of("first", "second", "third")) {
            operator.run("produce orders", value + "\n");
        }
        return machines.log(1, "orders", 0);
    }
}
