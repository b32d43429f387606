// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.CoordinatorTopic;
import io.varve.group.GroupCoordinator;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.simulation.check.TransactionEvents;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.ClientHost;
import io.varve.simulation.client.ClientRequest;
import io.varve.simulation.client.NodeCalls;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.Shape;
import io.varve.simulation.engine.Trace;
import io.varve.storage.Durability;
import io.varve.storage.LogId;
import io.varve.transaction.machine.TransactionSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** A whole simulated cluster without random faults, traffic or retention, whose one client does what a test says. Invariants are checked. */
final class ScriptedCluster implements AutoCloseable {
    static final String TOPIC = "orders";
    private static final long MILLI = 1_000_000L;
    private static final int LIMIT_MILLIS = 30_000;
    private static final List<Integer> NODES = List.of(1, 2, 3);

    final World world;
    final TransactionEvents events;
    private final ClientHost client;
    private final NodeCalls calls;
    private final SimOperator operator;

    ScriptedCluster() {
        this(NODES.size());
    }

    ScriptedCluster(int coordinatorReplicas) {
        Shape shape = new Shape(NODES.size(), NODES.size(), 1, 0, 0, 0, 0).withTransactions(true);
        world = new World(new FaultPlan(1, shape, List.of()), new Trace());
        events = world.checker().transactions();
        client = world.newClient();
        calls = new NodeCalls(client);
        operator = new SimOperator(world.newClient(), NODES, world.operatorView());
        world.begin();
        runUntil("the nodes are unfenced", () -> NODES.stream().allMatch(image()::isEligible));
        operator.createTopic(TOPIC, 1, NODES.size(), 0, Durability.FLUSHED);
        operator.createInternalTopic(TransactionSettings.TOPIC.name(), 1, coordinatorReplicas, 4_000);
        operator.createInternalTopic(GroupCoordinator.TOPIC, 1, NODES.size(), 4_000);
        runUntil("the topics exist", () -> image().topics().all().size() == 3);
        run(500);
    }

    /** Returns a key that falls into the only shard of this topic. */
    static String key(CoordinatorTopic topic, String prefix) {
        return IntStream.iterate(0, n -> n + 1)
                .mapToObj(n -> prefix + n)
                .filter(name -> topic.shardOf(name) == 0)
                .findFirst()
                .orElseThrow();
    }

    long nowMillis() {
        return client.nowMillis();
    }

    private MetadataImage image() {
        return world.log().committed();
    }

    LogId log(String topic) {
        return new LogId(image().topic(topic).orElseThrow().id(), 0);
    }

    PartitionImage partition(String topic) {
        return image().topic(topic).orElseThrow().partitions().get(0);
    }

    /** Hands the topic's partition to another replica. */
    void changeLeader(String topic) {
        int before = partition(topic).leader();
        operator.transfer(log(topic), before % NODES.size() + 1);
        runUntil("the leader has changed", () -> partition(topic).leader() != before);
        run(300);
    }

    /** Runs the action, and then loses what it wrote to this topic's only replica in a forced recovery of the quorum. */
    void loseWritesTo(String topic, Runnable action) {
        int node = partition(topic).leader();
        world.rememberDisk(node);
        restartLeader(topic, () -> {});
        action.run();
        restartLeader(topic, () -> {
            assertThat(world.restoreDisk(node)).isTrue();
            assertThat(world.recoverQuorum(node % NODES.size() + 1, false)).isTrue();
        });
    }

    private void restartLeader(String topic, Runnable whileStopped) {
        PartitionImage before = partition(topic);
        world.kill(before.leader(), false);
        whileStopped.run();
        NODES.forEach(world::start);
        runUntil(
                "the partition has a leader again",
                () -> partition(topic).hasLeader() && partition(topic).leaderEpoch() > before.leaderEpoch());
        run(1_000);
    }

    /** Cuts a node off from the other nodes. The client still reaches it. */
    void cutOff(int node) {
        NODES.stream()
                .filter(other -> other != node)
                .forEach(other -> world.network().partition(node, other));
    }

    /** Cuts the link between the topic's leader and one follower, such that the other topic can still commit. */
    void stallCommits(String topic, String other) {
        if (partition(topic).leader() == partition(other).leader()) {
            changeLeader(topic);
        }
        int leader = partition(topic).leader();
        NODES.stream()
                .filter(node -> node != leader && node != partition(other).leader())
                .forEach(node -> world.network().partition(leader, node));
    }

    /** Cuts the leader of the topic's partition off, and waits until every partition that it led has another leader. */
    void isolateLeader(String topic) {
        int before = partition(topic).leader();
        cutOff(before);
        runUntil(
                "the leaders have changed",
                () -> image().topics().all().stream()
                        .map(one -> one.partitions().get(0))
                        .allMatch(partition -> partition.hasLeader() && partition.leader() != before));
        run(2_000);
    }

    /** Returns the replica of the topic's leader. */
    HostedReplica leader(String topic) {
        return Objects.requireNonNull(leaderNode(topic).replicas().find(log(topic)));
    }

    long leaderNanos(String topic) {
        return leaderNode(topic).loop().nowNanos();
    }

    private RunningNode leaderNode(String topic) {
        return Objects.requireNonNull(world.running(partition(topic).leader()));
    }

    /** Sends a request to the leader of the topic's partition. The list receives the answer. */
    List<ClientAnswer> send(String topic, ClientRequest request) {
        List<ClientAnswer> answers = new ArrayList<>();
        calls.call(partition(topic).leader(), request, LIMIT_MILLIS * MILLI, answers::add);
        return answers;
    }

    ClientAnswer call(String topic, ClientRequest request) {
        return await(send(topic, request));
    }

    ClientAnswer await(List<ClientAnswer> answers) {
        runUntil("the request is answered", () -> !answers.isEmpty());
        return answers.get(0);
    }

    void run(int millis) {
        boolean[] isOver = {false};
        world.scheduler().after(millis * MILLI, "the script goes on", () -> isOver[0] = true);
        runUntil("the time is over", () -> isOver[0]);
    }

    private void runUntil(String what, BooleanSupplier condition) {
        long limit = world.scheduler().now() + LIMIT_MILLIS * MILLI;
        while (!condition.getAsBoolean()
                && world.checker().isClean()
                && world.scheduler().now() < limit) {
            world.scheduler().step();
        }
        assertThat(world.checker().violations()).isEmpty();
        assertThat(condition.getAsBoolean()).as("L10: " + what).isTrue();
    }

    @Override
    public void close() {
        world.end();
    }
}
