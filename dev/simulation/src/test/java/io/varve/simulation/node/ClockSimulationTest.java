// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static io.varve.simulation.node.ClockCluster.HOUR;
import static io.varve.simulation.node.ClockCluster.SECOND;
import static io.varve.simulation.node.ClockCluster.YEAR;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.varve.simulation.node.ClockCluster.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates the cluster clock alone, on one to five nodes. {@code -Dclock.seeds} and {@code -Dclock.from} choose the seeds. */
class ClockSimulationTest {
    private static final long MINUTE = 60 * SECOND;

    @Test
    void shouldAgeNothingTooFastAndEverythingInTheEnd() {
        run(1, 14);
    }

    @ParameterizedTest
    @ValueSource(longs = {2523, 4321, 4948, 4955, 10775, 10909, 13109})
    void shouldPassASeedThatOnceFailed(long seed) {
        run(seed, 1);
    }

    @Test
    @Tag("release")
    void shouldDoSoForManySeeds() {
        run(Long.getLong("clock.from", 1), Long.getLong("clock.seeds", 1000));
    }

    private static void run(long from, long seeds) {
        Map<String, Long> counts = new TreeMap<>();
        List<Long> failed = new ArrayList<>();
        for (long seed = from; seed < from + seeds; seed++) {
            try {
                new ClockRun(seed, counts).run();
            } catch (AssertionError e) {
                failed.add(seed);
                System.out.println("seed " + seed + " failed: " + e.getMessage());
            }
        }
        assertThat(failed).as("the failed seeds").isEmpty();
        System.out.println(seeds + " seeds: " + counts);
    }

    private static ClockCluster running(int nodes) {
        ClockCluster cluster = new ClockCluster(1, nodes, nodes);
        cluster.run(5 * SECOND);
        return cluster;
    }

    private static void assertTrueTime(ClockCluster cluster, Node node) {
        assertThat(node.now()).as("%s", node).isCloseTo(cluster.trueMillis(), within(SECOND));
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR, -YEAR})
    void shouldKeepTheTimeIfOneVoterIsDownAndAnotherJumps(long jump) {
        ClockCluster cluster = running(3);
        cluster.node(3).kill();
        cluster.node(1).jump(jump);
        cluster.run(MINUTE);
        for (Node node : cluster.nodes.subList(0, 2)) {
            assertTrueTime(cluster, node);
            assertThat(node.ages().gaps()).isEmpty();
        }
    }

    @Test
    void shouldSkipTheDowntimeIfOneOfTwoClocksIsBehindTheStoredTime() {
        ClockCluster cluster = running(3);
        long beforeDowntime = cluster.trueMillis();
        cluster.node(1).jump(-YEAR);
        cluster.nodes.forEach(Node::stop);
        cluster.run(HOUR);
        cluster.node(1).start();
        cluster.node(2).start();
        cluster.run(5 * SECOND);
        long stamp = cluster.node(2).now();
        for (Node node : cluster.nodes.subList(0, 2)) {
            assertTrueTime(cluster, node);
            assertThat(node.ages().of(beforeDowntime)).isLessThan(12 * SECOND);
        }

        cluster.node(3).start();
        cluster.run(5 * SECOND);
        for (Node node : cluster.nodes) {
            assertTrueTime(cluster, node);
            assertThat(node.ages().of(stamp)).isLessThan(12 * SECOND);
        }
    }

    @Test
    void shouldCopyTheGapsToAnEmptyNodeAfterAllClocksJumped() {
        ClockCluster cluster = running(3);
        long stamp = cluster.node(1).now();
        cluster.nodes.forEach(node -> node.jump(YEAR));
        cluster.run(5 * SECOND);
        cluster.node(1).replaceDisk();
        cluster.node(1).start();
        cluster.run(5 * SECOND);
        assertThat(cluster.node(1).ages().of(stamp)).isBetween(8 * SECOND, 22 * SECOND);
    }

    @Test
    void shouldCopyTheGapThatANodeMissedWhileItWasCutOff() {
        ClockCluster cluster = running(3);
        cluster.isolate(cluster.node(3), 20 * SECOND);
        cluster.run(6 * SECOND);
        cluster.nodes.forEach(node -> node.jump(-YEAR));
        cluster.run(5 * SECOND);
        long stamp = cluster.node(1).now();
        cluster.nodes.forEach(node -> node.jump(YEAR));
        cluster.run(15 * SECOND);
        assertThat(cluster.node(3).ages().of(stamp)).isLessThan(32 * SECOND);
    }

    @Test
    void shouldCopyTheDowntimeOfTheMajorityToANodeThatWasCutOff() {
        ClockCluster cluster = running(3);
        long stamp = cluster.node(1).now();
        cluster.isolate(cluster.node(3), HOUR + MINUTE);
        cluster.node(1).kill();
        cluster.node(2).kill();
        cluster.run(HOUR);
        cluster.node(1).start();
        cluster.node(2).start();
        cluster.run(2 * MINUTE);
        assertThat(cluster.node(1).ages().of(stamp)).isLessThan(5 * MINUTE);
        assertThat(cluster.node(3).ages().of(stamp)).isLessThan(5 * MINUTE);
    }

    @Test
    void shouldKeepWhatWasStampedInThePastWhenANodeResumesFromAVoterThatMissedIt() {
        ClockCluster cluster = running(3);
        cluster.isolate(cluster.node(3), 15 * SECOND);
        cluster.run(6 * SECOND);
        cluster.nodes.forEach(node -> node.jump(-YEAR));
        cluster.run(5 * SECOND);
        long stamp = cluster.node(2).now();
        cluster.node(1).kill();
        cluster.node(2).kill();
        cluster.nodes.forEach(node -> node.jump(YEAR));
        cluster.run(5 * SECOND);
        cluster.node(2).start();
        cluster.run(3 * SECOND);
        for (Node node : cluster.nodes.subList(1, 3)) {
            assertTrueTime(cluster, node);
            assertThat(node.ages().of(stamp)).as("%s", node).isLessThan(16 * SECOND);
        }
    }

    @Test
    void shouldKeepWhatAVoterStampsWhileOnlyItSeesAMajorityOfClocksThatAreBehind() {
        ClockCluster cluster = running(3);
        cluster.cut(cluster.node(1), cluster.node(2), HOUR);
        cluster.run(6 * SECOND);
        cluster.node(1).jump(-YEAR);
        cluster.node(3).jump(-YEAR);
        cluster.run(MINUTE);
        long stamp = cluster.node(3).now();
        cluster.run(SECOND);
        assertTrueTime(cluster, cluster.node(2));
        assertThat(stamp).isLessThan(cluster.trueMillis() - YEAR / 2);
        assertThat(cluster.node(2).ages().of(stamp)).isLessThan(3 * SECOND);
    }

    @Test
    void shouldNotCountOneNodesDowntimeAsAGapAfterAStepBackThatAllHaveTaken() {
        ClockCluster cluster = running(3);
        cluster.nodes.forEach(node -> node.jump(-HOUR));
        cluster.run(5 * SECOND);
        cluster.node(3).stop();
        cluster.run(MINUTE);
        cluster.node(3).start();
        cluster.run(5 * SECOND);
        cluster.nodes.forEach(node -> assertThat(node.ages().gaps()).isEmpty());
    }

    @Test
    void shouldNotSpreadTheGapOfOneSuspendedNode() {
        ClockCluster cluster = running(3);
        cluster.node(3).pause(2 * MINUTE);
        cluster.run(2 * MINUTE + 5 * SECOND);
        assertThat(cluster.node(3).ages().gaps()).isNotEmpty();
        assertThat(cluster.node(1).ages().gaps()).isEmpty();
    }

    @Test
    void shouldAgreeOnOneTimeWithinAWideRange() {
        ClockCluster cluster = running(3);
        cluster.isolate(cluster.node(3), 20 * SECOND);
        cluster.run(6 * SECOND);
        cluster.node(1).jump(YEAR);
        cluster.node(2).jump(YEAR);
        cluster.run(5 * SECOND);
        cluster.node(2).kill();
        cluster.run(15 * SECOND);
        assertThat(cluster.node(3).now()).isCloseTo(cluster.node(1).now(), within(SECOND));
    }

    @Test
    void shouldKeepTheGapsOverARestart() {
        ClockCluster cluster = running(1);
        Node node = cluster.node(1);
        node.jump(YEAR);
        long stamp = cluster.trueMillis();
        cluster.run(5 * SECOND);
        long fresh = node.now();
        node.stop();
        node.start();
        cluster.run(MINUTE);
        assertThat(node.ages().of(stamp)).isLessThan(3 * MINUTE);
        assertThat(node.ages().of(fresh)).isCloseTo(MINUTE, within(2 * SECOND));
    }

    /** This is a known limit: the gap closes over the timestamps of producers that have stayed behind. */
    @Test
    void shouldMakeNewRecordsAsOldAsTheJumpIfAllNodesStayAheadOfTheirProducers() {
        ClockCluster cluster = running(3);
        Node node = cluster.node(1);
        cluster.nodes.forEach(one -> one.jump(YEAR));
        cluster.run(10 * MINUTE);
        assertThat(node.ages().of(cluster.trueMillis())).isCloseTo(10 * MINUTE, within(3 * SECOND));

        long future = node.now();
        cluster.nodes.forEach(one -> one.jump(-YEAR));
        cluster.run(MINUTE);
        assertThat(node.ages().of(future)).isZero();
        assertThat(node.ages().of(cluster.trueMillis() - 30 * SECOND)).isCloseTo(30 * SECOND, within(2 * SECOND));
    }

    /** A laptop's monotonic clock stops during sleep, and that of a paused virtual machine may continue. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepOldRecordsAndExpireNewOnesAfterSixtyHoursOfSleep(boolean isMonotonicRunning) {
        for (int nodes : List.of(1, 3)) {
            ClockCluster cluster = running(nodes);
            Node node = cluster.node(1);
            long old = node.now();
            if (isMonotonicRunning) {
                cluster.nodes.forEach(one -> one.pause(60 * HOUR));
                cluster.run(60 * HOUR);
            } else {
                cluster.nodes.forEach(one -> one.jump(60 * HOUR));
            }
            assertThat(node.ages().of(old)).isLessThan(2 * SECOND);
            cluster.run(2 * SECOND);
            long fresh = node.now();
            cluster.run(MINUTE + SECOND);
            assertThat(node.ages().cutoff(MINUTE)).isGreaterThanOrEqualTo(fresh);
            assertThat(node.ages().cutoff(3 * MINUTE)).isLessThan(old);
        }
    }
}
