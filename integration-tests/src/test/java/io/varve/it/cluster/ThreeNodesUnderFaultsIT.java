// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.TopicPartition;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nothing that was acknowledged is lost, doubled or out of order, whatever becomes of single nodes or of all of them. {@code dev/failover-run} does the
 * same at length, with figures.
 */
@Timeout(value = 180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ThreeNodesUnderFaultsIT {
    private static final long SEED = Long.getLong("varve.it.seed", System.nanoTime());
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(2, 500, 300);
    private static final int SOME_RECORDS = 500;
    private static final Duration LONGER_THAN_A_SESSION = Duration.ofSeconds(5);
    private static final int GAP_MS_MAX = 2000;

    private final List<LoadedCluster> judged = new ArrayList<>();

    private ClusterProcesses nodes;

    private LoadedCluster cluster;

    @BeforeAll
    void format(@TempDir Path directory) throws IOException {
        nodes = ClusterProcesses.format(directory, LoadedCluster.NODES);
    }

    @BeforeEach
    void load(TestInfo test) throws IOException {
        cluster = LoadedCluster.onto(nodes, test.getTestMethod().orElseThrow().getName(), LOAD, SEED);
    }

    @AfterEach
    void closeClients() {
        if (!judged.contains(cluster)) {
            nodes.close(); // whatever state they are in
        }
        cluster.closeClients();
    }

    @AfterAll
    void compareReplicas() throws IOException {
        nodes.stopAll();
        for (LoadedCluster each : judged) {
            assertThat(each.compareReplicas()).as("seed %s", SEED).isEmpty();
        }
        assertThat(nodes.errorLines()).as("seed %s", SEED).isEmpty();
    }

    @Test
    void shouldGoOnWithoutALeader() throws IOException {
        killAndBringBack(cluster.leaderThatIsNotController());
        assertPromisesKept();
    }

    @Test
    void shouldGoOnWithoutTheController() throws IOException {
        killAndBringBack(cluster.view().controllerId());
        assertPromisesKept();
    }

    @Test
    void shouldGoOnWithoutAFollower() throws IOException {
        int follower = cluster.leaderThatIsNotController();
        cluster.moveLeadershipAway(follower);
        assertThat(cluster.ledBy(follower)).isEmpty();
        cluster.nodes().kill(follower);
        cluster.awaitTakeover(cluster.load().partitions(), System.nanoTime());
        cluster.bringBack(follower);
        assertPromisesKept();
    }

    @Test
    void shouldComeBackAfterAllWereKilled() throws IOException {
        Random random = new Random(SEED);
        List<Integer> order = new ArrayList<>(cluster.nodes().ids());
        Collections.shuffle(order, random);
        order.forEach(cluster.nodes()::kill);
        for (int id : order) {
            cluster.nodes().launch(id);
            Pauses.of(Duration.ofMillis(random.nextInt(GAP_MS_MAX)));
        }
        cluster.nodes().awaitReady();
        cluster.awaitTakeover(cluster.load().partitions(), System.nanoTime());
        cluster.view().awaitInSync();
        assertPromisesKept();
    }

    @Test
    void shouldReplaceALeaderThatDoesNotAnswer() throws IOException {
        int leader = cluster.leaderThatIsNotController();
        List<TopicPartition> affected = cluster.ledBy(leader);
        cluster.nodes().freeze(leader);
        long frozen = System.nanoTime();
        Pauses.of(LONGER_THAN_A_SESSION);
        cluster.nodes().thaw(leader);
        cluster.awaitTakeover(affected, frozen);
        cluster.view().awaitInSync();
        assertPromisesKept();
    }

    @Test
    void shouldStopALeaderWithoutAnErrorForClients() throws IOException {
        int leader = cluster.leaderThatIsNotController();
        List<TopicPartition> affected = cluster.ledBy(leader);
        long signal = System.nanoTime();
        assertThat(cluster.nodes().stop(leader)).as("exit code").isZero();
        cluster.awaitTakeover(affected, signal);
        cluster.awaitAcknowledged(SOME_RECORDS);
        cluster.bringBack(leader);
        assertPromisesKept();
    }

    private void killAndBringBack(int victim) throws IOException {
        List<TopicPartition> affected = cluster.ledBy(victim);
        long signal = System.nanoTime();
        cluster.nodes().kill(victim);
        long longest = Collections.max(cluster.awaitTakeover(affected, signal).values());
        System.out.printf(
                "seed %d: node %d killed, %s taken over within %d ms%n",
                SEED, victim, affected, TimeUnit.NANOSECONDS.toMillis(longest));
        cluster.awaitAcknowledged(SOME_RECORDS);
        cluster.bringBack(victim);
    }

    private void assertPromisesKept() throws IOException {
        LoadedCluster.Verdict verdict = cluster.judgeWhatIsRead();
        judged.add(cluster);
        verdict.assertPromisesKept(SEED);
    }
}
