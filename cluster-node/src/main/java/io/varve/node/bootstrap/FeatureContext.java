// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.grpc.BindableService;
import io.grpc.ServiceDescriptor;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.data.AppendGate;
import io.varve.broker.data.PartitionCoordinatorLog;
import io.varve.broker.data.PartitionWriter;
import io.varve.broker.peer.LeaderRouter;
import io.varve.coordinator.Coordinator;
import io.varve.coordinator.CoordinatorLog;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.loop.Loop;
import io.varve.memory.StateMemory;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.config.NodeConfig;
import io.varve.node.health.NodeHealth;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.partition.HostedPartition;
import io.varve.node.partition.PartitionTable;
import io.varve.node.peer.GrpcPeerCalls;
import io.varve.node.peer.PeerChannels;
import io.varve.node.registration.ProducerIdBlocks;
import io.varve.replication.Partition;
import io.varve.transport.BufferPool;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the node provides to its features. A feature may use it from its start on. <i>Thread-safe.</i> */
public final class FeatureContext {
    private static final Logger LOG = LoggerFactory.getLogger(FeatureContext.class);

    final CoreSteps base;
    final AppendGate disk;
    final PartitionWriter writer;

    /** The node's only source of producer ids, which idempotent and transactional producers share. */
    final ProducerIdBlocks producerIds;

    private final NodeMetrics metrics;
    private final NodeHealth health;
    private final GrpcPeerCalls peers;
    private final LeaderRouter router;
    private volatile @Nullable PartitionTable table; // volatile: set at the start, read by loops

    FeatureContext(CoreSteps base, AppendGate disk, NodeMetrics metrics, NodeHealth health) {
        this.base = base;
        this.disk = disk;
        this.metrics = metrics;
        this.health = health;
        this.writer = new PartitionWriter(
                disk,
                base.config().memory().baseBatchBytes(),
                BufferPool.DEFAULT,
                System::nanoTime,
                base.threads().pace()::committed);
        this.peers =
                new GrpcPeerCalls(base.nodeId(), node -> base.peers().channels().channel(node, PeerChannels.Use.CALLS));
        this.router = new LeaderRouter(peers, base::image);
        this.producerIds = new ProducerIdBlocks(() -> {
            BrokerRef self = base.registration().broker();
            return base.controller().controller().allocateProducerIds(self.nodeId(), self.brokerEpoch());
        });
    }

    public NodeConfig config() {
        return base.config();
    }

    public int nodeId() {
        return base.nodeId();
    }

    /** Returns the newest metadata of this node. */
    public MetadataImage image() {
        return router.image();
    }

    public LeaderRouter router() {
        return router;
    }

    public NodeMetrics metrics() {
        return metrics;
    }

    /** A warning that is reported here appears in {@code varve cluster health}. */
    public NodeHealth health() {
        return health;
    }

    /** Returns the heap that stored state is charged to. */
    public StateMemory memory() {
        return base.threads().stateMemory();
    }

    /** Creates loops on their own threads. If one gets stuck, other nodes take over this node's partitions (P64). */
    public Loop.Factory loops() {
        return base.threads().watch().loops();
    }

    /** Returns the threads for work that must stay off the loops. */
    public Executor calls() {
        return base.threads().calls();
    }

    /** Repeats a short task until the node stops. A task that keeps failing is reported as a health problem. */
    public void every(String doing, Duration interval, Runnable task) {
        var unused = base.threads().timer().every(doing, interval, task::run);
    }

    /** Serves a service on the peer port. */
    public void serve(BindableService service) {
        base.serve(service);
    }

    /** Connects a coordinator to the partitions of its topic. */
    public InternalTopic topic(Coordinator<?> coordinator) {
        return new InternalTopic(coordinator, nodeId(), this::image, FeatureContext::log);
    }

    /** @param featureLevel the level that every node must support before the topic is created */
    public InternalTopicCreator creator(CoordinatorTopic topic, int featureLevel) {
        return new InternalTopicCreator(
                topic,
                featureLevel,
                this::image,
                base.controller().controller(),
                config().quorum().voters().size(),
                config().memory().baseBatchBytes());
    }

    /** Logs an unexpected exception of a coordinator. */
    public static void failed(String doing, Throwable cause) {
        LOG.error("{} failed", doing, cause);
    }

    static CoordinatorLog log(Partition partition) {
        return new PartitionCoordinatorLog(
                partition, BufferPool.DEFAULT, System::nanoTime, PartitionCoordinatorLog.WINDOW_BYTES);
    }

    void allowCalls(ServiceDescriptor service) {
        peers.add(service);
    }

    /** Until this is called, the node has no replicas. */
    void use(PartitionTable replicas) {
        table = replicas;
    }

    Collection<HostedPartition> replicas() {
        PartitionTable replicas = table;
        return replicas == null ? List.of() : replicas.all();
    }

    @Nullable
    Partition replica(UUID topicId, int partition) {
        PartitionTable replicas = table;
        return replicas == null
                ? null
                : replicas.find(topicId, partition)
                        .map(HostedPartition::partition)
                        .orElse(null);
    }
}
