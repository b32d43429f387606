// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.node.metrics.NodeMetrics;
import io.varve.transaction.machine.TransactionSettings;
import io.varve.broker.transaction.NodeTransactions;
import io.varve.broker.peer.PeerCalls;
import org.jspecify.annotations.Nullable;
import io.varve.node.peer.PeerChannels;
import io.varve.node.registration.ProducerIdBlocks;
import io.varve.node.metrics.TransactionMetrics;
import java.util.Objects;
import io.varve.node.peer.TransactionPeerGrpcService;
import io.varve.node.partition.PartitionTable;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.FeatureRange;
import io.varve.broker.coordinator.PartitionCoordinatorLog;
import io.varve.node.partition.HostedPartition;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.UUID;
import io.varve.node.peer.GrpcPeerCalls;
import io.varve.replication.Partition;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.transaction.TransactionOperations;
/** Starts the transaction coordinator, which must exist before the first partition leads. */
final class TransactionsStep implements NodeStep {
    private final CoreSteps base;
    private final GroupsStep groups;
    private final NodeMetrics metrics;
    private final ProducerIdBlocks producerIds;
    private volatile @Nullable PartitionTable table; // volatile: set at the start, read by loops
    private @Nullable PeerCalls peers;
    private @Nullable NodeTransactions transactions;

    TransactionsStep(CoreSteps base, GroupsStep groups, NodeMetrics metrics) {
        this.base = base;
        this.groups = groups;
        this.metrics = metrics;
        this.producerIds = new ProducerIdBlocks(() -> {
            BrokerRef self = base.broker().broker();
            return base.controller().controller().allocateProducerIds(self.nodeId(), self.brokerEpoch());
        });
    }

    @Override
    public String name() {
        return "transactions";
    }

    @Override
    public void start() {
        PeerChannels channels = base.peers().channels();
        peers = new GrpcPeerCalls(
                base.config().identity().id(), node -> channels.channel(node, PeerChannels.Use.CALLS));
        TransactionMetrics observer = new TransactionMetrics(metrics.registry());
        NodeTransactions started = new NodeTransactions(
                base.config().cluster().transactions(),
                base.metadata().source()::image,
                peers,
                this::replica,
                groups::coordinator,
                producerIds::next,
                observer,
                partition -> new PartitionCoordinatorLog(
                        partition,
                        PooledByteBufAllocator.DEFAULT,
                        System::nanoTime,
                        PartitionCoordinatorLog.WINDOW_BYTES));
        transactions = started;
        observer.bind(started.coordinator());
        base.peers().listener().add(TransactionPeerGrpcService.of(started, base.threads().calls()));
    }

    /** Sets the replicas that markers are written to. Until then, their coordinators are told to retry. */
    void use(PartitionTable replicas) {
        table = replicas;
    }

    @Nullable
    Partition replica(UUID topicId, int partition) {
        PartitionTable replicas = table;
        return replicas == null
                ? null
                : replicas.find(topicId, partition).map(HostedPartition::partition).orElse(null);
    }

    NodeTransactions transactions() {
        return Objects.requireNonNull(transactions);
    }

    /** Returns the node's only source of producer ids, which idempotent producers share. */
    ProducerIdBlocks producerIds() {
        return producerIds;
    }

    PeerCalls peers() {
        return Objects.requireNonNull(peers);
    }

    TransactionOperations operations(InternalTopicCreator offsetsTopic) {
        InternalTopicCreator creator = new InternalTopicCreator(
                TransactionSettings.TOPIC,
                FeatureRange.TRANSACTIONS,
                base.metadata().source()::image,
                base.controller().controller(),
                base.config().quorum().voters().size(),
                base.config().memory().maxBatchBytes());
        return new TransactionOperations(transactions(), creator, offsetsTopic);
    }

    @Override
    public void stop() {
        if (transactions != null) {
            transactions.close();
        }
    }
}
