// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.controller.HealingConfig;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.simulation.check.HealingCheck;
import io.varve.simulation.check.Stop;
import io.varve.simulation.client.OperatorView;
import io.varve.simulation.client.ProducerKind;
import io.varve.simulation.client.ProducerSetup;
import io.varve.simulation.client.SimConsumer;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.client.SimProducer;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.SourceClients;
import io.varve.storage.Durability;
import io.varve.storage.LogId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The scenario of healing: four nodes under load lose one for good, and get a new one, in either order. An operator has placed one topic, and in
 * some runs moves a partition, or begins an upgrade and takes it back. With tiering or mirroring, healing moves their topics instead of its own.
 */
final class HealingTraffic {
    /**
     * How long no node must have started or stopped before healing acts. As on a real node, it exceeds the session timeout, because a delayed
     * heartbeat can unfence a dead node for that long.
     */
    static final Duration STEADY = Duration.ofSeconds(4);

    private static final long MILLI = 1_000_000L;
    private static final long LOOK_NANOS = 300 * MILLI;
    private static final String FREE = "free";
    private static final String PLACED = "placed";
    private static final int REPLICAS = 3;

    private final World world;
    private final OperatorView view;
    private final SimOperator operator;
    private final SimRandom random;
    private final List<Integer> founders;
    private final int newcomer;
    private final int lost;
    private final List<List<Integer>> placed;
    private final Map<String, String> configs = new TreeMap<>();
    private final List<SimProducer> producers = new ArrayList<>();
    private final @Nullable SimConsumer consumer;
    private final boolean sharesTopics;
    private final HealingCheck check;

    HealingTraffic(World world, OperatorView view, SimOperator operator, List<Integer> nodes) {
        this.world = world;
        this.view = view;
        this.operator = operator;
        this.random = world.random().stream("healing");
        this.founders = nodes.subList(0, nodes.size() - 1);
        this.newcomer = nodes.get(nodes.size() - 1);
        this.lost = random.pick(founders);
        this.sharesTopics =
                world.plan().shape().tiering() || world.plan().shape().mirroring();
        this.placed = sharesTopics ? List.of(someOf(founders)) : List.of(someOf(founders), someOf(founders));
        long afterMillis = random.between(500, 8_000);
        configs.put(HealingConfig.REPLACE_AFTER, Long.toString(afterMillis));
        configs.put(HealingConfig.REBALANCE, "true");
        long throttle = random.nextBoolean() ? 0 : random.logUniform(8_000, 80_000);
        // The state of queues is ten times as large as the other logs, because no node compacts it.
        configs.put(HealingConfig.THROTTLE, Long.toString(world.plan().shape().queues() ? 10 * throttle : throttle));
        for (String topic : sharesTopics ? List.<String>of() : List.of(FREE, PLACED)) {
            long pauseNanos = (topic.equals(FREE) ? random.between(80, 200) : 500) * MILLI;
            var setup = new ProducerSetup(
                    producers.size(),
                    ProducerKind.IDEMPOTENT,
                    topic,
                    nodes,
                    pauseNanos,
                    20,
                    6_000 * MILLI,
                    1_000 * MILLI);
            producers.add(new SimProducer(world.newClient(), setup, world.checker()));
        }
        this.consumer = sharesTopics ? null : new SimConsumer(world.newClient(), 0, FREE, 0, nodes, world.checker());
        this.check = new HealingCheck(world.checker(), lost, newcomer, afterMillis * MILLI);
        check.placed(PLACED, placed);
        world.host(newcomer).setAbsent(true);
    }

    HealingCheck check() {
        return check;
    }

    private List<Integer> someOf(List<Integer> nodes) {
        List<Integer> shuffled = new ArrayList<>(nodes);
        random.shuffle(shuffled);
        return List.copyOf(shuffled.subList(0, REPLICAS));
    }

    /** Repeats the set-up until it is complete, because the first attempts may come before the cluster is ready. */
    void begin() {
        MetadataImage image = view.committed();
        boolean hasConfigs = !image.entityConfigs().cluster().isEmpty();
        boolean lacksFree = !sharesTopics && image.topic(FREE).isEmpty();
        if (hasConfigs && !lacksFree && image.topic(PLACED).isPresent()) {
            play();
            return;
        }
        if (image.brokers().keySet().containsAll(founders)) {
            if (lacksFree) {
                operator.createTopic(FREE, world.plan().shape().partitions(), REPLICAS, 0, Durability.FLUSHED);
            }
            if (image.topic(PLACED).isEmpty()) {
                operator.createTopic(PLACED, placed);
            }
            if (!hasConfigs) {
                operator.setClusterConfigs(configs);
            }
        }
        world.scheduler().after(LOOK_NANOS, "set up healing", this::begin);
    }

    private void play() {
        producers.forEach(SimProducer::start);
        if (consumer != null) {
            consumer.start();
        }
        List<Integer> survivors = founders.stream().filter(node -> node != lost).toList();
        within(1_000, 8_000, "a node is lost", () -> {
            world.host(lost).setAbsent(true);
            world.kill(lost, true);
            if (sharesTopics || world.plan().shape().queues()) {
                giveUpLostNode();
            }
        });
        within(1_000, 13_000, "a node is added", () -> {
            world.host(newcomer).setAbsent(false);
            world.start(newcomer);
        });
        if (random.nextBoolean()) {
            within(0, 8_000, "an operator moves a partition", () -> move(someOf(survivors)));
        }
        if (random.nextInt(4) == 0) {
            int node = random.pick(survivors);
            within(1_000, 6_000, "an upgrade begins", () -> {
                restart(node, true);
                within(5_000, 10_000, "the upgrade is taken back", () -> restart(node, false));
            });
        }
    }

    /** A written partition can lose its last complete replica with that node, and then waits for the operator (P31). */
    private void giveUpLostNode() {
        if (view.committed().isEligible(lost)) { // It can still win an election, by the log that it has reported.
            world.scheduler().after(LOOK_NANOS, "wait for the lost node's fencing", this::giveUpLostNode);
            return;
        }
        world.checker().stopping(lost, Stop.OTHER_DISK);
        world.checker().started(lost, new UUID(lost, -1));
        operator.giveUp(lost);
        operator.startRecovering();
    }

    private void within(long fromMillis, long toMillis, String what, Runnable action) {
        check.expectStep();
        world.scheduler().after(random.between(fromMillis, toMillis) * MILLI, what, () -> {
            action.run();
            check.stepDone();
        });
    }

    private void move(List<Integer> to) {
        String name =
                world.plan().shape().mirroring() ? SourceClients.INPUT : sharesTopics ? TieringTraffic.EVENTS : FREE;
        view.committed().topic(name).ifPresent(topic -> move(topic, to));
    }

    private void move(TopicImage topic, List<Integer> to) {
        int partition = random.nextInt(topic.partitions().size());
        check.requested(topic.name(), partition, to);
        operator.move(new LogId(topic.id(), partition), to, 0);
    }

    private void restart(int node, boolean withNextRelease) {
        world.host(node).installNextRelease(withNextRelease);
        world.kill(node, false);
    }

    void stop() {
        producers.forEach(SimProducer::stop);
    }

    int waiting() {
        return producers.stream().mapToInt(SimProducer::waiting).sum();
    }
}
