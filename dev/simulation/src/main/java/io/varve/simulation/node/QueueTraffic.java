// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.image.MetadataImage;
import io.varve.queue.state.QueueStates;
import io.varve.simulation.check.QueueEvents;
import io.varve.simulation.client.OperatorView;
import io.varve.simulation.client.QueueScenario;
import io.varve.simulation.client.RoutedCalls;
import io.varve.simulation.client.SharedTopics;
import io.varve.simulation.client.SimJobProducer;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.client.SimWorker;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.Durability;
import java.util.List;

/** The workers of a run with queues, their producer, and the topics that they need. */
final class QueueTraffic {
    /** These topics have no retention. */
    static final List<String> TOPICS = List.of(QueueScenario.JOBS, QueueScenario.DEAD_LETTERS);

    private static final long AGAIN_NANOS = 500_000_000L;
    private static final int REPLICAS = 3;
    private static final int STATE_BATCH_BYTES = 16_000;

    private final World world;
    private final OperatorView view;
    private final SimOperator operator;
    private final QueueScenario scenario;
    private final SharedTopics phase = new SharedTopics(List.of(QueueScenario.JOBS), QueueScenario.JOB_PARTITIONS);

    QueueTraffic(World world, OperatorView view, SimOperator operator) {
        this.world = world;
        this.view = view;
        this.operator = operator;
        this.scenario = QueueScenario.draw(world.random());
        if (world.plan().shape().queues()) {
            scenario.queues().forEach(queue -> world.checker().queues().declare(queue.name(), queue.settings()));
        }
    }

    /** Starts the clients, if the run has queues. */
    void begin() {
        if (!world.plan().shape().queues()) {
            return;
        }
        SimRandom random = world.random().stream("queue traffic");
        createTopics(random.nextBoolean() ? Durability.FLUSHED : Durability.WRITTEN);
        QueueEvents events = world.checker().queues();
        events.wallClocks(world::wallMillis);
        for (QueueScenario.Queue queue : scenario.queues()) {
            queue.sources().forEach(source -> events.expectsProgress(queue.name(), source.topic(), source.partition()));
            for (boolean isHolder : List.of(false, true, random.nextBoolean())) {
                new SimWorker(world.newClient(), view, queue, isHolder, phase, events).start();
            }
        }
        new SimJobProducer(new RoutedCalls(world.newClient(), view), phase, world.checker()).start();
        world.scheduler().at(world.plan().shape().calmNanos(), "workers are calm", phase::calm);
    }

    /** This goes on for the whole run, because the operator deletes topics and a recovery of the quorum may forget them. */
    private void createTopics(Durability ofJobs) {
        MetadataImage image = view.committed();
        if (image.topic(QueueStates.TOPIC.name()).isEmpty()) {
            operator.createInternalTopic(
                    QueueStates.TOPIC.name(), scenario.queues().size(), REPLICAS, STATE_BATCH_BYTES);
        }
        if (image.topic(QueueScenario.JOBS).isEmpty()) {
            operator.createTopic(QueueScenario.JOBS, QueueScenario.JOB_PARTITIONS, REPLICAS, 0, ofJobs);
        }
        if (image.topic(QueueScenario.DEAD_LETTERS).isEmpty()) {
            operator.createTopic(QueueScenario.DEAD_LETTERS, 1, REPLICAS, 0, Durability.FLUSHED);
        }
        world.scheduler().after(AGAIN_NANOS, "create the topics of queues", () -> createTopics(ofJobs));
    }

    void stop() {
        phase.stop();
    }
}
