// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.data.PartitionCoordinatorLog;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.transaction.NodeTransactions;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.FeatureRange;
import io.varve.node.health.HangingTransactionCheck;
import io.varve.node.health.NodeHealth;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.metrics.TransactionMetrics;
import io.varve.node.partition.HostedPartition;
import io.varve.node.partition.PartitionTable;
import io.varve.node.peer.GrpcPeerCalls;
import io.varve.node.peer.PeerChannels;
import io.varve.node.peer.TransactionPeerGrpcService;
import io.varve.node.registration.ProducerIdBlocks;
import io.varve.replication.Partition;
import io.varve.replication.Role;
import io.varve.transaction.machine.TransactionSettings;
import io.varve.transport.BufferPool;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Starts the transaction coordinator, which must exist before the first partition leads. */
final class TransactionsStep implements NodeStep {
    private static final Duration HANGING_CHECK = Duration.ofSeconds(10);

    private final CoreSteps base;
    private final NodeHealth health;
    private final GroupsStep groups;
    private final NodeMetrics metrics;
    private final ProducerIdBlocks producerIds;
    private volatile @Nullable PartitionTable table; // volatile: set at the start, read by loops
    private @Nullable LeaderRouter router;
    private @Nullable NodeTransactions transactions;

    TransactionsStep(CoreSteps base, GroupsStep groups, NodeMetrics metrics, NodeHealth health) {
        this.health = health;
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
        var peers = new GrpcPeerCalls(
                base.config().identity().id(), node -> channels.channel(node, PeerChannels.Use.CALLS));
        router = new LeaderRouter(peers, base.metadata().source()::image);
        TransactionMetrics observer = new TransactionMetrics(metrics.registry());
        NodeTransactions started = new NodeTransactions(
                new NodeTransactions.Limits(
                        base.config().cluster().transactions(), base.threads().stateMemory()),
                base.metadata().source()::image,
                router,
                this::replica,
                groups::coordinator,
                producerIds::next,
                observer,
                partition -> new PartitionCoordinatorLog(
                        partition, BufferPool.DEFAULT, System::nanoTime, PartitionCoordinatorLog.WINDOW_BYTES));
        transactions = started;
        observer.bind(started.coordinator());
        base.peers()
                .listener()
                .add(TransactionPeerGrpcService.of(started, base.threads().calls()));
    }

    /** Sets the replicas that markers are written to, and starts to watch them. Until then, coordinators are told to retry. */
    void use(PartitionTable replicas) {
        table = replicas;
        var check = new HangingTransactionCheck(
                health, base.config().cluster().transactions().maxTimeout());
        var unused = base.threads()
                .timer()
                .every(
                        "checking for hanging transactions",
                        HANGING_CHECK,
                        () -> check.update(oldestTransactions(replicas), System.currentTimeMillis()));
    }

    private static Map<String, Long> oldestTransactions(PartitionTable replicas) {
        Map<String, Long> startMillis = new HashMap<>();
        for (HostedPartition hosted : replicas.all()) {
            long oldest = hosted.partition().oldestTransactionMillis();
            if (oldest >= 0 && hosted.partition().status().state() == Role.LEADING) {
                startMillis.put(hosted.topic() + ":" + hosted.number(), oldest);
            }
        }
        return startMillis;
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

    NodeTransactions transactions() {
        return Objects.requireNonNull(transactions);
    }

    /** Returns the node's only source of producer ids, which idempotent producers share. */
    ProducerIdBlocks producerIds() {
        return producerIds;
    }

    LeaderRouter router() {
        return Objects.requireNonNull(router);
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
