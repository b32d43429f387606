// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.transactions;

import io.grpc.ServiceDescriptor;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.diagnostics.TopicPurpose;
import io.varve.broker.transaction.NodeTransactions;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.node.config.FeatureSettings;
import io.varve.node.config.SettingKey;
import io.varve.node.config.SettingValues;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.node.feature.groups.GroupsFeature;
import io.varve.node.partition.HostedPartition;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.TransactionPeerServiceGrpc;
import io.varve.replication.Role;
import io.varve.transaction.machine.TransactionSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The transaction coordinator, and the check for hanging transactions. */
public final class TransactionsFeature implements Feature.WithTopic {
    private static final Duration HANGING_CHECK = Duration.ofSeconds(10);

    private static final SettingKey<Integer> TRANSACTION_MAX_TIMEOUT = SettingKey.millis(
            "transaction.max.timeout.ms",
            3_600_000,
            1000,
            86_400_000,
            "The longest transaction timeout that a producer may ask for. An abandoned transaction blocks"
                    + " read_committed consumers of its partitions until its timeout. Use the same value on all nodes.");

    public static final FeatureSettings SETTINGS = new FeatureSettings(
            "Transactions", "Queues", List.of(TRANSACTION_MAX_TIMEOUT), (values, storage, memory) -> read(values));

    private final FeatureContext node;
    private final GroupsFeature groups;
    private @Nullable NodeTransactions transactions;

    public TransactionsFeature(FeatureContext node, GroupsFeature groups) {
        this.node = node;
        this.groups = groups;
    }

    private static TransactionSettings read(SettingValues values) {
        TransactionSettings fixed = TransactionSettings.DEFAULT;
        return new TransactionSettings(
                values.millis(TRANSACTION_MAX_TIMEOUT), fixed.idExpiry(), fixed.expiryCheck(), fixed.idsPerShard());
    }

    @Override
    public String name() {
        return "transactions";
    }

    @Override
    public List<ServiceDescriptor> peerServices() {
        return List.of(TransactionPeerServiceGrpc.getServiceDescriptor());
    }

    @Override
    public void start() {
        TransactionSettings settings = node.config().feature(TransactionSettings.class);
        TransactionMetrics observer = new TransactionMetrics(node.metrics().registry());
        NodeTransactions started = new NodeTransactions(
                new NodeTransactions.Resources(settings, node.memory(), node.loops()),
                node::image,
                node.router(),
                node::replica,
                groups::coordinator,
                node.producerIds()::next,
                observer,
                FeatureContext::log);
        transactions = started;
        observer.bind(started.coordinator());
        node.serve(TransactionPeerGrpcService.of(started, node.calls()));
        var check = new HangingTransactionCheck(node.health(), settings.maxTimeout());
        node.every(
                "checking for hanging transactions",
                HANGING_CHECK,
                () -> check.update(
                        oldestTransactions(), node.image(), node.clock().ages()));
    }

    @Override
    public TopicPurpose purpose() {
        return new TopicPurpose(
                TransactionSettings.TOPIC.name(),
                HealthReason.TRANSACTIONS_TOPIC_FEW_REPLICAS,
                "transactions",
                "outcomes");
    }

    @Override
    public InternalTopic topic() {
        return transactions().local().topic();
    }

    private Map<NamedPartition, Long> oldestTransactions() {
        Map<NamedPartition, Long> startMillis = new HashMap<>();
        for (HostedPartition hosted : node.replicas()) {
            long oldest = hosted.partition().oldestTransactionMillis();
            if (oldest >= 0 && hosted.partition().status().state() == Role.LEADING) {
                startMillis.put(new NamedPartition(hosted.topic(), hosted.number()), oldest);
            }
        }
        return startMillis;
    }

    public NodeTransactions transactions() {
        return Objects.requireNonNull(transactions);
    }

    public TransactionOperations operations() {
        return new TransactionOperations(transactions(), node.creator(TransactionSettings.TOPIC), groups.creator());
    }

    @Override
    public void stop() {
        if (transactions != null) {
            transactions.close();
        }
    }
}
