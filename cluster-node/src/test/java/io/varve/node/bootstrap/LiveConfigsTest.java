// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.ConfigSource;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.DescribeClusterConfigsRequest;
import io.varve.proto.v1.DescribeNodeConfigsRequest;
import io.varve.proto.v1.DescribeTopicConfigsRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GetMetadataRequest;
import io.varve.proto.v1.GetServerInfoRequest;
import io.varve.proto.v1.ListConfigKeysRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.TopicConfigChange;
import io.varve.proto.v1.TopicConfigResult;
import io.varve.proto.v1.TopicDescription;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * A changed config takes effect on every node without a restart. Each topic has three partitions, and each of the three nodes leads one and
 * replicates all. {@link ThreeNodesTest} covers {@code min.insync.replicas}.
 */
@Timeout(180)
@SuppressWarnings("NullAway.Init")
@Tag("slow")
class LiveConfigsTest {

    private static final Duration LIMIT = Duration.ofSeconds(40);
    private static final int PARTITIONS = 3;

    @TempDir
    static Path directory;

    @AutoClose
    private static final VoterCluster CLUSTER = new VoterCluster();

    private static final List<TestNode> NODES = CLUSTER.nodes;

    @BeforeAll
    static void form() throws Exception {
        CLUSTER.start(directory, 3, "retention.check.interval.ms: 50");
        for (TestNode node : NODES) {
            await().atMost(LIMIT)
                    .until(() -> node.clusterMetadata().getNodesList().stream()
                                    .filter(n -> !n.getFenced())
                                    .count()
                            == 3);
        }
    }

    @Test
    void shouldBoundBatchesByANewMaximum() {
        create("bounded");
        alter("bounded", Map.of("max.message.bytes", "2000"));
        for (int p = 0; p < PARTITIONS; p++) {
            int partition = p;
            await().atMost(LIMIT)
                    .untilAsserted(
                            () -> assertThat(append("bounded", partition, 3000)).isEqualTo("MESSAGE_TOO_LARGE"));
            assertThat(append("bounded", partition, 1000)).isEqualTo("ok");
        }
        unset("bounded", "max.message.bytes");
        for (int p = 0; p < PARTITIONS; p++) {
            int partition = p;
            await().atMost(LIMIT)
                    .untilAsserted(
                            () -> assertThat(append("bounded", partition, 3000)).isEqualTo("ok"));
        }
        for (TestNode node : NODES) { // The metadata for producers changes too.
            await().atMost(LIMIT)
                    .until(() -> node.metadata()
                                    .getMetadata(GetMetadataRequest.newBuilder()
                                            .addTopics("bounded")
                                            .build())
                                    .getMetadata()
                                    .getTopics(0)
                                    .getMaxMessageBytes()
                            == 1024 * 1024);
        }
    }

    /** The memory of the tests' JVM gives each node a limit of 16 MiB. */
    @Test
    void shouldReplicateABatchAboveEightMebibytesWithDefaultSettings() {
        for (TestNode node : NODES) {
            await().atMost(LIMIT)
                    .until(() -> node.metadata()
                                    .getServerInfo(GetServerInfoRequest.getDefaultInstance())
                                    .getLimits()
                                    .getMaxBatchBytes()
                            == 16 << 20);
        }
        create("large", Map.of("max.message.bytes", "12000000"));
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(append("large", 0, 11_000_000)).isEqualTo("ok"));
    }

    @Test
    void shouldApplyANewTimestampType() {
        create("stamped");
        for (int p = 0; p < PARTITIONS; p++) {
            assertThat(timestampOfNext("stamped", p)).isEqualTo(1000);
        }
        alter("stamped", Map.of("message.timestamp.type", "LogAppendTime"));
        for (int p = 0; p < PARTITIONS; p++) {
            int partition = p;
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(timestampOfNext("stamped", partition))
                            .isGreaterThan(System.currentTimeMillis() - 60_000));
        }
    }

    @Test
    void shouldRefuseTimestampsByNewBounds() {
        create("dated");
        long ahead = System.currentTimeMillis() + Duration.ofMinutes(30).toMillis();
        for (int p = 0; p < PARTITIONS; p++) {
            assertThat(appendAt("dated", p, 1000)).isEqualTo("ok");
            assertThat(appendAt("dated", p, ahead)).isEqualTo("ok");
        }
        alter("dated", Map.of("message.timestamp.before.max.ms", "1h", "message.timestamp.after.max.ms", "60 s"));
        forEachPartition(p -> appendAt("dated", p, 1000).equals("INVALID_TIMESTAMP"));
        for (int p = 0; p < PARTITIONS; p++) {
            assertThat(appendAt("dated", p, ahead)).isEqualTo("INVALID_TIMESTAMP");
            assertThat(appendAt("dated", p, System.currentTimeMillis())).isEqualTo("ok");
        }
        unset("dated", "message.timestamp.before.max.ms");
        forEachPartition(p -> appendAt("dated", p, 1000).equals("ok"));
    }

    @Test
    void shouldRollSegmentsAtANewSize() {
        String id = create("sized");
        alter("sized", Map.of("segment.bytes", "1024"));
        forEachPartition(p -> {
            append("sized", p, 700);
            return everyNodeHas(id, p, ".log", files -> files.size() >= 2);
        });
    }

    @Test
    void shouldRollSegmentsAtANewAge() {
        String id = create("aged");
        for (int p = 0; p < PARTITIONS; p++) {
            append("aged", p, 10);
        }
        alter("aged", Map.of("segment.ms", "1"));
        forEachPartition(p -> {
            append("aged", p, 10);
            return everyNodeHas(id, p, ".log", files -> files.size() >= 2);
        });
    }

    @Test
    void shouldIndexNewSegmentsMoreDensely() {
        String id = create("indexed");
        for (int p = 0; p < PARTITIONS; p++) {
            append("indexed", p, 10);
        }
        alter("indexed", Map.of("index.interval.bytes", "64", "segment.bytes", "16384"));
        // With the default interval of 4096 bytes, a segment of 16 KiB has at most 4 index entries.
        long sparse = 4 * 16;
        forEachPartition(p -> {
            append("indexed", p, 500);
            return everyNodeHas(id, p, ".index", files -> files.stream().anyMatch(f -> size(f) > sparse));
        });
    }

    @Test
    void shouldApplyANewRetentionSize() {
        String id = create("small", Map.of("segment.bytes", "1024"));
        for (int p = 0; p < PARTITIONS; p++) {
            for (int i = 0; i < 20; i++) {
                assertThat(append("small", p, 700)).isEqualTo("ok");
            }
            assertThat(describe("small").getPartitions(p).getLogStartOffset()).isZero();
        }
        alter("small", Map.of("retention.bytes", "4000"));
        forEachPartition(p -> describe("small").getPartitions(p).getLogStartOffset() > 10
                && everyNodeHas(id, p, ".log", files -> files.size() < 10));
    }

    @Test
    void shouldApplyANewRetentionTime() {
        String id = create("brief", Map.of("segment.bytes", "1024"));
        for (int p = 0; p < PARTITIONS; p++) {
            for (int i = 0; i < 20; i++) {
                assertThat(append("brief", p, 700)).isEqualTo("ok");
            }
        }
        alter("brief", Map.of("retention.ms", "1000"));
        forEachPartition(p -> describe("brief").getPartitions(p).getLogStartOffset() >= 19
                && everyNodeHas(id, p, ".log", files -> files.size() < 10));
    }

    @Test
    void shouldShowWhatIsInForceAndWhereItComesFromOnEveryNode() {
        create("shown", Map.of("retention.ms", "5000"));
        TopicConfigResult changed = alter("shown", Map.of("segment.bytes", "2048", "retention.ms", "6000"));
        assertThat(changed.getConfigsList())
                .extracting(c -> c.getName() + " " + c.getBefore() + " -> " + c.getAfter())
                .containsExactly("retention.ms 5000 -> 6000", "segment.bytes 1073741824 -> 2048");
        for (TestNode node : NODES) {
            await().atMost(LIMIT).untilAsserted(() -> {
                var configs = node.configs()
                        .describeTopicConfigs(DescribeTopicConfigsRequest.newBuilder()
                                .addTopics("shown")
                                .build())
                        .getTopics(0);
                assertThat(configs.getConfigsList())
                        .extracting(ConfigValue::getName)
                        .containsExactlyElementsOf(TopicConfigCatalog.all().keySet());
                assertThat(configs.getConfigsList())
                        .filteredOn(c -> c.getSource() == ConfigSource.CONFIG_SOURCE_TOPIC)
                        .extracting(c -> c.getName() + "=" + c.getValue() + " " + c.getUnit())
                        .containsExactly("retention.ms=6000 ms", "segment.bytes=2048 bytes");
            });
        }
    }

    @Test
    void shouldRefuseAChangeWithEverythingThatIsWrongAndChangeNothing() {
        create("kept");
        TopicConfigResult result = change(TopicConfigChange.newBuilder()
                .setTopic("kept")
                .putSet("retention.msec", "1")
                .putSet("segment.bytes", "5")
                .putSet("max.message.bytes", Integer.toString(64 << 20))
                .putSet("min.insync.replicas", "4")
                .addUnset("durability")
                .addUnset("cleanup.polcy")
                .build());
        assertThat(result.getError().getReason()).isEqualTo(ErrorReason.ERROR_REASON_INVALID_CONFIG);
        assertThat(result.getError().getMessage())
                .contains(
                        "retention.msec", "\"retention.ms\"", "segment.bytes = 5", "1024 to", "min.insync.replicas = 4")
                .contains(
                        "\"cleanup.policy\"", "max.message.bytes = 67108864 exceeds node ", "limit of 16 MiB per batch")
                .doesNotContain("durability");
        assertThat(configs("kept").values()).noneMatch(c -> c.getSource() == ConfigSource.CONFIG_SOURCE_TOPIC);

        assertThat(change(TopicConfigChange.newBuilder().setTopic("kept").build())
                        .getError()
                        .getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
        assertThat(change(TopicConfigChange.newBuilder()
                                .setTopic("keptt")
                                .putSet("segment.ms", "5")
                                .build())
                        .getError()
                        .getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void shouldApplyClusterConfigsOnEveryNode() {
        var set = Map.of("log.level", "error", "num.partitions", "2");
        NODES.get(0)
                .configs()
                .alterClusterConfigs(
                        AlterClusterConfigsRequest.newBuilder().putAllSet(set).build());
        try {
            await().atMost(LIMIT)
                    .until(() -> !LoggerFactory.getLogger("io.varve").isWarnEnabled());
            for (int i = 0; i < NODES.size(); i++) {
                TestNode node = NODES.get(i);
                await().atMost(LIMIT)
                        .until(() -> node
                                .configs()
                                .describeClusterConfigs(DescribeClusterConfigsRequest.getDefaultInstance())
                                .getConfigsList()
                                .stream()
                                .anyMatch(config -> config.getSource() == ConfigSource.CONFIG_SOURCE_CLUSTER));
                node.create(TestNode.topic("by-default-" + i, 1, 1).setPreferClusterPartitions(true));
                assertThat(node.describe("by-default-" + i).getPartitionsCount())
                        .isEqualTo(2);
            }
        } finally {
            NODES.get(0)
                    .configs()
                    .alterClusterConfigs(AlterClusterConfigsRequest.newBuilder()
                            .addAllUnset(set.keySet())
                            .build());
        }
        await().atMost(LIMIT).until(() -> LoggerFactory.getLogger("io.varve").isInfoEnabled());
    }

    @Test
    void shouldChangeNothingWithValidateOnly() {
        create("looked");
        var result = NODES.get(0)
                .configs()
                .alterTopicConfigs(AlterTopicConfigsRequest.newBuilder()
                        .setValidateOnly(true)
                        .addChanges(TopicConfigChange.newBuilder()
                                .setTopic("looked")
                                .putSet("retention.ms", "1000"))
                        .build())
                .getResults(0);
        assertThat(result.getConfigs(0).getAfter()).isEqualTo("1000");
        assertThat(configs("looked").values())
                .filteredOn(c -> c.getName().equals("retention.ms"))
                .extracting(ConfigValue::getValue)
                .containsExactly("604800000");
    }

    @Test
    void shouldExplainEveryConfigOfTopicsAndEverySettingOfNodes() {
        var keys = NODES.get(0).configs().listConfigKeys(ListConfigKeysRequest.getDefaultInstance());
        assertThat(keys.getTopicKeysList())
                .hasSameSizeAs(TopicConfigCatalog.accepted().keySet())
                .allSatisfy(key -> {
                    assertThat(key.getMeaning()).endsWith(".");
                    assertThat(key.getAllowed()).isNotEmpty();
                    assertThat(key.getTakesEffect()).isNotEmpty();
                });
        assertThat(keys.getNodeKeysList()).anyMatch(key -> key.getName().equals("io.threads"));
        var unknown = DescribeNodeConfigsRequest.newBuilder().setNodeId(9).build();
        assertThat(TestNode.outcome(() -> NODES.get(0).configs().describeNodeConfigs(unknown)))
                .isEqualTo("BROKER_ID_NOT_REGISTERED");
    }

    private interface PerPartition {
        boolean holds(int partition) throws IOException;
    }

    private static void forEachPartition(PerPartition claim) {
        for (int p = 0; p < PARTITIONS; p++) {
            int partition = p;
            await().atMost(LIMIT).until(() -> claim.holds(partition));
        }
    }

    private static boolean everyNodeHas(String topicId, int partition, String suffix, Predicate<List<Path>> claim)
            throws IOException {
        for (int node = 1; node <= 3; node++) {
            Path log = directory.resolve("node" + node).resolve("logs").resolve(topicId + "-" + partition);
            if (!Files.isDirectory(log)) {
                return false;
            }
            try (Stream<Path> files = Files.list(log)) {
                if (!claim.test(files.filter(f -> f.toString().endsWith(suffix)).toList())) {
                    return false;
                }
            }
        }
        return true;
    }

    private static long size(Path file) {
        try {
            return Files.size(file);
        } catch (IOException e) {
            return 0; // The file was deleted.
        }
    }

    private static String create(String name) {
        return create(name, Map.of());
    }

    private static String create(String name, Map<String, String> configs) {
        NODES.get(0).create(TestNode.topic(name, PARTITIONS, 3).putAllConfigs(configs));
        return describe(name).getTopicId();
    }

    private static TopicDescription describe(String name) {
        return NODES.get(0).describe(name);
    }

    private static TopicConfigResult alter(String topic, Map<String, String> configs) {
        TopicConfigResult result = change(TopicConfigChange.newBuilder()
                .setTopic(topic)
                .putAllSet(configs)
                .build());
        assertThat(result.hasError()).as(result.toString()).isFalse();
        return result;
    }

    private static void unset(String topic, String config) {
        TopicConfigResult result = change(
                TopicConfigChange.newBuilder().setTopic(topic).addUnset(config).build());
        assertThat(result.hasError()).as(result.toString()).isFalse();
    }

    private static TopicConfigResult change(TopicConfigChange change) {
        return NODES.get(0)
                .configs()
                .alterTopicConfigs(
                        AlterTopicConfigsRequest.newBuilder().addChanges(change).build())
                .getResults(0);
    }

    private static Map<String, ConfigValue> configs(String topic) {
        Map<String, ConfigValue> configs = new java.util.TreeMap<>();
        NODES.get(0)
                .configs()
                .describeTopicConfigs(DescribeTopicConfigsRequest.newBuilder()
                        .addTopics(topic)
                        .build())
                .getTopics(0)
                .getConfigsList()
                .forEach(c -> configs.put(c.getName(), c));
        return configs;
    }

    private static String append(String topic, int partition, int bytes) {
        return append(topic, partition, NewRecord.newBuilder().setValueBytes(ByteString.copyFrom(new byte[bytes])));
    }

    private static String appendAt(String topic, int partition, long timestampMillis) {
        return append(topic, partition, NewRecord.newBuilder().setValueText("x").setTimestampMs(timestampMillis));
    }

    private static String append(String topic, int partition, NewRecord.Builder record) {
        return TestNode.outcome(() -> NODES.get(0).append(topic, partition, record));
    }

    private static long timestampOfNext(String topic, int partition) {
        var stub = NODES.get(0).records();
        long offset = NODES.get(0)
                .append(
                        topic,
                        partition,
                        NewRecord.newBuilder().setValueText("x").setTimestampMs(1000));
        return stub.read(ReadRequest.newBuilder()
                        .setTopic(topic)
                        .setPartition(partition)
                        .setOffset(offset)
                        .setMaxWaitMs(1000)
                        .build())
                .getRecords(0)
                .getTimestampMs();
    }
}
