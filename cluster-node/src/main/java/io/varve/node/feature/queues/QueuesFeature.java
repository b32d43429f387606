// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.queues;

import io.grpc.ServiceDescriptor;
import io.varve.broker.Broker;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.diagnostics.HoldNotices;
import io.varve.broker.diagnostics.TopicPurpose;
import io.varve.broker.queue.NodeQueues;
import io.varve.broker.queue.QueueSampler;
import io.varve.broker.queue.admin.QueueLeaderCalls;
import io.varve.broker.queue.hold.HeldPartitions;
import io.varve.broker.queue.hold.QueueHolds;
import io.varve.broker.queue.state.LocalQueueStates;
import io.varve.broker.queue.state.QueueStateCalls;
import io.varve.grpc.data.QueueForwardService;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.node.partition.HostedPartition;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.QueueForwardServiceGrpc;
import io.varve.proto.internal.v1.QueueStateServiceGrpc;
import io.varve.queue.QueueCoordinator;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.state.QueueStates;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The queue coordinator and its loops. {@link #connect} adds the queue cores once the data plane exists. */
public final class QueuesFeature implements Feature.WithTopic {
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(10);

    private static final Duration HOLD_CHECK = Duration.ofSeconds(1);

    private final FeatureContext node;
    private @Nullable QueueCoordinator coordinator;
    private @Nullable LocalQueueStates states;
    private @Nullable QueueStateCalls calls;
    private @Nullable QueueHolds holds;
    private @Nullable HeldPartitions held;
    private @Nullable NodeQueues queues; // guarded by this
    private boolean isIsolated; // guarded by this

    public QueuesFeature(FeatureContext node) {
        this.node = node;
    }

    @Override
    public String name() {
        return "queues";
    }

    @Override
    public void start() {
        coordinator =
                new QueueCoordinator(QueueStates.Limits.DEFAULT, node.memory(), node.loops(), FeatureContext::failed);
        states = new LocalQueueStates(
                coordinator, node.nodeId(), node::image, FeatureContext::log, node.calls(), node.clock());
        calls = new QueueStateCalls(states, node.router(), node.creator(QueueStates.TOPIC), node.controller());
        holds = new QueueHolds(node::image, calls::positions, node.controller(), node.calls());
        held = new HeldPartitions(
                holds,
                node.router(),
                () -> node.replicas().stream().map(HostedPartition::partition),
                node.writer(),
                node.disk());
    }

    /** Returns what retention must wait for. It is available from {@link #start} on. */
    public QueueHolds holds() {
        return Objects.requireNonNull(holds);
    }

    private HeldPartitions held() {
        return Objects.requireNonNull(held);
    }

    @Override
    public List<ServiceDescriptor> peerServices() {
        return List.of(QueueStateServiceGrpc.getServiceDescriptor(), QueueForwardServiceGrpc.getServiceDescriptor());
    }

    @Override
    public TopicPurpose purpose() {
        return new TopicPurpose(
                QueueStates.TOPIC.name(), HealthReason.QUEUE_STATE_TOPIC_FEW_REPLICAS, "queues", "acknowledgements");
    }

    @Override
    public InternalTopic topic() {
        return states().topic();
    }

    @Override
    public synchronized void onIsolated(boolean isolated) {
        isIsolated = isolated;

        if (queues != null) {
            queues.onIsolated(isolated);
        }
    }

    /** Connects the node's cores to its logs, and starts to answer other nodes' calls for the state. */
    public synchronized NodeQueues connect(DataPlane data, PartitionLookup lookup) {
        QueueCounters counters = new QueueCounters(node.metrics().registry(), System::nanoTime);
        NodeQueues started = new NodeQueues(
                coordinator(),
                Objects.requireNonNull(calls),
                data,
                lookup,
                node::image,
                NodeQueues.Limits.of(node.config().memory().queuePendingBytes()),
                partition -> counters.observer(partition.queue()));
        queues = started;
        started.onIsolated(isIsolated);
        node.serve(QueueStateGrpcService.of(states(), started.cores(), held()));
        collect(counters, started.cores());
        return started;
    }

    private void collect(QueueCounters counters, QueueLeaderCalls cores) {
        node.metrics().collect(counters);
        node.every("expiring the counters of queues", SAMPLE_INTERVAL, () -> {
            var expiring = cores.statuses(partition -> true)
                    .thenAccept(open -> counters.retain(
                            open.keySet().stream().map(QueuePartition::queue).collect(Collectors.toSet())));
        });
    }

    @Override
    public void serve(Broker broker) {
        node.serve(QueueForwardService.of(broker));
        node.every("expiring dead letters", Duration.ofMinutes(1), () -> {
            var expiring = holds().heldOffsets().thenCompose(broker.queues().admin()::expireDeadLetters);
        });
        QueueSampler sampler = new QueueSampler(coordinator(), broker.queues().admin());
        node.metrics().collect(new QueueMetrics(sampler::latest, held()::latest));
        broker.diagnostics().add(new HoldNotices(held(), broker.queues().admin(), node::image, System::nanoTime));
        node.every("checking the holds of queues", HOLD_CHECK, held()::check);
        node.every("sampling queues", SAMPLE_INTERVAL, () -> {
            var sampling = sampler.sample();
        });
    }

    /** Closes the cores, because connections that end would otherwise count as failed deliveries. */
    @Override
    public synchronized void beforeListenersStop() {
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
        beforeListenersStop();
        if (coordinator != null) {
            coordinator.close();
        }
    }
}
