// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.grpc.BindableService;
import io.grpc.ServiceDescriptor;
import io.varve.broker.data.AppendGate;
import io.varve.broker.data.PartitionWriter;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.security.AuditLog;
import io.varve.broker.state.ClusterState;
import io.varve.loop.Loop;
import io.varve.memory.StateMemory;
import io.varve.metadata.Controller;
import io.varve.metadata.command.BrokerRef;
import io.varve.node.config.NodeConfig;
import io.varve.node.feature.FeatureContext;
import io.varve.node.feature.state.StateConfig;
import io.varve.node.health.NodeHealth;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.partition.HostedPartition;
import io.varve.node.partition.NodePartitions;
import io.varve.node.peer.GrpcPeerCalls;
import io.varve.node.peer.PeerChannels;
import io.varve.node.registration.ProducerIdBlocks;
import io.varve.proto.internal.v1.PubSubForwardServiceGrpc;
import io.varve.proto.internal.v1.RepairServiceGrpc;
import io.varve.replication.Partition;
import io.varve.transport.BufferPool;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Gives the features their view of the node's steps. <i>Thread-safe.</i> */
final class NodeContext implements FeatureContext {

    final CoreSteps base;
    final List<BindableService> publicServices = new CopyOnWriteArrayList<>();
    private final AppendGate disk;
    private final PartitionWriter writer;

    private final ProducerIdBlocks producerIds;

    private final NodeMetrics metrics;
    private final NodeHealth health;
    private final GrpcPeerCalls peers;
    private final LeaderRouter router;
    private final ClusterState state;
    private volatile @Nullable NodePartitions partitions; // volatile: set at the start, read by loops

    NodeContext(CoreSteps base, AppendGate disk, NodeMetrics metrics, NodeHealth health) {
        this.base = base;
        this.disk = disk;
        this.metrics = metrics;
        this.health = health;
        this.writer = new PartitionWriter(
                disk,
                base.config().memory().maxBatchBytes(),
                BufferPool.DEFAULT,
                base.threads().clock(),
                base.threads().pace()::committed);
        this.peers =
                new GrpcPeerCalls(base.nodeId(), node -> base.peers().channels().channel(node, PeerChannels.Use.CALLS));
        peers.add(
                PubSubForwardServiceGrpc.getServiceDescriptor(),
                node -> base.peers().channels().channel(node, PeerChannels.Use.PUB_SUB));
        peers.add(
                RepairServiceGrpc.getServiceDescriptor(),
                node -> base.peers().channels().channel(node, PeerChannels.Use.REPAIR));
        this.router = new LeaderRouter(peers, base::image);
        this.state = new ClusterState(
                () -> base.data().directory().identity().clusterId().toString(),
                clock()::currentTimeMillis,
                base.config().feature(StateConfig.class).key());
        this.producerIds = new ProducerIdBlocks(() -> {
            BrokerRef self = base.registration().broker();
            return base.controller().controller().allocateProducerIds(self.nodeId(), self.brokerEpoch());
        });
    }

    @Override
    public NodeConfig config() {
        return base.config();
    }

    @Override
    public LeaderRouter router() {
        return router;
    }

    @Override
    public NodeMetrics metrics() {
        return metrics;
    }

    @Override
    public NodeHealth health() {
        return health;
    }

    @Override
    public StateMemory memory() {
        return base.threads().stateMemory();
    }

    @Override
    public Loop.Factory loops() {
        return base.threads().watchedLoops();
    }

    @Override
    public Executor calls() {
        return base.threads().calls();
    }

    @Override
    public void every(String doing, Duration interval, Runnable task) {
        var unused = base.threads().timer().every(doing, interval, task::run);
    }

    @Override
    public void serve(BindableService service) {
        base.serve(service);
    }

    @Override
    public void servePublic(BindableService service) {
        publicServices.add(service);
    }

    @Override
    public ClusterState state() {
        return state;
    }

    @Override
    public PartitionWriter writer() {
        return writer;
    }

    @Override
    public AppendGate disk() {
        return disk;
    }

    @Override
    public ProducerIdBlocks producerIds() {
        return producerIds;
    }

    @Override
    public Controller controller() {
        return base.controller().controller();
    }

    @Override
    public boolean isActiveController() {
        return base.controller().isActive();
    }

    @Override
    public CompletableFuture<Boolean> hasLease() {
        return base.registration().session().hasLease();
    }

    @Override
    public AuditLog audit() {
        return base.access().control().audit();
    }

    @Override
    public Executor codecs() {
        return base.threads().codecs();
    }

    @Override
    public Executor backlogReads() {
        return base.threads().backlogReads().threads();
    }

    @Override
    public PeerChannels channels() {
        return base.peers().channels();
    }

    void allowCalls(ServiceDescriptor service) {
        peers.add(service);
    }

    /** Until this is called, the node has no replicas. */
    void use(NodePartitions replicas) {
        partitions = replicas;
    }

    /** Returns the metadata index that all replicas have applied, or -1 before there are any. */
    long appliedIndex() {
        NodePartitions replicas = partitions;
        return replicas == null ? -1 : replicas.follower().appliedIndex();
    }

    @Override
    public Collection<HostedPartition> replicas() {
        NodePartitions replicas = partitions;
        return replicas == null ? List.of() : replicas.table().all();
    }

    @Override
    public @Nullable Partition replica(UUID topicId, int partition) {
        NodePartitions replicas = partitions;
        return replicas == null
                ? null
                : replicas.table()
                        .find(topicId, partition)
                        .map(HostedPartition::partition)
                        .orElse(null);
    }
}
