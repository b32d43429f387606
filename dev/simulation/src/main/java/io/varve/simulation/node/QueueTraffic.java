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
import io.varve.simulation.engine.Shape;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.SourceClients;
import io.varve.storage.Durability;
import java.util.List;

/** The workers of a run with queues, their producer, and the topics that they need. */
final class QueueTraffic {
    /** These topics have no size limit. */
    static final List<String> TOPICS = List.of(QueueScenario.JOBS, QueueScenario.DEAD_LETTERS);

    private static final long AGAIN_NANOS = 500_000_000L;

    /** Long enough for a leader to close the state of a queue without workers (Q2). */
    private static final long AWAY_NANOS_MAX = 16_000_000_000L;

    private static final int REPLICAS = 3;
    private static final int STATE_BATCH_BYTES = 16_000;

    private final World world;
    private final OperatorView view;
    private final SimOperator operator;
    private final QueueScenario scenario;
    private final SharedTopics phase;

    QueueTraffic(World world, OperatorView view, SimOperator operator) {
        this.world = world;
        this.view = view;
        this.operator = operator;
        Shape shape = world.plan().shape();
        QueueScenario drawn = QueueScenario.draw(world.random());
        this.scenario = shape.hasScenario()
                ? drawn.reading(
                        shape.tiering() ? TieringTraffic.EVENTS : QueueScenario.JOBS,
                        shape.mirroring() ? List.of(SourceClients.INPUT, SourceClients.OUTPUT) : List.of())
                : drawn;
        this.phase = new SharedTopics(List.of(scenario.jobs()), QueueScenario.JOB_PARTITIONS);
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
        SimRandom absences = world.random().stream("absent workers");
        QueueEvents events = world.checker().queues();
        events.wallClocks(world::wallMillis);
        for (QueueScenario.Queue queue : scenario.queues()) {
            queue.sources().forEach(source -> events.expectsProgress(queue.name(), source.topic(), source.partition()));
            // Workers that start late find their first records only in the store.
            long lateNanos = world.plan().shape().tiering() && random.nextInt(3) == 0
                    ? random.nextLong(world.plan().shape().calmNanos())
                    : 0;
            long calmNanos =
                    Math.max(1, world.plan().shape().calmNanos()); // A run with a stall is calm from its start.
            long awayNanos = absences.nextLong(Math.min(calmNanos, AWAY_NANOS_MAX));
            long leaveNanos = absences.nextLong(calmNanos - awayNanos);
            boolean leaves = absences.chance(0.4) && awayNanos > 0;
            for (boolean isHolder : List.of(false, true, random.nextBoolean())) {
                SimWorker worker = new SimWorker(world.newClient(), view, queue, isHolder, phase, events);
                if (leaves) {
                    world.scheduler().after(leaveNanos, "a worker leaves", () -> worker.setAway(true));
                    world.scheduler().after(leaveNanos + awayNanos, "a worker returns", () -> worker.setAway(false));
                }
                if (lateNanos == 0) {
                    worker.start();
                } else {
                    world.scheduler().after(lateNanos, "a worker starts", worker::start);
                }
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
        if (scenario.jobs().equals(QueueScenario.JOBS)
                && image.topic(QueueScenario.JOBS).isEmpty()) {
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
