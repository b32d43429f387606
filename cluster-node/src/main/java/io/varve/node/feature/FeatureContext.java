// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature;

import io.grpc.BindableService;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.data.AppendGate;
import io.varve.broker.data.PartitionCoordinatorLog;
import io.varve.broker.data.PartitionWriter;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.security.AuditLog;
import io.varve.broker.state.ClusterState;
import io.varve.coordinator.CoordinatorLog;
import io.varve.coordinator.CoordinatorLoops;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.loop.Loop;
import io.varve.loop.LoopClock;
import io.varve.memory.StateMemory;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.config.NodeConfig;
import io.varve.node.health.NodeHealth;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.partition.HostedPartition;
import io.varve.node.peer.PeerChannels;
import io.varve.node.registration.ProducerIdBlocks;
import io.varve.replication.Partition;
import io.varve.transport.BufferPool;
import java.time.Duration;
import java.util.Collection;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** What the node provides to its features. A feature may use it from its start on. <i>Thread-safe.</i> */
public interface FeatureContext {

    NodeConfig config();

    default int nodeId() {
        return config().identity().id();
    }

    /** Returns the newest metadata of this node. */
    default MetadataImage image() {
        return router().image();
    }

    LeaderRouter router();

    /** Returns the node's clock. A feature must not read the system's wall clock (K1). */
    default LoopClock clock() {
        return writer().clock();
    }

    NodeMetrics metrics();

    /** A warning that is reported here appears in {@code varve cluster health}. */
    NodeHealth health();

    /** Returns the heap that stored state is charged to. */
    StateMemory memory();

    /**
     * Creates loops on their own threads, {@code coordinator.loops} of them for a coordinator. If one gets stuck, other nodes take over this
     * node's partitions (P64).
     */
    Loop.Factory loops();

    /** Returns the threads for work that must stay off the loops. */
    Executor calls();

    /** Repeats a short task until the node stops. A task that keeps failing is reported as a health problem. */
    void every(String doing, Duration interval, Runnable task);

    /** Serves a service on the peer port. */
    void serve(BindableService service);

    /** Serves a service to gRPC clients and the console. Call it in {@link Feature#serve} at the latest. Each operation authorizes its caller. */
    void servePublic(BindableService service);

    /** Returns the kinds of state that backups and links copy. A feature adds its own in {@link Feature#serve} (C1). */
    ClusterState state();

    PartitionWriter writer();

    /** Returns the gate that throttles or refuses appends while the disk fills. */
    AppendGate disk();

    /** Returns the node's only source of producer ids, which idempotent and transactional producers share. */
    ProducerIdBlocks producerIds();

    /** Returns the client that submits metadata commands, on any node. */
    Controller controller();

    boolean isActiveController();

    /** Completes with whether the node's lease is valid now. After a pause, it knows sooner than {@link Feature#onIsolated}. */
    CompletableFuture<Boolean> hasLease();

    /** The audit log is available from {@link Feature#serve} on. */
    AuditLog audit();

    /** Returns the threads that compress and decompress batches. */
    Executor codecs();

    /** Returns the threads that read for consumers that are far behind. */
    Executor backlogReads();

    PeerChannels channels();

    /** A node has no replicas until all its features have started. */
    Collection<HostedPartition> replicas();

    @Nullable
    Partition replica(UUID topicId, int partition);

    /** Connects a coordinator to the partitions of its topic. */
    default InternalTopic topic(CoordinatorLoops<?> coordinator) {
        return new InternalTopic(coordinator, nodeId(), this::image, FeatureContext::log);
    }

    default InternalTopicCreator creator(CoordinatorTopic topic) {
        return new InternalTopicCreator(
                topic,
                this::image,
                controller(),
                config().quorum().voters().size(),
                config().memory().baseBatchBytes());
    }

    /** Logs an unexpected exception of a coordinator. */
    static void failed(String doing, Throwable cause) {
        LoggerFactory.getLogger(FeatureContext.class).error("{} failed", doing, cause);
    }

    static CoordinatorLog log(Partition partition) {
        return new PartitionCoordinatorLog(
                partition, BufferPool.DEFAULT, System::nanoTime, PartitionCoordinatorLog.WINDOW_BYTES);
    }
}
