// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import io.varve.broker.Broker;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ClientListener;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.kafka.cluster.DescribeCluster;
import io.varve.kafka.cluster.DescribeLogDirs;
import io.varve.kafka.cluster.DescribeQuorum;
import io.varve.kafka.cluster.DescribeTopicPartitions;
import io.varve.kafka.cluster.ElectLeaders;
import io.varve.kafka.cluster.FindCoordinator;
import io.varve.kafka.cluster.Metadata;
import io.varve.kafka.cluster.PartitionReassignments;
import io.varve.kafka.groups.ConsumerGroupDescribe;
import io.varve.kafka.groups.ConsumerGroupHeartbeat;
import io.varve.kafka.groups.DeleteGroups;
import io.varve.kafka.groups.DescribeGroups;
import io.varve.kafka.groups.Heartbeat;
import io.varve.kafka.groups.JoinGroup;
import io.varve.kafka.groups.LeaveGroup;
import io.varve.kafka.groups.ListGroups;
import io.varve.kafka.groups.OffsetCommit;
import io.varve.kafka.groups.OffsetDelete;
import io.varve.kafka.groups.OffsetFetch;
import io.varve.kafka.groups.ShareGroupDescribe;
import io.varve.kafka.groups.ShareGroupHeartbeat;
import io.varve.kafka.groups.StreamsGroupDescribe;
import io.varve.kafka.groups.StreamsGroupHeartbeat;
import io.varve.kafka.groups.SyncGroup;
import io.varve.kafka.groups.TxnOffsetCommit;
import io.varve.kafka.records.DescribeProducers;
import io.varve.kafka.records.Fetch;
import io.varve.kafka.records.LeaderHints;
import io.varve.kafka.records.ListOffsets;
import io.varve.kafka.records.OffsetForLeaderEpoch;
import io.varve.kafka.records.Produce;
import io.varve.kafka.security.AclRequests;
import io.varve.kafka.security.ClientQuotas;
import io.varve.kafka.security.UserScramCredentials;
import io.varve.kafka.share.AlterShareGroupOffsets;
import io.varve.kafka.share.DeleteShareGroupOffsets;
import io.varve.kafka.share.DescribeShareGroupOffsets;
import io.varve.kafka.share.ShareAcknowledge;
import io.varve.kafka.share.ShareFetch;
import io.varve.kafka.share.ShareSessions;
import io.varve.kafka.topics.AlterConfigs;
import io.varve.kafka.topics.CreatePartitions;
import io.varve.kafka.topics.CreateTopics;
import io.varve.kafka.topics.DeleteRecords;
import io.varve.kafka.topics.DeleteTopics;
import io.varve.kafka.topics.DescribeConfigs;
import io.varve.kafka.topics.ListConfigResources;
import io.varve.kafka.transactions.AddOffsetsToTxn;
import io.varve.kafka.transactions.AddPartitionsToTxn;
import io.varve.kafka.transactions.DescribeTransactions;
import io.varve.kafka.transactions.EndTxn;
import io.varve.kafka.transactions.InitProducerId;
import io.varve.kafka.transactions.ListTransactions;
import io.varve.kafka.transactions.WriteTxnMarkers;
import io.varve.kafka.wire.ApiVersions;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.KafkaConnection;
import io.varve.kafka.wire.RefusedPartitions;
import io.varve.transport.EventLoops;
import io.varve.transport.FrameLimits;
import io.varve.transport.FrameServer;
import io.varve.transport.ListenerSocket;
import io.varve.transport.SocketServer;
import java.io.IOException;
import java.time.Duration;
import org.apache.kafka.common.protocol.ApiKeys;

/** The listener for clients of the Kafka protocol. <i>Thread-safe.</i> */
public final class KafkaListener implements ClientListener {
    private static final int FRAME_BYTES_MIN = 16 << 20;
    private static final int KAFKA_FRAME_BYTES = 100 << 20;
    private static final int BATCHES_PER_REQUEST = 4;
    private static final long PARTIAL_BYTES_MAX = 32 << 20;
    private static final Duration FRAME_TIMEOUT = Duration.ofSeconds(60);

    private final SocketServer server;
    private final ShareSessions sessions;

    private KafkaListener(SocketServer server, ShareSessions sessions) {
        this.server = server;
        this.sessions = sessions;
    }

    /**
     * Binds the socket and starts to accept connections.
     *
     * @throws IOException if the address cannot be bound
     */
    public static KafkaListener start(
            ListenerPolicy policy,
            ListenerSocket socket,
            EventLoops loops,
            int maxBatchBytes,
            Broker broker,
            CallObserver traffic)
            throws IOException {
        ShareSessions sessions = new ShareSessions(broker.queues());
        RefusedPartitions refused = new RefusedPartitions(broker.image(), System::nanoTime);
        Apis apis = apis(broker, policy.name(), sessions);
        int frameBytesMax = (int)
                Math.min(Integer.MAX_VALUE, Math.max(FRAME_BYTES_MIN, (long) maxBatchBytes * BATCHES_PER_REQUEST));
        // Clients fill a Produce request up to Kafka's limit. It is charged to the budget, and not to the partial
        // frames.
        int produceBytesMax = (int) Math.min(
                KAFKA_FRAME_BYTES,
                broker.data().budget(MemoryBudget.Kind.PRODUCE).limitBytes());
        SocketServer server = FrameServer.start(
                loops,
                socket,
                new FrameLimits(
                        Math.max(frameBytesMax, produceBytesMax),
                        Math.max(PARTIAL_BYTES_MAX, frameBytesMax),
                        FRAME_TIMEOUT),
                connection -> new KafkaConnection(
                        connection, apis, policy, broker.authentication(), broker.data(), refused, traffic));
        return new KafkaListener(server, sessions);
    }

    /** Returns the supported API keys with their versions and handlers. {@code docs/reference/kafka.md} lists them for users. */
    private static Apis apis(Broker broker, String listener, ShareSessions sessions) {
        Apis apis = new Apis();
        LeaderHints hints = new LeaderHints(broker.image(), listener);
        groups(apis, broker);
        transactions(apis, broker);
        shareGroups(apis, broker, hints, sessions);
        administration(apis, broker);
        KafkaConnection.serveLogin(apis);
        return apis.serve(
                        ApiKeys.API_VERSIONS,
                        0,
                        5,
                        new ApiVersions(
                                apis,
                                broker.node().clusterId(),
                                broker.node().id(),
                                () -> broker.image().get().featureLevel()))
                .serve(ApiKeys.METADATA, 0, 13, new Metadata(broker))
                // Versions 0 to 2 are refused, but advertised: one client would otherwise disable compression.
                .serve(ApiKeys.PRODUCE, 0, 13, new Produce(broker.data().producerIds(), hints))
                .serve(ApiKeys.FETCH, 4, 17, new Fetch(hints))
                .serve(
                        ApiKeys.LIST_OFFSETS,
                        1,
                        11,
                        new ListOffsets(broker.data().queries()))
                .serve(
                        ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                        2,
                        4,
                        new OffsetForLeaderEpoch(broker.data().queries()))
                .serve(
                        ApiKeys.DESCRIBE_PRODUCERS,
                        0,
                        0,
                        new DescribeProducers(broker.data().queries()))
                .serve(ApiKeys.FIND_COORDINATOR, 0, 6, new FindCoordinator(broker));
    }

    private static void groups(Apis apis, Broker broker) {
        apis.serve(ApiKeys.JOIN_GROUP, 0, 9, new JoinGroup(broker))
                .serve(ApiKeys.SYNC_GROUP, 0, 5, new SyncGroup(broker))
                .serve(ApiKeys.HEARTBEAT, 0, 4, new Heartbeat(broker))
                .serve(ApiKeys.LEAVE_GROUP, 0, 5, new LeaveGroup(broker))
                .serve(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 0, 1, new ConsumerGroupHeartbeat(broker))
                .serve(ApiKeys.OFFSET_COMMIT, 2, 10, new OffsetCommit(broker))
                .serve(ApiKeys.OFFSET_FETCH, 1, 10, new OffsetFetch(broker))
                .serve(ApiKeys.OFFSET_DELETE, 0, 0, new OffsetDelete(broker))
                .serve(ApiKeys.TXN_OFFSET_COMMIT, 0, 6, new TxnOffsetCommit(broker))
                .serve(ApiKeys.LIST_GROUPS, 0, 5, new ListGroups(broker))
                .serve(ApiKeys.DESCRIBE_GROUPS, 0, 6, new DescribeGroups(broker))
                .serve(ApiKeys.CONSUMER_GROUP_DESCRIBE, 0, 1, new ConsumerGroupDescribe(broker))
                .serve(ApiKeys.STREAMS_GROUP_HEARTBEAT, 0, 1, new StreamsGroupHeartbeat(broker))
                .serve(ApiKeys.STREAMS_GROUP_DESCRIBE, 0, 1, new StreamsGroupDescribe(broker))
                .serve(ApiKeys.DELETE_GROUPS, 0, 3, new DeleteGroups(broker));
    }

    private static void transactions(Apis apis, Broker broker) {
        TransactionOperations transactions = broker.transactions();
        apis.serve(ApiKeys.INIT_PRODUCER_ID, 0, 5, new InitProducerId(broker))
                .serve(ApiKeys.ADD_PARTITIONS_TO_TXN, 0, 3, new AddPartitionsToTxn(transactions))
                .serve(ApiKeys.ADD_OFFSETS_TO_TXN, 0, 4, new AddOffsetsToTxn(transactions))
                .serve(ApiKeys.END_TXN, 0, 5, new EndTxn(transactions))
                .serve(ApiKeys.DESCRIBE_TRANSACTIONS, 0, 0, new DescribeTransactions(transactions))
                .serve(
                        ApiKeys.LIST_TRANSACTIONS,
                        0,
                        2,
                        new ListTransactions(transactions, broker.data().clock()))
                .serve(ApiKeys.WRITE_TXN_MARKERS, 1, 2, new WriteTxnMarkers(transactions));
    }

    private static void shareGroups(Apis apis, Broker broker, LeaderHints hints, ShareSessions sessions) {
        apis.serve(ApiKeys.SHARE_GROUP_HEARTBEAT, 1, 1, new ShareGroupHeartbeat(broker))
                .serve(ApiKeys.SHARE_GROUP_DESCRIBE, 1, 1, new ShareGroupDescribe(broker))
                .serve(ApiKeys.SHARE_FETCH, 1, 2, new ShareFetch(sessions, hints))
                .serve(ApiKeys.SHARE_ACKNOWLEDGE, 1, 2, new ShareAcknowledge(sessions, hints))
                .serve(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, 0, 1, new DescribeShareGroupOffsets(broker))
                .serve(ApiKeys.ALTER_SHARE_GROUP_OFFSETS, 0, 0, new AlterShareGroupOffsets(broker))
                .serve(ApiKeys.DELETE_SHARE_GROUP_OFFSETS, 0, 0, new DeleteShareGroupOffsets(broker));
    }

    private static void administration(Apis apis, Broker broker) {
        new AlterConfigs(broker).serve(apis);
        new PartitionReassignments(broker).serve(apis);
        new AclRequests(broker).serve(apis);
        new UserScramCredentials(broker).serve(apis);
        new ClientQuotas(broker).serve(apis);
        apis.serve(ApiKeys.CREATE_TOPICS, 2, 7, new CreateTopics(broker))
                .serve(ApiKeys.DELETE_TOPICS, 1, 6, new DeleteTopics(broker))
                .serve(ApiKeys.CREATE_PARTITIONS, 0, 3, new CreatePartitions(broker))
                .serve(ApiKeys.DELETE_RECORDS, 0, 2, new DeleteRecords(broker))
                .serve(ApiKeys.DESCRIBE_CONFIGS, 1, 4, new DescribeConfigs(broker))
                .serve(ApiKeys.LIST_CONFIG_RESOURCES, 0, 1, new ListConfigResources(broker))
                .serve(ApiKeys.DESCRIBE_CLUSTER, 0, 2, new DescribeCluster(broker))
                .serve(ApiKeys.DESCRIBE_TOPIC_PARTITIONS, 0, 0, new DescribeTopicPartitions(broker))
                .serve(ApiKeys.DESCRIBE_LOG_DIRS, 1, 5, new DescribeLogDirs(broker))
                .serve(ApiKeys.DESCRIBE_QUORUM, 0, 2, new DescribeQuorum(broker))
                .serve(ApiKeys.ELECT_LEADERS, 0, 2, new ElectLeaders(broker));
    }

    @Override
    public int port() {
        return server.port();
    }

    /** Responses are ordered, so one request that waits for a rebalance, a peer, the disk or a stuck thread would hold up the refusals behind it. */
    @Override
    public void sendClientsAway() {
        server.closeConnections();
    }

    @Override
    public void drain() {
        server.drain();
    }

    @Override
    public void close() {
        sessions.stop();
        server.close();
    }
}
