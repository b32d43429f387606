// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.balance.Plan.NodeShares;
import io.varve.metadata.balance.Plan.PlannedMove;
import io.varve.metadata.balance.Plan.Share;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.ReplicaId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the properties of every plan on random clusters. */
@Tag("slow")
class PlannerPropertyTest {

    private static final int SEEDS = 300;
    private static final int MAX_PARTITIONS = 400;

    /** Returns a random cluster with racks, fenced, drained or leaving nodes, and moving or offline partitions. */
    private static TestCluster any(Random random) {
        var cluster = new TestCluster();
        int nodes = 1 + random.nextInt(random.nextBoolean() ? 6 : 100);
        int racks = random.nextInt(5);
        for (int id = 1; id <= nodes; id++) {
            var duty = random.nextInt(8) > 0 ? Duty.ALL : Duty.values()[random.nextInt(3)];
            cluster.node(id, racks == 0 ? "" : "r" + random.nextInt(racks), random.nextInt(10) > 0, duty);
        }
        int partitions = random.nextInt(MAX_PARTITIONS);
        int used = 1 + random.nextInt(nodes); // the others have joined
        for (int i = 0; i < partitions; i++) {
            var replicas = someOf(random, used, 1 + random.nextInt(3));
            var topic = (random.nextInt(5) == 0 ? "__" : "t") + random.nextInt(4);
            switch (random.nextInt(20)) {
                case 0 -> cluster.moving(topic, replicas, someOf(random, nodes, 1 + random.nextInt(3)));
                case 1 -> cluster.withoutLeader(topic, replicas.toArray(new Integer[0]));
                default -> cluster.partition(topic, size(random), replicas.toArray(new Integer[0]));
            }
        }
        return cluster;
    }

    /** Returns an unconstrained cluster: no racks, only healthy nodes, and one replication factor. */
    private static TestCluster plain(Random random, int replicas, boolean sized) {
        var cluster = new TestCluster();
        int nodes = replicas + random.nextInt(random.nextBoolean() ? 6 : 50);
        cluster.nodes(IntStream.rangeClosed(1, nodes).toArray());
        int used = replicas + random.nextInt(nodes - replicas + 1);
        for (int i = random.nextInt(MAX_PARTITIONS); i > 0; i--) {
            cluster.partition(
                    "t" + random.nextInt(5),
                    sized ? size(random) : 10,
                    someOf(random, used, replicas).toArray(new Integer[0]));
        }
        return cluster;
    }

    private static long size(Random random) {
        return (long) Math.pow(1000, 1 + random.nextDouble());
    }

    private static List<Integer> someOf(Random random, int nodes, int count) {
        var all = new ArrayList<>(IntStream.rangeClosed(1, nodes).boxed().toList());
        Collections.shuffle(all, random);
        return List.copyOf(all.subList(0, Math.min(count, nodes)));
    }

    private static Goal goal(Random random, TestCluster cluster) {
        var leaving = new HashSet<Integer>();
        int nodes = cluster.image.brokers().size();
        for (int i = random.nextInt(3); i > 0; i--) {
            leaving.add(1 + random.nextInt(nodes));
        }
        var topics = random.nextInt(4) == 0 ? Set.of("t0", "__1") : Set.<String>of();
        return new Goal(topics, leaving, random.nextInt(5) == 0, random.nextInt(4) == 0 ? 1 + random.nextInt(4) : 0);
    }

    private static long difference(Plan plan, ToLongFunction<Share> what) {
        var all = plan.nodes().stream().map(NodeShares::after).mapToLong(what).summaryStatistics();
        return all.getMax() - all.getMin();
    }

    @Test
    void shouldFollowAPlanWithAnEmptyOne() {
        for (int seed = 0; seed < SEEDS; seed++) {
            var random = new Random(seed);
            var cluster = any(random);
            var goal = goal(random, cluster);
            var plan = cluster.plan(goal);
            assertThat(cluster.plan(goal)).as("seed %d", seed).isEqualTo(plan);
            var next = cluster.after(plan).plan(goal);
            assertThat(next.moves()).as("seed %d", seed).isEmpty();
            assertThat(next.problems()).as("seed %d", seed).hasSameSizeAs(plan.problems());
            assertThat(next.nodes())
                    .as("seed %d", seed)
                    .extracting(NodeShares::before)
                    .isEqualTo(plan.nodes().stream().map(NodeShares::after).toList());
        }
    }

    @Test
    void shouldPlaceReplicasOnlyWhereTheyMayBe() {
        for (int seed = 0; seed < SEEDS; seed++) {
            var random = new Random(seed);
            var cluster = any(random);
            var goal = goal(random, cluster);
            var plan = cluster.plan(goal);
            for (var move : plan.moves()) {
                var p = cluster.image.partition(TestCluster.id(move.topic()), move.partition());
                assertThat(move.from()).isEqualTo(p.orElseThrow().replicas());
                assertThat(p.orElseThrow().move()).isEmpty();
                assertThat(goal.topics().isEmpty() || goal.topics().contains(move.topic()))
                        .isTrue();
                assertThat(move.to())
                        .as("seed %d", seed)
                        .doesNotHaveDuplicates()
                        .isNotEmpty();
                var added = new ArrayList<>(move.to());
                added.removeAll(move.from());
                assertThat(added)
                        .as("seed %d", seed)
                        .allMatch(node -> takes(cluster.image.broker(node).orElseThrow(), goal));
                assertThat(move.bytes())
                        .isEqualTo(added.size()
                                * cluster.size(new ReplicaId(TestCluster.id(move.topic()), move.partition())));
            }
            if (plan.problems().isEmpty() && goal.topics().isEmpty()) {
                plan.nodes().stream()
                        .filter(node -> leaves(cluster.image.broker(node.node()).orElseThrow(), goal))
                        .forEach(node -> assertThat(node.after()).isEqualTo(new Share(0, 0, 0)));
            }
        }
    }

    private static boolean leaves(BrokerImage node, Goal goal) {
        return node.duty() == Duty.LEAVE || goal.leaving().contains(node.id());
    }

    private static boolean takes(BrokerImage node, Goal goal) {
        return node.eligible() && node.duty() != Duty.LEAVE && !leaves(node, goal);
    }

    @Test
    void shouldBalanceAnUnconstrainedCluster() {
        for (int seed = 0; seed < SEEDS; seed++) {
            var random = new Random(seed);
            var cluster = plain(random, 1 + random.nextInt(3), true);
            if (random.nextBoolean()) { // Mix in other replication factors.
                int nodes = cluster.image.brokers().size();
                for (int i = random.nextInt(50); i > 0; i--) {
                    cluster.partition(
                            "mixed",
                            size(random),
                            someOf(random, nodes, 1 + random.nextInt(4)).toArray(new Integer[0]));
                }
            }
            var plan = cluster.plan();
            assertThat(difference(plan, Share::replicas)).as("seed %d", seed).isLessThanOrEqualTo(1);
            assertThat(difference(plan, Share::preferredLeaders))
                    .as("seed %d", seed)
                    .isLessThanOrEqualTo(1);
            long average = plan.nodes().stream()
                            .mapToLong(node -> node.after().bytes())
                            .sum()
                    / plan.nodes().size();
            long largest = sizes(cluster).max().orElse(0);
            assertThat(difference(plan, Share::bytes))
                    .as("seed %d", seed)
                    .isLessThanOrEqualTo(Math.max(average / 5, largest));
        }
    }

    private static LongStream sizes(TestCluster cluster) {
        return cluster.image.topics().all().stream()
                .flatMap(topic -> topic.partitions().stream().map(p -> new ReplicaId(topic.id(), p.partition())))
                .mapToLong(cluster::size);
    }

    /** With racks of one size the bounds are the same, and each partition is on as many racks as it can be. */
    @Test
    void shouldKeepEqualRacksApartAndEven() {
        for (int seed = 0; seed < SEEDS; seed++) {
            var random = new Random(seed);
            int racks = 2 + random.nextInt(3);
            int each = 1 + random.nextInt(5);
            var cluster = new TestCluster();
            for (int id = 1; id <= racks * each; id++) {
                cluster.rack("r" + id % racks, id);
            }
            int replicas = 1 + random.nextInt(Math.min(3, racks * each));
            for (int i = random.nextInt(MAX_PARTITIONS); i > 0; i--) {
                cluster.partition(
                        "t", 10, someOf(random, racks * each, replicas).toArray(new Integer[0]));
            }
            var plan = cluster.plan();
            assertThat(difference(plan, Share::replicas)).as("seed %d", seed).isLessThanOrEqualTo(1);
            assertThat(difference(plan, Share::preferredLeaders))
                    .as("seed %d", seed)
                    .isLessThanOrEqualTo(1);
            cluster.after(plan);
            int most = (replicas + racks - 1) / racks;
            for (var topic : cluster.image.topics().all()) {
                for (var p : topic.partitions()) {
                    var found = new HashMap<Integer, Integer>();
                    p.replicas().forEach(node -> found.merge(node % racks, 1, Integer::sum));
                    assertThat(found.values()).as("seed %d", seed).allMatch(count -> count <= most);
                }
            }
        }
    }

    @Test
    void shouldMoveNoReplicaThatNeedNot() {
        for (int seed = 0; seed < SEEDS; seed++) {
            var random = new Random(seed);
            var plan = plain(random, 1 + random.nextInt(3), false).plan();
            long all = plan.nodes().stream()
                    .mapToLong(node -> node.before().replicas())
                    .sum();
            int nodes = plan.nodes().size();
            long low = all / nodes;
            long high = (all + nodes - 1) / nodes;
            long tooMany = plan.nodes().stream()
                    .mapToLong(node -> Math.max(0, node.before().replicas() - high))
                    .sum();
            long tooFew = plan.nodes().stream()
                    .mapToLong(node -> Math.max(0, low - node.before().replicas()))
                    .sum();
            long copies = plan.moves().stream().mapToLong(PlannedMove::bytes).sum() / 10;
            assertThat(copies).as("seed %d", seed).isEqualTo(Math.max(tooMany, tooFew));
        }
    }

    /** No node exceeds both its initial and its final size while another move could go first. */
    @Test
    void shouldOverfillANodeOnlyWhenNothingElseIsLeft() {
        for (int seed = 0; seed < SEEDS; seed++) {
            var random = new Random(seed);
            var plan = any(random).plan();
            var now = new HashMap<Integer, Long>();
            var most = new HashMap<Integer, Long>();
            for (var node : plan.nodes()) {
                now.put(node.node(), weight(node.before()));
                most.put(node.node(), Math.max(weight(node.before()), weight(node.after())));
            }
            var left = new ArrayList<>(plan.moves());
            while (!left.isEmpty()) {
                var move = left.remove(0);
                if (!hasRoom(move, now, most)) {
                    assertThat(left).as("seed %d", seed).noneMatch(other -> hasRoom(other, now, most));
                }
                gets(move).forEach(node -> now.merge(node, weight(move), Long::sum));
                move.from().stream()
                        .filter(node -> !move.to().contains(node))
                        .forEach(node -> now.merge(node, -weight(move), Long::sum));
            }
        }
    }

    private static List<Integer> gets(PlannedMove move) {
        return move.to().stream().filter(node -> !move.from().contains(node)).toList();
    }

    private static boolean hasRoom(PlannedMove move, Map<Integer, Long> now, Map<Integer, Long> most) {
        return gets(move).stream()
                .allMatch(node -> now.getOrDefault(node, 0L) + weight(move) <= most.getOrDefault(node, 0L));
    }

    private static long weight(Share share) {
        return share.bytes() + share.replicas();
    }

    private static long weight(PlannedMove move) {
        return gets(move).isEmpty() ? 0 : move.bytes() / gets(move).size() + 1;
    }
}
