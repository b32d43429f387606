// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.Broker;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PartitionCoordinatorLog;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.queue.NodeQueues;
import io.varve.broker.queue.QueueSampler;
import io.varve.broker.queue.admin.OpenCores;
import io.varve.broker.queue.admin.QueueLeaderCalls;
import io.varve.broker.queue.state.LocalQueueStates;
import io.varve.broker.queue.state.QueueStateCalls;
import io.varve.grpc.data.QueueForwardService;
import io.varve.loop.LoopThread;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.metrics.QueueCounters;
import io.varve.node.metrics.QueueMetrics;
import io.varve.node.peer.QueueStateGrpcService;
import io.varve.queue.QueueCoordinator;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.state.QueueStates;
import io.varve.transport.BufferPool;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts the queue loop with its coordinator, which must exist before the first partition leads. The cores follow with the data plane. */
final class QueuesStep implements NodeStep {
    private static final Logger LOG = LoggerFactory.getLogger(QueuesStep.class);
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(10);

    private final CoreSteps base;
    private final NodeMetrics metrics;
    private @Nullable QueueCoordinator coordinator;
    private @Nullable LocalQueueStates states;
    private @Nullable NodeQueues queues; // guarded by this
    private boolean isIsolated; // guarded by this

    QueuesStep(CoreSteps base, NodeMetrics metrics) {
        this.base = base;
        this.metrics = metrics;
    }

    @Override
    public String name() {
        return "queues";
    }

    @Override
    public void start() {
        coordinator = new QueueCoordinator(
                QueueStates.Limits.DEFAULT,
                base.threads().stateMemory(),
                LoopThread.factory(),
                (doing, cause) -> LOG.error("{} failed", doing, cause));
        states = new LocalQueueStates(
                coordinator,
                base.config().identity().id(),
                base.metadata().source()::image,
                partition -> new PartitionCoordinatorLog(
                        partition, BufferPool.DEFAULT, System::nanoTime, PartitionCoordinatorLog.WINDOW_BYTES),
                base.threads().calls());
    }

    /** Returns what partitions tell when they begin or cease to lead. */
    InternalTopic topic() {
        return states().topic();
    }

    synchronized void onIsolated(boolean isolated) {
        isIsolated = isolated;
        coordinator().runtime().onIsolated(isolated);
        if (queues != null) {
            queues.onIsolated(isolated);
        }
    }

    /** Connects the node's cores to its logs, and starts to answer other nodes' calls for the state. */
    synchronized NodeQueues connect(DataPlane data, PartitionLookup lookup) {
        Supplier<MetadataImage> image = base.metadata().source()::image;
        InternalTopicCreator creator = new InternalTopicCreator(
                QueueStates.TOPIC,
                FeatureRange.QUEUES,
                image,
                base.controller().controller(),
                base.config().quorum().voters().size(),
                base.config().memory().maxBatchBytes());
        QueueCounters counters = new QueueCounters(metrics.registry(), System::nanoTime);
        NodeQueues started = new NodeQueues(
                coordinator(),
                new QueueStateCalls(states(), data.router(), creator),
                data,
                lookup,
                image,
                NodeQueues.Limits.of(base.config().memory().queuePendingBytes()),
                partition -> counters.observer(partition.queue()));
        queues = started;
        started.onIsolated(isIsolated);
        base.peers().listener().add(QueueStateGrpcService.of(states(), new QueueLeaderCalls(started.cores())));
        collect(counters, started.cores());
        return started;
    }

    private void collect(QueueCounters counters, OpenCores cores) {
        metrics.collect(counters);
        var unused = base.threads().timer().every("expiring the counters of queues", SAMPLE_INTERVAL, () -> {
            var expiring = cores.statuses(partition -> true)
                    .thenAccept(open -> counters.retain(
                            open.keySet().stream().map(QueuePartition::queue).collect(Collectors.toSet())));
        });
    }

    /** Starts what needs the whole broker. */
    void serve(Broker broker) {
        base.peers().listener().add(QueueForwardService.of(broker));
        QueueSampler sampler = new QueueSampler(coordinator(), broker.queues().admin());
        metrics.collect(new QueueMetrics(sampler::latest));
        var unused = base.threads().timer().every("sampling queues", SAMPLE_INTERVAL, () -> {
            var sampling = sampler.sample();
        });
    }

    /** Closes the cores before the listeners end their connections, which would otherwise count as failed deliveries. Idempotent. */
    synchronized void closeCores() {
        if (queues != null) {
            queues.close();
        }
    }

    private QueueCoordinator coordinator() {
        return Objects.requireNonNull(coordinator);
    }

    private LocalQueueStates states() {
        return Objects.requireNonNull(states);
    }

    @Override
    public void stop() {
        closeCores();
        if (coordinator != null) {
            coordinator.close();
        }
    }
}
