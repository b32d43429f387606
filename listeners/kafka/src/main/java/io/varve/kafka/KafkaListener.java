// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ClientListener;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.kafka.cluster.AutoTopicCreator;
import io.varve.kafka.cluster.DescribeCluster;
import io.varve.kafka.cluster.DescribeLogDirs;
import io.varve.kafka.cluster.DescribeQuorum;
import io.varve.kafka.cluster.DescribeTopicPartitions;
import io.varve.kafka.cluster.ElectLeaders;
import io.varve.kafka.cluster.FindCoordinator;
import io.varve.kafka.cluster.Metadata;
import io.varve.kafka.cluster.Reassignments;
import io.varve.kafka.groups.GroupLists;
import io.varve.kafka.groups.Members;
import io.varve.kafka.groups.Positions;
import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.records.DescribeProducers;
import io.varve.kafka.records.Fetch;
import io.varve.kafka.records.InitProducerId;
import io.varve.kafka.records.ListOffsets;
import io.varve.kafka.records.OffsetForLeaderEpoch;
import io.varve.kafka.records.Produce;
import io.varve.kafka.security.Acls;
import io.varve.kafka.security.ClientQuotas;
import io.varve.kafka.security.ScramUsers;
import io.varve.kafka.topics.AlterConfigs;
import io.varve.kafka.topics.CreatePartitions;
import io.varve.kafka.topics.CreateTopics;
import io.varve.kafka.topics.DeleteRecords;
import io.varve.kafka.topics.DeleteTopics;
import io.varve.kafka.topics.DescribeConfigs;
import io.varve.kafka.topics.ListConfigResources;
import io.varve.kafka.wire.ApiVersions;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.KafkaConnection;
import io.varve.transport.EventLoops;
import io.varve.transport.FrameLimits;
import io.varve.transport.FrameServer;
import io.varve.transport.ListenerSocket;
import java.io.IOException;
import java.time.Duration;
import org.apache.kafka.common.protocol.ApiKeys;

/** A way in for programs that speak Kafka's protocol. *Thread-safe.* */
public final class KafkaListener implements ClientListener {
    private static final int FRAME_BYTES_MIN = 16 << 20;
    private static final int BATCHES_PER_REQUEST = 4;
    private static final long PARTIAL_BYTES_MAX = 32 << 20;
    private static final Duration FRAME_TIMEOUT = Duration.ofSeconds(60);

    private final FrameServer server;

    private KafkaListener(FrameServer server) {
        this.server = server;
    }

    /**
     * Listens from now on.
     *
     * @throws IOException if the address cannot be bound
     */
    public static KafkaListener start(
            ListenerPolicy policy,
            ListenerSocket socket,
            EventLoops loops,
            int maxBatchBytes,
            KafkaNode node,
            AutoTopicCreator creator,
            CallObserver traffic)
            throws IOException {
        Apis apis = apis(node, policy.name(), creator);
        int frameBytesMax = (int)
                Math.min(Integer.MAX_VALUE, Math.max(FRAME_BYTES_MIN, (long) maxBatchBytes * BATCHES_PER_REQUEST));
        return new KafkaListener(FrameServer.start(
                loops,
                socket,
                new FrameLimits(frameBytesMax, Math.max(PARTIAL_BYTES_MAX, frameBytesMax), FRAME_TIMEOUT),
                connection ->
                        new KafkaConnection(connection, apis, policy, node.authentication(), node.data(), traffic)));
    }

    /** Every key that works in all of its versions; `docs/kafka.md` tells people. */
    private static Apis apis(KafkaNode node, String listener, AutoTopicCreator creator) {
        Apis apis = new Apis();
        new Members(node).serve(apis);
        new Positions(node).serve(apis);
        new GroupLists(node).serve(apis);
        administration(apis, node, listener);
        KafkaConnection.serveLogin(apis);
        return apis.serve(ApiKeys.API_VERSIONS, 0, 4, new ApiVersions(apis))
                .serve(ApiKeys.METADATA, 0, 13, new Metadata(node, listener, creator))
                // Older versions are told, and refused: one client sends everything uncompressed otherwise.
                .serve(ApiKeys.PRODUCE, 0, 13, new Produce(node.data().producerIds(), node.image(), listener))
                .serve(ApiKeys.FETCH, 4, 17, new Fetch(node.image(), listener))
                .serve(ApiKeys.LIST_OFFSETS, 1, 11, new ListOffsets(node.data().queries()))
                .serve(
                        ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                        2,
                        4,
                        new OffsetForLeaderEpoch(node.data().queries()))
                .serve(
                        ApiKeys.DESCRIBE_PRODUCERS,
                        0,
                        0,
                        new DescribeProducers(node.data().queries()))
                .serve(
                        ApiKeys.INIT_PRODUCER_ID,
                        0,
                        5,
                        new InitProducerId(node.data().producerIds()))
                .serve(ApiKeys.FIND_COORDINATOR, 0, 6, new FindCoordinator(node, listener));
    }

    private static void administration(Apis apis, KafkaNode node, String listener) {
        new AlterConfigs(node).serve(apis);
        new Reassignments(node).serve(apis);
        new Acls(node).serve(apis);
        new ScramUsers(node).serve(apis);
        new ClientQuotas(node).serve(apis);
        apis.serve(ApiKeys.CREATE_TOPICS, 2, 7, new CreateTopics(node))
                .serve(ApiKeys.DELETE_TOPICS, 1, 6, new DeleteTopics(node))
                .serve(ApiKeys.CREATE_PARTITIONS, 0, 3, new CreatePartitions(node))
                .serve(ApiKeys.DELETE_RECORDS, 0, 2, new DeleteRecords(node))
                .serve(ApiKeys.DESCRIBE_CONFIGS, 1, 4, new DescribeConfigs(node))
                .serve(ApiKeys.LIST_CONFIG_RESOURCES, 0, 1, new ListConfigResources(node))
                .serve(ApiKeys.DESCRIBE_CLUSTER, 0, 2, new DescribeCluster(node, listener))
                .serve(ApiKeys.DESCRIBE_TOPIC_PARTITIONS, 0, 0, new DescribeTopicPartitions(node, listener))
                .serve(ApiKeys.DESCRIBE_LOG_DIRS, 1, 5, new DescribeLogDirs(node))
                .serve(ApiKeys.DESCRIBE_QUORUM, 0, 2, new DescribeQuorum(node))
                .serve(ApiKeys.ELECT_LEADERS, 0, 2, new ElectLeaders(node));
    }

    @Override
    public int port() {
        return server.port();
    }

    @Override
    public void drain() {
        server.drain();
    }

    @Override
    public void close() {
        server.close();
    }
}
