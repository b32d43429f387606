// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ClusterHealth;
import io.varve.client.NodeDescription;
import io.varve.client.TopicPartition;
import io.varve.it.advice.FollowsAdvice;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.LoopDisk;
import io.varve.it.process.NodeFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes, and a disk whose file system becomes read-only under a leader: every write and every flush fails from one moment to the next. */
@Timeout(420)
@Tag("release")
class FailedDiskIT {
    private static final long SEED = Long.getLong("varve.it.seed", System.nanoTime());
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(2, 500, 300);
    private static final int DISK_MIB = 768;
    private static final int SOME_RECORDS = 300;

    @TempDir
    Path directory;

    @BeforeEach
    void skipWithoutDisks() {
        LoopDisk.assumePossible();
    }

    @Test
    @FollowsAdvice("KAFKA_STORAGE_ERROR")
    void shouldTakeTheDirectoryOfflineAndMoveItsLeaders() throws IOException {
        try (ClusterOnDisks home = start(ClusterOnDisks::withRaftElsewhere)) {
            LoadedCluster cluster = home.cluster();
            int victim = cluster.leaderThatIsNotController();
            List<TopicPartition> affected = cluster.ledBy(victim);
            long failed = System.nanoTime();
            home.disks().of(victim).fail();
            cluster.awaitTakeover(affected, failed);
            cluster.view().awaitNothingLedBy(victim); // a record may have been written before the disk refused

            ClusterHealth.Problem problem = cluster.view().awaitProblem("KAFKA_STORAGE_ERROR", "broker=" + victim);
            assertThat(problem.message())
                    .contains(
                            "node " + victim,
                            home.disks().of(victim).directory().toString());
            // A flush that was on its way when the disk failed says the latter.
            assertThat(problem.message()).containsAnyOf("Read-only file system", "Input/output error");
            assertThat(problem.nextStep()).contains("repair or replace its disk", "start it again");
            NodeDescription listed = cluster.view().node(victim);
            assertThat(listed.status()).isEqualTo(NodeDescription.Status.DIRECTORY_OFFLINE);
            assertThat(listed.disk().map(NodeDescription.Disk::status)).contains(NodeDescription.DiskStatus.OFFLINE);
            assertThat(cluster.nodes().get(victim, "/health/live").statusCode())
                    .as("only a restart can help")
                    .isEqualTo(503);
            assertThat(cluster.nodes().isAlive(victim)).as("its voter goes on").isTrue();

            cluster.nodes().kill(victim);
            repairAndComeBack(home, victim);
        }
    }

    /** With the metadata log on the same disk the voter stops too, and health names both faults. */
    @Test
    void shouldStopTheVoterWhenItsMetadataLogIsOnTheDiskThatFailed() throws IOException {
        try (ClusterOnDisks home = start(UnaryOperator.identity())) {
            LoadedCluster cluster = home.cluster();
            int victim = cluster.leaderThatIsNotController();
            List<TopicPartition> affected = cluster.ledBy(victim);
            long failed = System.nanoTime();
            home.disks().of(victim).fail();
            cluster.awaitTakeover(affected, failed);

            // something for the metadata log to keep
            cluster.client()
                    .admin()
                    .createTopic(io.varve.client.NewTopic.of("another", 1, 2))
                    .handle((created, failure) -> failure == null)
                    .join();
            assertThat(cluster.view()
                            .awaitProblem("VOTER_CANNOT_WRITE", "broker=" + victim)
                            .message())
                    .containsAnyOf("Read-only file system", "Input/output error");
            assertThat(cluster.nodes().get(victim, "/health/live").statusCode()).isEqualTo(503);

            cluster.nodes().kill(victim);
            repairAndComeBack(home, victim);
        }
    }

    private ClusterOnDisks start(UnaryOperator<NodeFiles> adjust) throws IOException {
        return ClusterOnDisks.start(directory, DISK_MIB, files -> adjust.apply(files.withoutWatermarks()), LOAD, SEED);
    }

    private static void repairAndComeBack(ClusterOnDisks home, int victim) throws IOException {
        LoadedCluster cluster = home.cluster();
        cluster.awaitAcknowledged(SOME_RECORDS);
        home.disks().of(victim).repair();
        cluster.bringBack(victim);
        cluster.view().awaitHealthy();
        LoadedCluster.Verdict verdict = cluster.judge().assertPromisesKept(SEED);
        assertThat(verdict.errorLines())
                .as("seed %s: of those whose disks are well", SEED)
                .allMatch(line -> line.startsWith("node " + victim + ":"));
    }
}
