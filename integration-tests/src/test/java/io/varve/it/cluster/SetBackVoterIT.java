// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.NewTopic;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A machine is restored from an older image of its disk, and comes back by itself; nothing is lost by it. */
@Timeout(420)
@Tag("release")
class SetBackVoterIT {
    private static final long SEED = Long.getLong("varve.it.seed", System.nanoTime());
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(2, 500, 300);
    private static final int SOME_RECORDS = 500;
    private static final Duration LIMIT = Duration.ofSeconds(90);

    @TempDir
    static Path directory;

    private static LoadedCluster cluster;
    private static ClusterProcesses nodes;

    @BeforeAll
    static void start() throws IOException {
        cluster = LoadedCluster.start(directory, LOAD, SEED);
        nodes = cluster.nodes();
    }

    @AfterAll
    static void shouldHaveLostNothing() throws IOException {
        try (LoadedCluster ending = cluster) {
            LoadedCluster.Verdict verdict = ending.judge();
            assertThat(verdict.findings()).as("seed %s", SEED).isEmpty();
        }
    }

    /** Of two that are back, one missed the last decisions and one forgot them; the third one knows. */
    @Test
    void shouldWaitForWhoRemembersWhenAMajorityHasForgottenWhoWasInSync() throws IOException {
        Path image = directory.resolve("before-the-last-start");
        nodes.stop(3);
        Directories.copy(data(3), image);
        cluster.bringBack(3);

        nodes.kill(2);
        cluster.awaitAcknowledged(SOME_RECORDS);
        nodes.kill(3);
        nodes.kill(1);
        restore(3, image);
        nodes.launch(2);
        nodes.launch(3);
        awaitHealth(3, "VOTER_SET_BACK");
        cluster.bringBack(1);
    }

    /** Too young a copy for the other voters to know better. The leader does, and never sends again what the voter had. */
    @Test
    void shouldStartAgainByItselfWhenAVoterCannotFollow() throws IOException {
        int voter = cluster.view().controllerId() % LoadedCluster.NODES + 1;
        Path image = directory.resolve("of-this-start");
        nodes.freeze(voter);
        Directories.copy(data(voter), image);
        nodes.thaw(voter);
        for (int i = 0; i < 5; i++) {
            cluster.client()
                    .admin()
                    .createTopic(NewTopic.of("later-" + i, 1, 3))
                    .join();
        }
        nodes.awaitReady();
        cluster.view().awaitInSync();
        nodes.kill(voter);
        restore(voter, image);
        cluster.bringBack(voter);
        cluster.client().admin().createTopic(NewTopic.of("last", 1, 3)).join();
    }

    private static Path data(int node) {
        return nodes.files(node).dataDirectory();
    }

    private static void restore(int node, Path image) throws IOException {
        Directories.delete(data(node));
        Directories.copy(image, data(node));
    }

    private static void awaitHealth(int id, String reason) {
        await().atMost(LIMIT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(
                        () -> assertThat(nodes.get(id, "/health/ready").body()).contains(reason));
    }
}
