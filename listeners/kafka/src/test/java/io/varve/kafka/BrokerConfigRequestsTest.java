// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.image.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Cluster configs, through Kafka's resource BROKER. */
@Timeout(120)
class BrokerConfigRequestsTest {
    private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");
    private static final ConfigResource NODE = new ConfigResource(ConfigResource.Type.BROKER, "1");
    private static final String RATE = "leader.replication.throttled.rate";

    private final TestListener listener = new TestListener();
    private final Admin admin = listener.admin();

    @AfterEach
    void stop() {
        admin.close();
        listener.close();
    }

    @Test
    void shouldRankTheClustersDefaultsAboveTheNodesForNewTopicsOnly() throws Exception {
        listener.node.topicDefaults.put("retention.ms", "5");
        create("old");
        alter(CLUSTER, "log.retention.ms", "1h", OpType.SET);
        alter(CLUSTER, "num.partitions", " 3", OpType.SET);
        alter(CLUSTER, "min.insync.replicas", "2", OpType.SET);
        create("new");

        assertThat(topic("old").configs()).isEqualTo(Map.of("retention.ms", "5"));
        assertThat(topic("new").configs()).isEqualTo(Map.of("retention.ms", "3600000"));
        assertThat(topic("new").partitions()).hasSize(3);
        assertThat(described(CLUSTER).entries())
                .extracting(entry -> entry.name() + "=" + entry.value())
                .containsExactlyInAnyOrder("log.retention.ms=3600000", "num.partitions=3", "min.insync.replicas=2");
        assertThat(listener.node.security.audit).anyMatch(line -> line.contains("set num.partitions=3"));
    }

    @Test
    void shouldRankANodesOverrideAboveTheClustersValue() throws Exception {
        alter(CLUSTER, "log.level", "warn", OpType.SET);
        alter(NODE, "log.level", "debug", OpType.SET);
        assertThat(described(NODE).get("log.level"))
                .returns("DEBUG", ConfigEntry::value)
                .returns(ConfigSource.DYNAMIC_BROKER_CONFIG, ConfigEntry::source);
        alter(NODE, "log.level", "", OpType.DELETE);
        assertThat(described(NODE).get("log.level"))
                .returns("WARN", ConfigEntry::value)
                .returns(ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG, ConfigEntry::source);
    }

    @Test
    void shouldKeepARefusedChangeOutOfTheMetadataLog() throws Exception {
        assertThatThrownBy(() -> alter(CLUSTER, "default.replication.factor", "2", OpType.SET))
                .hasMessageContaining("exceeds the number of nodes, 1");
        assertThatThrownBy(() -> alter(NODE, "num.partitions", "2", OpType.SET))
                .hasMessageContaining("set it for the cluster");
        assertThatThrownBy(() -> alter(NODE, RATE, "fast", OpType.SET)).hasMessageContaining("'fast' is not a size");

        assertThat(listener.node.commands).isEmpty();
    }

    @Test
    void shouldThrottleOnlyTheReassignmentsOfListedReplicas() throws Exception {
        create("listed");
        create("other");
        alter(
                new ConfigResource(ConfigResource.Type.TOPIC, "listed"),
                "leader.replication.throttled.replicas",
                "0:1",
                OpType.SET);
        alter(NODE, RATE, "5000", OpType.SET);
        listener.node.image.node(2, true);
        assertThat(move("listed")).isEqualTo(5000);
        assertThat(move("other")).isZero();

        alter(NODE, RATE, "9000", OpType.SET);
        assertThat(move("listed")).isEqualTo(9000);
    }

    @Test
    void shouldChangeAndRemoveTheThrottleOfAReassignmentInProgress() throws Exception {
        var listed = new ConfigResource(ConfigResource.Type.TOPIC, "listed");
        create("listed");
        alter(listed, "leader.replication.throttled.replicas", "0:1", OpType.SET);
        alter(NODE, RATE, "1", OpType.SET);
        listener.node.image.node(2, true);
        move("listed");

        alter(NODE, RATE, "9000", OpType.SET);
        assertThat(topic("listed").partitions().get(0).move()).contains(new Move(List.of(1), List.of(1, 2), 9000));
        alter(listed, "leader.replication.throttled.replicas", "", OpType.DELETE);
        assertThat(topic("listed").partitions().get(0).move()).contains(new Move(List.of(1), List.of(1, 2), 0));
    }

    @Test
    void shouldListTheTargetOfAReassignmentInItsOrder() throws Exception {
        var partition = new TopicPartition("moving", 0);
        create("moving");
        listener.node.image.node(2, true);

        admin.alterPartitionReassignments(Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(2, 1)))))
                .all()
                .get();

        assertThat(admin.listPartitionReassignments()
                        .reassignments()
                        .get()
                        .get(partition)
                        .replicas())
                .containsExactly(2, 1);
    }

    private long move(String name) throws Exception {
        admin.alterPartitionReassignments(
                        Map.of(new TopicPartition(name, 0), Optional.of(new NewPartitionReassignment(List.of(1, 2)))))
                .all()
                .get();
        return topic(name).partitions().get(0).move().orElseThrow().bytesPerSecond();
    }

    private void create(String name) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, Optional.empty(), Optional.empty())))
                .all()
                .get();
    }

    private TopicImage topic(String name) {
        return listener.node.image.get().topic(name).orElseThrow();
    }

    private void alter(ConfigResource resource, String name, String value, OpType operation) throws Exception {
        admin.incrementalAlterConfigs(
                        Map.of(resource, List.of(new AlterConfigOp(new ConfigEntry(name, value), operation))))
                .all()
                .get();
    }

    private Config described(ConfigResource resource) throws Exception {
        return admin.describeConfigs(List.of(resource))
                .all()
                .get()
                .values()
                .iterator()
                .next();
    }
}
