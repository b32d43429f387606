// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static io.varve.simulation.node.ClockCluster.SECOND;
import static io.varve.simulation.node.ClockCluster.YEAR;

import io.varve.loop.Ages;
import io.varve.node.clock.ClockReading;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.node.ClockCluster.Node;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** One seed of {@link ClockSimulationTest}: random jumps, restarts and outages, and the checks of the time and of all ages. */
final class ClockRun {
    private static final int[][] NODES_AND_VOTERS = {{1, 1}, {2, 2}, {3, 3}, {5, 5}, {2, 1}, {3, 3}, {5, 3}};
    private static final long STEP = 250;
    private static final long FAULTS_MILLIS = 150 * SECOND;

    /** A node may use its own clock within a second of the cluster time (K3). */
    private static final long TOLERANCE = 1_200;

    /** The nodes need this long to sample a change and to store it. A partition takes longer to get a new leader. */
    private static final long SPREAD_MILLIS = 3 * SECOND;

    /** A timestamp from {@code now()}, and when it was really taken. */
    private record Stamp(Node node, long millis, long trueMillis) {}

    private final SimRandom random;
    private final ClockCluster cluster;
    private final List<Node> wrong;
    private final boolean isMinority;
    private final List<Stamp> stamps = new ArrayList<>();
    private final List<Stamp> recent = new ArrayList<>();
    /** Recent timestamps from just after a jump. They are exempt if the jump ends before most voters have followed it. */
    private final List<Stamp> doubtful = new ArrayList<>();

    private final Map<Node, Long> absentMillis = new HashMap<>(); // when it last was out of touch with a majority
    private final List<String> history = new ArrayList<>();
    private final Map<String, Long> counts;
    private long jumpMillis;
    private long calmMillis; // when the last fault ends

    ClockRun(long seed, Map<String, Long> counts) {
        this.counts = counts;
        random = new SimRandom(seed).stream("faults");
        int[] size = NODES_AND_VOTERS[(int) (seed % NODES_AND_VOTERS.length)];
        cluster = new ClockCluster(seed, size[0], size[1]);
        isMinority = size[0] > 1 && random.nextBoolean();
        wrong = cluster.nodes.stream()
                .filter(node -> !isMinority || node.id > size[1] || node.id <= size[1] / 2)
                .toList();
    }

    void run() {
        watch(8 * SECOND);
        for (long end = cluster.trueMillis() + FAULTS_MILLIS; cluster.trueMillis() < end; ) {
            inject();
            watch(random.logUniform(STEP, 20 * SECOND));
        }
        if (random.nextBoolean()) {
            setClocks(wrong, 0);
        } else if (!isMinority) {
            setClocks(wrong, cluster.node(1).errorMillis());
        }
        watch(Math.max(0, calmMillis - cluster.trueMillis()) + 15 * SECOND);
        checkAging();
    }

    // ---- faults

    private void inject() {
        Node node = random.pick(cluster.nodes);
        List<Node> some = random.nextInt(4) == 0 ? cluster.nodes : List.of(node);
        long millis = random.logUniform(100, 40 * SECOND);
        int kind = random.nextInt(10);
        if (kind < 4) {
            setClocks(random.nextBoolean() ? wrong : List.of(random.pick(wrong)), random.between(-1, 1) * YEAR);
        } else if (kind < 7) {
            boolean isClean = random.nextBoolean();
            note((isClean ? "stop" : "kill") + " for " + millis + " ms", some, millis);
            some.forEach(one -> restart(one, isClean ? one::stop : one::kill, millis));
        } else if (kind == 7) {
            note("pause for " + millis + " ms", some, millis);
            some.forEach(one -> one.pause(millis));
        } else if (kind == 8) {
            note("isolate for " + millis + " ms", List.of(node), millis);
            cluster.isolate(node, millis);
        } else if (cluster.voters.size() > 2 && cluster.trueMillis() > calmMillis + 2 * SPREAD_MILLIS) {
            note("replace the disk", List.of(node), millis + 2 * SPREAD_MILLIS);
            restart(node, node::replaceDisk, millis);
            watch(millis + 2 * SPREAD_MILLIS); // One loss at a time.
        }
    }

    private void restart(Node node, Runnable end, long downMillis) {
        end.run();
        absentMillis.put(node, cluster.trueMillis());
        cluster.after(downMillis + random.nextLong(2 * SECOND), node::start);
    }

    private void setClocks(List<Node> nodes, long errorMillis) {
        note("set the error to " + errorMillis / YEAR + " years", nodes, 0);
        jumpMillis = cluster.trueMillis();
        nodes.forEach(node -> node.jump(errorMillis - node.errorMillis()));
    }

    private void note(String fault, List<Node> nodes, long millis) {
        calmMillis = Math.max(calmMillis, cluster.trueMillis() + millis + 2 * SECOND);
        history.add(cluster.trueMillis() + ": " + fault + " on "
                + nodes.stream().map(node -> node.id).toList());
    }

    // ---- checks

    private void watch(long millis) {
        for (long left = millis; left > 0; left -= STEP) {
            cluster.run(STEP);
            cluster.nodes.forEach(this::check);
            stamp();
        }
    }

    private boolean hasQuorum(Node node) {
        long reached = cluster.voters.stream()
                .filter(voter -> cluster.reaches(node, cluster.node(voter)))
                .count();
        return node.isRunning() && reached > cluster.voters.size() / 2;
    }

    /** Only a node in touch with a majority leads partitions, and receives the timestamps of the others. */
    private boolean mayLead(Node node) {
        return cluster.trueMillis() - absentMillis.getOrDefault(node, 0L) >= SPREAD_MILLIS
                && node.clock().reading().isSettled();
    }

    private void stamp() {
        Node node = random.pick(cluster.nodes);
        if (mayLead(node) && random.nextBoolean()) {
            Stamp stamp = new Stamp(node, node.now(), cluster.trueMillis());
            recent.add(stamp);
            if (!isMinority && cluster.trueMillis() - jumpMillis < SPREAD_MILLIS) {
                doubtful.add(stamp);
            }
        }
        doubtful.removeIf(this::isSharedByMajority);
        while (!recent.isEmpty() && cluster.trueMillis() - recent.get(0).trueMillis() >= SPREAD_MILLIS) {
            Stamp stamp = recent.remove(0);
            boolean isChecked = !doubtful.remove(stamp);
            counts.merge(isChecked ? "timestamps checked" : "timestamps exempted", 1L, Long::sum);
            if (isChecked) {
                stamps.add(stamp);
            }
        }
    }

    private boolean isSharedByMajority(Stamp stamp) {
        long expected = stamp.millis() + cluster.trueMillis() - stamp.trueMillis();
        long sharing = cluster.voters.stream()
                .map(cluster::node)
                .filter(voter ->
                        voter.isRunning() && Math.abs(voter.clock().reading().millis() - expected) <= 2 * TOLERANCE)
                .count();
        return sharing > cluster.voters.size() / 2;
    }

    private void check(Node node) {
        if (!hasQuorum(node)) {
            absentMillis.put(node, cluster.trueMillis());
        }
        if (isMinority && node.isRunning()) {
            checkMinority(node);
        }
        if (mayLead(node)) {
            Ages ages = node.ages();
            stamps.forEach(stamp -> checkAge(node, ages, stamp));
            recent.stream().filter(stamp -> stamp.node() == node).forEach(stamp -> checkAge(node, ages, stamp));
        }
    }

    private void checkAge(Node node, Ages ages, Stamp stamp) {
        long real = cluster.trueMillis() - stamp.trueMillis();
        long limit = 2 * real + 2 * TOLERANCE;
        if (ages.of(stamp.millis()) > limit || ages.cutoff(limit + 1) >= stamp.millis()) {
            fail(
                    "K5",
                    "the timestamp " + stamp.millis() + ", which node " + stamp.node().id + " took at "
                            + stamp.trueMillis() + ", has the age " + ages.of(stamp.millis()) + " after " + real
                            + " ms",
                    node);
        }
    }

    /** The time may lag only while too few right clocks answer. */
    private void checkMinority(Node node) {
        long now = cluster.trueMillis();
        ClockReading.Range range = node.clock().reading().range();
        if (node.ages().nowMillis() > now + TOLERANCE) {
            fail("K3", "a wrong minority makes records older", node);
        } else if (range != null && Math.abs(node.clock().nearestMillis(now) - now) > TOLERANCE) {
            fail("K8", "a wrong minority refuses the true time", node);
        } else if (range != null && range.latestMillis() - range.earliestMillis() < YEAR / 2) {
            counts.merge("times checked with a wrong minority", node.errorMillis() == 0 ? 0L : 1L, Long::sum);
            if (Math.abs(node.now() - now) > TOLERANCE) {
                fail("K3", "a wrong minority changes the time", node);
            }
        }
    }

    /** Without faults, every past timestamp ages at least at normal speed, and the gaps close. */
    private void checkAging() {
        long millis = 20 * SECOND;
        Map<Node, Ages> before = new TreeMap<>((a, b) -> a.id - b.id);
        cluster.nodes.forEach(node -> before.put(node, node.ages()));
        Stamp fresh = new Stamp(cluster.node(1), cluster.node(1).now(), cluster.trueMillis());
        watch(millis);
        before.forEach((node, earlier) -> {
            Ages ages = node.ages();
            if (Math.abs(ages.of(fresh.millis()) - millis) > 2 * TOLERANCE) {
                fail("K5", "a new timestamp has the age " + ages.of(fresh.millis()) + " after " + millis + " ms", node);
            }
            for (Stamp stamp : stamps) {
                if (stamp.millis() <= earlier.nowMillis()
                        && ages.of(stamp.millis()) < earlier.of(stamp.millis()) + millis - 2 * TOLERANCE) {
                    fail("K5", "the timestamp " + stamp.millis() + " ages too slowly since " + earlier, node);
                }
            }
            long gaps =
                    earlier.gaps().stream().mapToLong(Ages.Gap::lengthMillis).sum();
            if (node.clock().reading().gapMillis() > Math.max(0, gaps - millis + 2 * TOLERANCE)) {
                fail("K5", "the gaps do not close since " + earlier, node);
            }
        });
    }

    private void fail(String rule, String text, Node node) {
        throw new AssertionError(rule + ": " + text + "; " + node + "\n" + String.join("\n", history));
    }
}
