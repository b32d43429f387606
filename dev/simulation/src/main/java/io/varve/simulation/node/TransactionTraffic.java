// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.coordinator.CoordinatorTopic;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.simulation.check.TransactionEvents;
import io.varve.simulation.client.OperatorView;
import io.varve.simulation.client.RoutedCalls;
import io.varve.simulation.client.SharedTopics;
import io.varve.simulation.client.SimCommittedReader;
import io.varve.simulation.client.SimConditionalAppender;
import io.varve.simulation.client.SimKeyWriter;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.client.SimTransactionalProducer;
import io.varve.simulation.engine.Shape;
import io.varve.simulation.engine.SimRandom;
import io.varve.transaction.machine.TransactionSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** The transactional clients of a run, and the internal topics that they need. */
final class TransactionTraffic {
    private static final long MILLI = 1_000_000L;
    private static final long AGAIN_NANOS = 500 * MILLI;
    /** How long a transaction may stay open beyond its timeout once the faults have ended (L10). */
    private static final long GRACE_NANOS = 20_000 * MILLI;
    /** Ids and groups are chosen to fall into the first shards, because more shards would only cost time. */
    private static final int SHARDS = 2;

    private static final int PARTITIONS = 2;
    private static final int REPLICAS = 3;
    private static final int MAX_BATCH_BYTES = 4_000;
    private static final int FIRST_PRODUCER = 100;

    private final World world;
    private final OperatorView view;
    private final SimOperator operator;
    private final SharedTopics topics;
    private final TransactionEvents events;
    private final List<SimTransactionalProducer> producers = new ArrayList<>();

    TransactionTraffic(World world, OperatorView view, SimOperator operator, List<String> topics, int partitions) {
        this.world = world;
        this.view = view;
        this.operator = operator;
        this.topics = new SharedTopics(topics, Math.min(partitions, PARTITIONS));
        this.events = world.checker().transactions();
    }

    /** Starts the clients, if the run has transactions. */
    void begin() {
        Shape shape = world.plan().shape();
        if (!shape.transactions()) {
            return;
        }
        topics.stayBusy(shape.stalls());
        createTopics();
        SimRandom random = world.random().stream("transactions");
        start("v1-", false, "", random);
        start("v2-", true, "", random);
        start("transformer-", random.nextBoolean(), name(GroupSettings.TOPIC, "transformers-", random), random);
        new SimCommittedReader(newClient(), topics, events).start();
        new SimConditionalAppender(newClient(), topics, FIRST_PRODUCER - 1, world.checker(), events).start();
        new SimKeyWriter(newClient(), topics, FIRST_PRODUCER - 2, world.checker(), events).start();
        new SimKeyWriter(newClient(), topics, FIRST_PRODUCER - 3, world.checker(), events).start();
        world.scheduler().at(shape.calmNanos(), "transactions are calm", topics::calm);
        world.scheduler().at(shape.faultsEndNanos(), "transactions must resume", events::faultsEnded);
        long deadline = shape.faultsEndNanos() + SimTransactionalProducer.TIMEOUT_MAX_MILLIS * MILLI + GRACE_NANOS;
        world.scheduler().at(deadline, "transactions are due", events::deadlinePassed);
    }

    private void start(String prefix, boolean v2, String group, SimRandom random) {
        String id = name(TransactionSettings.TOPIC, prefix, random);
        var setup = new SimTransactionalProducer.Setup(FIRST_PRODUCER + producers.size(), id, v2, group);
        var producer = new SimTransactionalProducer(newClient(), topics, setup, world.checker(), events);
        producers.add(producer);
        if (group.isEmpty()) {
            events.expectsProgress(id);
        }
        producer.start();
    }

    private RoutedCalls newClient() {
        return new RoutedCalls(world.newClient(), view);
    }

    private static String name(CoordinatorTopic topic, String prefix, SimRandom random) {
        int shard = random.nextInt(SHARDS);
        return IntStream.iterate(0, n -> n + 1)
                .mapToObj(n -> prefix + n)
                .filter(name -> topic.shardOf(name) == shard)
                .findFirst()
                .orElseThrow();
    }

    /** This goes on for the whole run, because a recovery of the quorum may forget a topic. */
    private void createTopics() {
        for (String topic : List.of(TransactionSettings.TOPIC.name(), GroupCoordinator.TOPIC)) {
            if (view.committed().topic(topic).isEmpty()) {
                operator.createInternalTopic(topic, SHARDS, REPLICAS, MAX_BATCH_BYTES);
            }
        }
        world.scheduler().after(AGAIN_NANOS, "create the topics of transactions", this::createTopics);
    }

    void stop() {
        topics.stop();
    }

    /** Returns the number of calls to coordinators that have no final answer. */
    int waiting() {
        return producers.stream().mapToInt(SimTransactionalProducer::waiting).sum();
    }
}
