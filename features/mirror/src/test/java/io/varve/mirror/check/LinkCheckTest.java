// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.check;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.state.BackupKey;
import io.varve.broker.state.ClusterState;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.LinkSpec.Selection;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.SourceAcl;
import io.varve.mirror.source.KafkaSources;
import io.varve.mirror.source.MockBroker;
import io.varve.proto.internal.v1.ProbeMirrorSourceRequest;
import io.varve.proto.internal.v1.ProbeMirrorSourceResponse;
import io.varve.proto.v1.CheckMirrorRequest;
import io.varve.proto.v1.CheckMirrorResponse;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 checks a mock broker. Node 2 has a directory of source files of its own. */
class LinkCheckTest {
    private static final long GIB = 1 << 30;

    @TempDir
    Path directory;

    private final TestImage image = new TestImage().nodes(1, 2);
    private final Map<Integer, LinkCheck> nodes = new HashMap<>();
    private final Map<String, Map<String, String>> configs = new ConcurrentHashMap<>();
    private final MirrorSettings.Builder settings =
            MirrorSettings.newBuilder().addTopics("*").addGroups("*");
    private volatile long roundTripMillis;
    private MockBroker broker;

    private NewTopicSpec topicDefaults = NewTopicSpec.of("", 1, 3, Map.of());

    @BeforeEach
    void start() throws IOException {
        broker = new MockBroker();
        readable("orders", 2);
        readable("__consumer_offsets", 1);
        broker.on(ApiKeys.DESCRIBE_CONFIGS, this::describeConfigs);
        broker.on(
                ApiKeys.LIST_GROUPS,
                request -> new ListGroupsResponseData()
                        .setGroups(List.of(new ListGroupsResponseData.ListedGroup().setGroupId("billing"))));
        broker.on(
                ApiKeys.DESCRIBE_ACLS,
                request -> new DescribeAclsResponseData().setErrorCode(Errors.SECURITY_DISABLED.code()));
        ordersTake(GIB);
        for (int node : List.of(1, 2)) {
            Path files = Files.createDirectory(directory.resolve("node" + node));
            Files.writeString(files.resolve("old.properties"), "bootstrap.servers=" + broker.address());
            nodes.put(
                    node,
                    new LinkCheck(
                            new KafkaSources(files, false, 1, 1),
                            new Peers(node),
                            image,
                            () -> 1 << 20,
                            () -> topicDefaults,
                            () -> 10 * GIB,
                            new ClusterState(() -> "", () -> 0, BackupKey.NONE)));
        }
    }

    @AfterEach
    void stop() throws IOException {
        broker.close();
    }

    @Test
    void shouldListWhatAHealthySourceHasAndFindNothing() throws Exception {
        assertThat(check())
                .isEqualTo(CheckMirrorResponse.newBuilder()
                        .setSourceClusterId(MockBroker.CLUSTER_ID)
                        .addBrokers(broker.address())
                        .addTopics("orders")
                        .setPartitions(2)
                        .addGroups("billing")
                        .build());
    }

    @Test
    void shouldPrintTheFenceAndWarnIfItWouldBeATopicsFirstAcl() throws Exception {
        broker.on(ApiKeys.DESCRIBE_ACLS, request -> new DescribeAclsResponseData());
        CheckMirrorResponse response = check();
        assertThat(response.getFenceCommand()).contains(broker.address()).endsWith("--operation Write --topic '*'");
        assertThat(only(response.getWarningsList(), "FENCE_MAY_BLOCK_READS")).contains("topic orders");

        List<String> topics = List.of("a", "b.1", "c");
        var acls = List.of(acl("TOPIC", "a", "LITERAL"), acl("TOPIC", "b.", "PREFIXED"), acl("GROUP", "c", "LITERAL"));
        assertThat(FenceCommand.firstWithoutAcl(topics, acls)).contains("c");
        assertThat(FenceCommand.firstWithoutAcl(topics, List.of(acl("TOPIC", "*", "LITERAL"))))
                .isEmpty();
    }

    private static SourceAcl acl(String type, String name, String pattern) {
        return new SourceAcl("User:link", "*", type, name, pattern, "READ", true);
    }

    @Test
    void shouldReportAClosedAdvertisedPortOnceForAllNodes() throws Exception {
        try (var unused = new Socket()) {
            unused.bind(new InetSocketAddress("127.0.0.1", 0));
            broker.brokers.put(2, unused.getLocalPort());
            assertThat(only(check().getProblemsList(), "UNREACHABLE"))
                    .startsWith("on nodes 1, 2, cannot connect to source broker 2")
                    .contains("advertised.listeners");
        }
    }

    @Test
    void shouldNameTheNodeThatLacksTheFileOrWasNotAsked() throws Exception {
        image.node(3, true);
        Files.delete(directory.resolve("node2/old.properties"));
        CheckMirrorResponse response = check();
        assertThat(only(response.getProblemsList(), "INVALID_SOURCE_FILE"))
                .startsWith("on node 2, the source file")
                .contains("does not exist");
        assertThat(only(response.getWarningsList(), "NODE_NOT_CHECKED")).startsWith("node 3");
        Files.delete(directory.resolve("node1/old.properties"));
        assertThat(only(check().getProblemsList(), "INVALID_SOURCE_FILE")).startsWith("on node 1");
    }

    @Test
    void shouldNotWaitForAStalledNode() throws Exception {
        image.stalled(2);
        assertThat(only(check().getWarningsList(), "NODE_NOT_CHECKED")).contains("node 2", "it is stalled");
    }

    @Test
    void shouldRecognizeItsOwnClusterByATopicId() throws Exception {
        image.topic("orders");
        UUID id = TestImage.topicId("orders");
        broker.topics.get("orders").setTopicId(new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()));
        assertThat(only(check().getProblemsList(), "SAME_CLUSTER")).contains(id.toString());
    }

    @Test
    void shouldReportANameConflictUnlessTheTopicIsExcludedOrCanBeAdopted() throws Exception {
        image.topic("orders");
        settings.setAdopt(true);
        assertThat(only(check().getProblemsList(), "TOPIC_EXISTS"))
                .isEqualTo("topic orders already exists in this cluster");
        image.plus(new TopicModeRecord(TestImage.topicId("orders"), TopicMode.readOnly(1)));
        assertThat(check().getProblemsList()).isEmpty();
        settings.setAdopt(false);
        assertThat(check().getProblems(0).getNextStep()).contains("--adopt");
        settings.addExcludedTopics("ord*");
        assertThat(check().getProblemsList()).isEmpty();
    }

    @Test
    void shouldRefuseASourceThatDoesNotDescribeConfigs() throws Exception {
        readable("orders", 1);
        broker.on(
                ApiKeys.DESCRIBE_CONFIGS,
                request -> new DescribeConfigsResponseData()
                        .setResults(List.of(new DescribeConfigsResult()
                                .setResourceName("orders")
                                .setErrorCode(Errors.UNSUPPORTED_VERSION.code()))));

        assertThat(only(check().getProblemsList(), "UNSUPPORTED")).contains("topic orders cannot be copied");
    }

    @Test
    void shouldNameEachMissingPermissionAndBoundTheList() throws Exception {
        readable("unreadable", 1).setTopicAuthorizedOperations(1 << AclOperation.DESCRIBE.code());
        readable("denied", 1);
        settings.addTopics("typo");
        CheckMirrorResponse response = check();
        assertThat(response.getProblemsList())
                .extracting(MirrorFinding::getMessage)
                .satisfiesExactly(
                        first -> assertThat(first).contains("READ for topic unreadable"),
                        second -> assertThat(second).contains("DESCRIBE_CONFIGS for topic denied"));
        assertThat(only(response.getWarningsList(), "UNKNOWN_TOPIC")).contains("typo");

        for (int index = 0; index < 100; index++) {
            readable("denied" + index, 1);
        }
        assertThat(check().getProblemsList())
                .hasSize(Findings.PER_REASON_MAX + 1)
                .last()
                .extracting(MirrorFinding::getMessage)
                .asString()
                .contains("82 more");
    }

    @Test
    void shouldRefuseTooManyPartitionsAndNamesThatAreInvalidHere() throws Exception {
        readable("wide", 9_999);
        readable("a'b", 1);
        CheckMirrorResponse response = check();
        assertThat(response.getProblemsList())
                .extracting(MirrorFinding::getReason)
                .containsExactly("INVALID_TOPIC", "TOO_MANY_PARTITIONS");
        assertThat(response.getTopicsList()).containsExactly("orders", "wide");
    }

    @Test
    void shouldOnlyWarnAboutWhatSlowsALinkDown() throws Exception {
        broker.topics.get("orders").setTopicId(Uuid.ZERO_UUID);
        configs.put(
                "orders", Map.of("cleanup.policy", "compact", "delete.retention.ms", "60000", "vendor.feature", "on"));
        configs.put("1", Map.of("socket.send.buffer.bytes", "102400"));
        roundTripMillis = 100_000;
        ordersTake(11 * GIB);
        broker.on(
                ApiKeys.DESCRIBE_ACLS,
                request -> new DescribeAclsResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
        broker.on(
                ApiKeys.LIST_OFFSETS,
                (ListOffsetsRequestData request) -> new ListOffsetsResponseData()
                        .setTopics(List.of(new ListOffsetsResponseData.ListOffsetsTopicResponse()
                                .setName("orders")
                                .setPartitions(List.of(new ListOffsetsResponseData.ListOffsetsPartitionResponse()
                                        .setOffset(request.isolationLevel() == 1 ? 4 : 9))))));
        var hanging = new DescribeProducersResponseData.ProducerState()
                .setProducerId(77)
                .setCurrentTxnStartOffset(4)
                .setLastTimestamp(1_000);
        var running = new DescribeProducersResponseData.ProducerState()
                .setCurrentTxnStartOffset(8)
                .setLastTimestamp(System.currentTimeMillis());
        broker.on(
                ApiKeys.DESCRIBE_PRODUCERS,
                request -> new DescribeProducersResponseData()
                        .setTopics(List.of(new DescribeProducersResponseData.TopicResponse()
                                .setName("orders")
                                .setPartitions(List.of(new DescribeProducersResponseData.PartitionResponse()
                                        .setActiveProducers(List.of(hanging, running)))))));

        CheckMirrorResponse response = check();

        assertThat(response.getProblemsList()).isEmpty();
        assertThat(response.getWarningsList())
                .extracting(MirrorFinding::getReason)
                .containsExactly(
                        "CONFIG_REFUSED",
                        "SHORT_DELETE_RETENTION",
                        "NO_TOPIC_IDS",
                        "HANGING_TRANSACTION",
                        "DISK_SPACE",
                        "SMALL_SEND_BUFFER",
                        "ACLS_NOT_ENFORCED",
                        "FENCE_MAY_BLOCK_READS");
        assertThat(response.getWarnings(3).getMessage()).contains("producer 77", "orders:0 from offset 4");
    }

    @Test
    void shouldWarnIfMirrorTopicsWouldNeedBothOfTwoReplicas() throws Exception {
        topicDefaults = NewTopicSpec.of("", 1, 2, Map.of());
        assertThat(check().getWarningsList())
                .extracting(MirrorFinding::getReason)
                .contains("TWO_REPLICAS");

        topicDefaults = NewTopicSpec.of("", 1, 2, Map.of("min.insync.replicas", "1"));
        assertThat(check().getWarningsList())
                .extracting(MirrorFinding::getReason)
                .doesNotContain("TWO_REPLICAS");
    }

    @Test
    void shouldFenceByPatternWhereAnAclCanExpressIt() {
        String start = "kafka-acls.sh --bootstrap-server 'k:1' --add --deny-principal 'User:*' --operation Write";
        List<String> topics = List.of("a", "b.1");
        assertThat(FenceCommand.of("k:1", Selection.of("a", "b.*"), topics))
                .isEqualTo(start + " --topic 'a' && " + start + " --topic 'b.' --resource-pattern-type prefixed");
        assertThat(FenceCommand.of("k:1", Selection.of("a", "*.1"), topics))
                .isEqualTo(start + " --topic 'a' --topic 'b.1'");
        assertThat(FenceCommand.of("k:1", new Selection(List.of("*"), List.of("c")), topics))
                .isEqualTo(start + " --topic 'a' --topic 'b.1'");
    }

    private CheckMirrorResponse check() throws Exception {
        return nodes.get(1)
                .check(CheckMirrorRequest.newBuilder()
                        .setName("old")
                        .setSettings(settings)
                        .build())
                .get(2, TimeUnit.MINUTES);
    }

    private static String only(List<MirrorFinding> findings, String reason) {
        assertThat(findings).extracting(MirrorFinding::getReason).containsExactly(reason);
        return findings.get(0).getMessage();
    }

    private MetadataResponseTopic readable(String name, int partitions) {
        return broker.addTopic(name, partitions).setTopicAuthorizedOperations(1 << AclOperation.READ.code());
    }

    private void ordersTake(long bytes) {
        var partition = new DescribeLogDirsResponseData.DescribeLogDirsPartition().setPartitionSize(bytes);
        var topic = new DescribeLogDirsResponseData.DescribeLogDirsTopic()
                .setName("orders")
                .setPartitions(List.of(partition));
        broker.on(
                ApiKeys.DESCRIBE_LOG_DIRS,
                request -> new DescribeLogDirsResponseData()
                        .setResults(List.of(
                                new DescribeLogDirsResponseData.DescribeLogDirsResult().setTopics(List.of(topic)))));
    }

    private DescribeConfigsResponseData describeConfigs(DescribeConfigsRequestData request) {
        var response = new DescribeConfigsResponseData();
        for (var resource : request.resources()) {
            String name = resource.resourceName();
            var result = new DescribeConfigsResult()
                    .setResourceName(name)
                    .setErrorCode(name.startsWith("denied") ? Errors.TOPIC_AUTHORIZATION_FAILED.code() : 0);
            configs.getOrDefault(name, Map.of())
                    .forEach((key, value) -> result.configs()
                            .add(new DescribeConfigsResourceResult()
                                    .setName(key)
                                    .setValue(value)
                                    .setConfigSource((byte) 1)));
            response.results().add(result);
        }
        return response;
    }

    private final class Peers implements PeerCalls {
        private final int self;

        Peers(int self) {
            this.self = self;
        }

        @Override
        public <R extends Message> CompletableFuture<R> call(
                int nodeId, Message request, Class<R> responseType, Duration timeout) {
            CompletableFuture<ProbeMirrorSourceResponse> probe =
                    nodes.get(nodeId).probe((ProbeMirrorSourceRequest) request);
            return probe.thenApply(response -> responseType.cast(
                    response.toBuilder().setRoundTripMs(roundTripMillis).build()));
        }

        @Override
        public int self() {
            return self;
        }
    }
}
