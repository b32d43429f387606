// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.ClusterMetadata;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.NodeMetadata;
import io.varve.proto.v1.TopicConfigChange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes in one process, all voters, over real sockets and disks. */
@Timeout(120)
@SuppressWarnings("NullAway.Init")
@Tag("slow")
class ThreeNodesTest {

    private static final Duration LIMIT = Duration.ofSeconds(40);

    @TempDir
    Path directory;

    @AutoClose
    private final VoterCluster cluster = new VoterCluster();

    private final List<TestNode> nodes = cluster.nodes;

    @BeforeEach
    void form() throws Exception {
        cluster.start(directory, 3);
    }

    @Test
    void shouldKnowEachOtherAndLeadWhatAnyOfThemWasAskedToCreate() {
        for (TestNode node : nodes) {
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(node.clusterMetadata().getNodesList())
                            .hasSize(3)
                            .noneMatch(NodeMetadata::getFenced));
        }
        int i = 0;
        for (TestNode node : nodes) {
            create(node, "topic" + i);
            // The node that handled the request has the topic in its image at once.
            assertThat(node.clusterMetadata().getTopicsList())
                    .anyMatch(t -> t.getName().startsWith("topic"));
            i++;
        }
        for (TestNode node : nodes) {
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(node.clusterMetadata().getTopicsList())
                            .hasSize(3)
                            .allMatch(t -> t.getPartitionsList().stream().allMatch(p -> p.getLeader() != 0)));
        }
    }

    @Test
    void shouldGiveLeadershipToOthersWhenTheControllerStopsAndTakeItBackWhenItReturns() throws Exception {
        create(nodes.get(0), "orders");
        int controller = nodes.get(0).clusterMetadata().getControllerId();
        TestNode leaving = nodes.remove(controller - 1);
        TestNode other = nodes.get(0);

        leaving.close();

        // No failure detection was needed, because the node handed over its leaderships before it stopped.
        assertThat(other.clusterMetadata().getTopics(0).getPartitionsList())
                .allSatisfy(p -> assertThat(p.getLeader()).isNotIn(0, controller));
        await().atMost(LIMIT).untilAsserted(() -> {
            ClusterMetadata now = other.clusterMetadata();
            assertThat(now.getControllerId()).isNotIn(0, controller);
            assertThat(now.getTopics(0).getPartitionsList())
                    .allSatisfy(p -> assertThat(p.getLeader()).isNotIn(0, controller));
        });

        nodes.add(TestNode.start(cluster.configs.get(controller - 1)));

        await().atMost(LIMIT)
                .untilAsserted(
                        () -> assertThat(other.clusterMetadata().getNodesList()).noneMatch(NodeMetadata::getFenced));
    }

    /** The leader keeps running, and assumes that the voter still has the entries that it has lost. */
    @Test
    void shouldRebuildAVoterThatWasRestoredFromAnOlderCopy() throws Exception {
        int voter = nodes.get(0).clusterMetadata().getControllerId() % 3 + 1;
        Path disk = directory.resolve("node" + voter);
        nodes.remove(voter - 1).close();
        VoterNode.copy(disk, directory.resolve("image"));
        TestNode back = TestNode.start(cluster.configs.get(voter - 1));
        create(back, "forgotten");
        back.close();
        Files.move(disk, directory.resolve("newer"));
        Files.move(directory.resolve("image"), disk);

        TestNode old = TestNode.start(cluster.configs.get(voter - 1));
        nodes.add(old);

        assertThat(old.clusterMetadata().getTopicsList())
                .anyMatch(t -> t.getName().equals("forgotten"));
        create(old, "after");
        // The restored voter and one other form a majority.
        nodes.remove(0).close();
        create(old, "last");
    }

    /** The two restored voters could form a majority without the only one that has all entries. */
    @Test
    void shouldKeepOneVotersMetadataWhenBothOthersWereRestoredFromOlderCopies() throws Exception {
        for (int voter = 2; voter <= 3; voter++) {
            nodes.remove(1).close();
            VoterNode.copy(disk(voter), directory.resolve("image" + voter));
            nodes.add(TestNode.start(cluster.configs.get(voter - 1)));
        }
        create(nodes.get(0), "remembered");
        restore(2, 3);

        nodes.addAll(TestNode.startFormatted(cluster.configs.subList(1, 3)));

        for (TestNode node : nodes) {
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(node.clusterMetadata().getTopicsList())
                            .anyMatch(t -> t.getName().equals("remembered")));
        }
        create(nodes.get(2), "after");
    }

    /** Each copy is older than what the next voter knows of it. The voters must not all wait for the others to form a majority. */
    @Test
    void shouldStartFromCopiesThatWereMadeOneAfterTheOther() throws Exception {
        create(nodes.get(0), "before");
        for (int voter = 1; voter <= 3; voter++) {
            nodes.remove(0).close();
            VoterNode.copy(disk(voter), directory.resolve("image" + voter));
            nodes.add(TestNode.start(cluster.configs.get(voter - 1)));
        }
        restore(1, 2, 3);

        nodes.addAll(TestNode.startFormatted(cluster.configs));

        for (TestNode node : nodes) {
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(append(node, "before", 0)).isEqualTo("ok"));
        }
    }

    /** Stops these nodes, the last of the list, and puts the older images of their disks in place. */
    private void restore(int... voters) throws Exception {
        for (int unused : voters) {
            nodes.remove(nodes.size() - 1).close();
        }
        for (int voter : voters) {
            Files.move(disk(voter), directory.resolve("newer" + voter));
            Files.move(directory.resolve("image" + voter), disk(voter));
        }
    }

    private Path disk(int voter) {
        return directory.resolve("node" + voter);
    }

    /** P25, P26: the leader and the controller both apply a changed min ISR at once. */
    @Test
    void shouldApplyAChangedMinIsrWithoutARestart() throws Exception {
        create(nodes.get(0), "orders");
        alter(nodes.get(1), "orders", "min.insync.replicas", "3");
        nodes.remove(2).close();
        TestNode left = nodes.get(0);
        await().atMost(LIMIT)
                .untilAsserted(
                        () -> assertThat(left.clusterMetadata().getTopics(0).getPartitionsList())
                                .allSatisfy(p -> assertThat(p.getIsrList()).doesNotContain(3)));

        for (int p = 0; p < 3; p++) {
            int partition = p;
            await().atMost(LIMIT)
                    .untilAsserted(
                            () -> assertThat(append(left, "orders", partition)).isEqualTo("NOT_ENOUGH_REPLICAS"));
        }
        assertAlertMetrics();
        alter(left, "orders", "min.insync.replicas", "2");
        for (int p = 0; p < 3; p++) {
            int partition = p;
            await().atMost(LIMIT)
                    .untilAsserted(
                            () -> assertThat(append(left, "orders", partition)).isEqualTo("ok"));
        }
    }

    /** Checks the metrics while one of three nodes is down, and a topic of three partitions has a min ISR of 3. */
    private void assertAlertMetrics() throws IOException {
        await().atMost(LIMIT).untilAsserted(() -> {
            Scrapes all = Scrapes.of(nodes);
            assertThat(all.sum("varve_controller_active")).isEqualTo(1);
            assertThat(all.sum("varve_partitions_offline")).isZero();
            assertThat(all.sum("varve_partitions_under_min_isr")).isEqualTo(3);
            assertThat(all.sum("varve_partitions_under_replicated")).isEqualTo(3);
            assertThat(all.sum("varve_partition_isr_size")).isEqualTo(6);
            assertThat(all.sum("varve_partition_follower_lag_seconds{follower=\"3\""))
                    .isPositive();
        });
        var named = Scrapes.of(nodes)
                .namesIn(
                        Path.of("..", "deploy", "prometheus", "alarms.yaml"),
                        Path.of("..", "docs", "runbooks", "alerts.md"));
        named.remove("varve_group_lag_seconds"); // This test has no group; MonitoringIT checks the metric.
        named.keySet().removeIf(name -> name.startsWith("varve_queue_")); // They exist only for a queue.
        named.keySet().removeIf(name -> name.startsWith("varve_mirror_")); // They exist only for a link.
        named.keySet().removeIf(name -> name.startsWith("varve_remote_")); // They exist only with remote.url.
        named.remove("varve_state_memory_holder_bytes"); // It exists only while a share is exhausted.
        assertThat(named)
                .as("metrics that the documentation names")
                .hasSizeGreaterThan(15)
                .allSatisfy((name, exists) -> assertThat(exists).as(name).isTrue());
    }

    private static void alter(TestNode node, String topic, String config, String value) {
        var result = node.configs()
                .alterTopicConfigs(AlterTopicConfigsRequest.newBuilder()
                        .addChanges(
                                TopicConfigChange.newBuilder().setTopic(topic).putSet(config, value))
                        .build())
                .getResults(0);
        assertThat(result.hasError()).as(result.toString()).isFalse();
    }

    private static String append(TestNode node, String topic, int partition) {
        return TestNode.outcome(
                () -> node.append(topic, partition, NewRecord.newBuilder().setValueText("x")));
    }

    private static void create(TestNode node, String name) {
        node.create(TestNode.topic(name, 3, 3));
    }
}
