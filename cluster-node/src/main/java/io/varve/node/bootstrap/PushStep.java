// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.image.MetadataImage;
import io.varve.node.config.MemoryPlan;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.TimedPeers;
import io.varve.node.partition.ReplicaMetadata;
import io.varve.node.push.GrpcPeers;
import io.varve.node.push.InSyncRequests;
import io.varve.node.push.PushDependencies;
import io.varve.node.push.PushSettings;
import io.varve.node.push.ReplicaPush;
import io.varve.proto.Release;
import io.varve.replication.link.NodeIdentity;
import io.varve.replication.link.ProtocolRange;
import io.varve.storage.file.DescriptorShares;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Starts push replication: the links to other nodes, and the service that accepts theirs. It starts before the partitions, which use it. */
final class PushStep implements NodeStep {

    private final CoreSteps base;
    private final NodeContext node;
    private @Nullable ReplicaPush push;
    private @Nullable TimedPeers timedPeers;

    PushStep(NodeContext node) {
        this.base = node.base;
        this.node = node;
    }

    @Override
    public String name() {
        return "replication";
    }

    @Override
    public void start() {
        int nodeId = base.nodeId();
        NodeIdentity self = new NodeIdentity(
                base.data().directory().identity().clusterId(), nodeId, UUID.randomUUID(), ProtocolRange.CURRENT);
        PushSettings settings = PushSettings.forBatchesUpTo(MemoryPlan.BATCH_BYTES_MAX, "varve-node/" + Release.VERSION)
                .scaled(base.config().cluster().membership().timeoutFactor())
                .forLoops(
                        base.config().threads().partitionLoops(),
                        MemoryPlan.CURRENT,
                        DescriptorShares.ofThisProcess().portConnections());
        GrpcPeers transport = new GrpcPeers(
                base.threads().network(),
                base.peers().channels()::address,
                settings,
                base.peers().tls());
        timedPeers = new TimedPeers(transport);
        ReplicaPush instance = new ReplicaPush(
                self,
                new PushDependencies(
                        base.threads().loops(), id -> node.replica(id.topicId(), id.partition()), new Metadata()),
                settings,
                new InSyncRequests(nodeId, base.controller().controller()::alterPartition),
                timedPeers);
        push = instance;
        instance.registered(base.registration().broker().brokerEpoch());
        base.serve(transport.service());
    }

    TimedPeers timedPeers() {
        return Objects.requireNonNull(timedPeers);
    }

    ReplicaPush push() {
        return Objects.requireNonNull(push);
    }

    /** Reports an image that the replicas have applied. It also updates the broker epoch, which a retried registration may have changed. */
    void imageApplied(MetadataImage image) {
        push().registered(base.registration().broker().brokerEpoch());
        push().imageApplied(ReplicaMetadata.members(image), image.brokers().keySet());
    }

    private final class Metadata implements PushDependencies.Metadata {

        @Override
        public long appliedIndex() {
            return node.appliedIndex();
        }

        @Override
        public void wanted(long index) {
            base.metadata().source().wanted(index);
        }
    }

    @Override
    public void stop() throws InterruptedException {
        if (push != null) {
            push.close();
        }
    }
}
