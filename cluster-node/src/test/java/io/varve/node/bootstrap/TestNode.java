// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.varve.node.command.InitialVoterSpec;
import io.varve.node.command.NodeFormat;
import io.varve.node.config.ConfigException;
import io.varve.node.config.ConfigReader;
import io.varve.node.config.FeatureSettings;
import io.varve.node.config.HostPort;
import io.varve.node.config.NodeConfig;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.node.sample.TallyFeature;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.ClusterMetadata;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.ConfigServiceGrpc;
import io.varve.proto.v1.CreateTopicResult;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.DescribeTopicsRequest;
import io.varve.proto.v1.GetMetadataRequest;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.MetadataServiceGrpc;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.QuorumServiceGrpc;
import io.varve.proto.v1.RecordServiceGrpc;
import io.varve.proto.v1.TopicDescription;
import io.varve.proto.v1.TopicServiceGrpc;
import io.varve.storage.file.FileStore;
import io.varve.transport.ChannelFactory;
import io.varve.transport.ChannelSettings;
import io.varve.transport.EventLoops;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** A node in this process, on ports of the system's choice, with generated stubs to talk to it. */
final class TestNode implements AutoCloseable {

    private static final long START_SECONDS = 60;

    private final ClusterNode node;
    private final EventLoops loops;
    private final ManagedChannel channel;

    private TestNode(ClusterNode node) throws Exception {
        this.node = node;
        node.start();
        loops = EventLoops.open("test-client", 1);
        HostPort address = node.address("public");
        this.channel = new ChannelFactory(loops, ChannelSettings.forMessagesUpTo(8 << 20, "test"))
                .create(address.host(), address.port());
    }

    /** Formats the directory unless it is formatted, and starts. */
    static TestNode start(Path directory, String... settings) throws Exception {
        return start(formatted(directory, settings));
    }

    /** Starts a node whose logs use this file store. */
    static TestNode start(Path directory, FileStore files) throws Exception {
        return new TestNode(ClusterNode.of(formatted(directory), files));
    }

    /** Starts a node with an additional feature. */
    static TestNode startWith(Path directory, Function<FeatureContext, Feature> feature, String... settings)
            throws Exception {
        return new TestNode(ClusterNode.with(formatted(directory, settings), feature));
    }

    static TestNode start(NodeConfig config) throws Exception {
        return new TestNode(ClusterNode.of(config));
    }

    private static NodeConfig formatted(Path directory, String... settings) throws Exception {
        NodeConfig config = config(directory, settings);
        NodeFormat.format(config, Optional.empty(), InitialVoterSpec.derived(), true);
        return config;
    }

    /** Formats the voters and starts them concurrently, because each waits for the others. It throws the first failure. */
    static List<TestNode> startAll(List<NodeConfig> configs) throws Exception {
        for (NodeConfig config : configs) {
            VoterNode.format(config, InitialVoterSpec.derived());
        }
        return startFormatted(configs);
    }

    /** Stops the nodes concurrently. Otherwise, each of the last ones would wait five seconds for a controller that is gone. */
    static void closeAll(Iterable<TestNode> nodes) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Future<?>> closing = new ArrayList<>();
        for (TestNode node : nodes) {
            closing.add(threads.submit(() -> {
                node.close();
                return node;
            }));
        }
        threads.shutdown();
        for (Future<?> one : closing) {
            one.get();
        }
    }

    /** Starts the nodes concurrently. */
    static List<TestNode> startFormatted(List<NodeConfig> configs) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(configs.size());
        try {
            var ended = new ExecutorCompletionService<TestNode>(threads);
            List<Future<TestNode>> starting = new ArrayList<>();
            for (NodeConfig config : configs) {
                starting.add(ended.submit(() -> start(config)));
            }
            for (int i = 0; i < configs.size(); i++) {
                Future<TestNode> next = ended.poll(START_SECONDS, TimeUnit.SECONDS);
                assertThat(next)
                        .as("nodes started: %d of %d", i, configs.size())
                        .isNotNull();
                next.get();
            }
            List<TestNode> nodes = new ArrayList<>();
            for (Future<TestNode> one : starting) {
                nodes.add(one.get());
            }
            return nodes;
        } finally {
            threads.shutdown();
        }
    }

    static UUID format(NodeConfig config) throws StartFailure {
        return NodeFormat.format(config, Optional.empty(), InitialVoterSpec.derived(), false)
                .clusterId();
    }

    /** @param settings more lines of YAML; by default there is one gRPC listener, and the disk is never full */
    static NodeConfig config(Path directory, String... settings) throws ConfigException {
        String yaml = """
                node.id: 1
                storage.directories: ["%s"]
                peer.bind: 127.0.0.1:0
                http.bind: 127.0.0.1:0
                """.formatted(directory);
        if (!String.join("", settings).contains("raft.bind:")) {
            yaml += "raft.bind: 127.0.0.1:0\n";
        }
        if (!String.join("", settings).contains("listeners:")) {
            yaml += "listeners: [{name: public, bind: \"127.0.0.1:0\"}]\n";
        }
        if (!String.join("", settings).contains("disk.watermark")) {
            yaml += "disk.watermark.soft.bytes: 0\ndisk.watermark.hard.bytes: 0\n";
        }
        return config(yaml + String.join("\n", settings) + "\n");
    }

    static NodeConfig config(String yaml) throws ConfigException {
        List<FeatureSettings> features = new ArrayList<>(Features.SETTINGS);
        features.add(TallyFeature.SETTINGS);
        return new ConfigReader(Map.of(), new NoDefaults(), features)
                .read("node.yaml", yaml)
                .config();
    }

    ClusterNode node() {
        return node;
    }

    TopicServiceGrpc.TopicServiceBlockingStub topics() {
        return TopicServiceGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    ConfigServiceGrpc.ConfigServiceBlockingStub configs() {
        return ConfigServiceGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    MetadataServiceGrpc.MetadataServiceBlockingStub metadata() {
        return MetadataServiceGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    ClusterServiceGrpc.ClusterServiceBlockingStub cluster() {
        return ClusterServiceGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    QuorumServiceGrpc.QuorumServiceBlockingStub quorum() {
        return QuorumServiceGrpc.newBlockingStub(channel).withDeadlineAfter(40, TimeUnit.SECONDS);
    }

    RecordServiceGrpc.RecordServiceBlockingStub records() {
        return RecordServiceGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    GroupServiceGrpc.GroupServiceBlockingStub groups() {
        return GroupServiceGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    static NewTopic.Builder topic(String name, int partitions, int replicas) {
        return NewTopic.newBuilder().setName(name).setPartitions(partitions).setReplicationFactor(replicas);
    }

    CreateTopicResult tryCreate(NewTopic.Builder topic) {
        var request = CreateTopicsRequest.newBuilder().addTopics(topic);
        return topics().createTopics(request.build()).getResults(0);
    }

    void create(NewTopic.Builder topic) {
        CreateTopicResult result = tryCreate(topic);
        assertThat(result.hasError()).as(result.toString()).isFalse();
    }

    TopicDescription describe(String topic) {
        var request = DescribeTopicsRequest.newBuilder().addNames(topic);
        return topics().describeTopics(request.build()).getTopics(0);
    }

    /** Returns the metadata with all topics. */
    ClusterMetadata clusterMetadata() {
        var request = GetMetadataRequest.newBuilder().setAllTopics(true);
        return metadata().getMetadata(request.build()).getMetadata();
    }

    /** Returns the record's offset. */
    long append(String topic, int partition, NewRecord.Builder record) {
        var request = AppendRequest.newBuilder().setTopic(topic).setPartition(partition);
        return records().append(request.addRecords(record).build()).getBaseOffset();
    }

    /** Returns "ok", or the reason of the error with which the call fails. */
    static String outcome(Runnable call) {
        try {
            call.run();
            return "ok";
        } catch (StatusRuntimeException e) {
            return ErrorReasons.fromThrowable(e)
                    .map(error -> ErrorReasons.name(error.getReason()))
                    .orElse(String.valueOf(e.getMessage()));
        }
    }

    ManagedChannel channel() {
        return channel;
    }

    @Override
    public void close() throws Exception {
        channel.shutdownNow();
        channel.awaitTermination(5, TimeUnit.SECONDS);
        node.close();
        loops.close();
    }

    private static final class NoDefaults implements ConfigReader.TopicDefaults {

        @Override
        public Set<String> names() {
            return Set.of();
        }

        @Override
        public String problem(String name, String value) {
            return "";
        }
    }
}
