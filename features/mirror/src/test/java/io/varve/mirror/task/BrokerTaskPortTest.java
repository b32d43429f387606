// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.task;

import static io.varve.broker.fixture.Polling.soon;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.metadata.Controller;
import io.varve.mirror.api.Source;
import io.varve.mirror.link.TaskPort;
import io.varve.proto.internal.v1.PartitionLeaderState;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.replication.RemoteLog;
import io.varve.replication.TierStatus;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The port over real partitions and a real queue coordinator. Partition 0 has 10 records, of which the first 2 are deleted. */
class BrokerTaskPortTest {
    private static final NamedPartition ORDERS = new NamedPartition(TestDataPlane.NAME, 0);

    private TestDataPlane data;
    private TestBroker node;
    private BrokerTaskPort port;

    @BeforeEach
    void start(@TempDir Path directory) {
        data = new TestDataPlane(directory);
        data.fill(0, 10, 1_000);
        node = new TestBroker(data);
        var trim = DeleteRecordsRequest.newBuilder();
        trim.addPartitionsBuilder().setTopic(TestDataPlane.NAME).setBeforeOffset(2);
        node.broker
                .admin()
                .topics()
                .deleteRecords(Caller.cluster(), trim.build())
                .join();
        var controller = new Controller(
                command -> CompletableFuture.completedFuture(data.image.apply(command)), data.image, UUID::randomUUID);
        port = new BrokerTaskPort(new TaskContext(node.broker, controller, link -> new CompletableFuture<>()), "old");
    }

    @AfterEach
    void stop() {
        node.close();
        data.close();
    }

    @Test
    void shouldReportOffsetsAndAMissingPartition() {
        List<NamedPartition> partitions = List.of(ORDERS, new NamedPartition(TestDataPlane.NAME, 9));

        assertThat(port.offsets(partitions, Source.OffsetKind.LOG_START).join()).containsExactly(2L, TaskPort.UNKNOWN);
        assertThat(port.offsets(partitions, Source.OffsetKind.LAST_STABLE).join())
                .containsExactly(10L, TaskPort.UNKNOWN);
    }

    @Test
    void shouldTellWhatRetentionWouldKeep() {
        data.configure("retention.ms", "-1");
        assertThat(port.retainedFrom(List.of(ORDERS)).join()).containsExactly(2L);
        data.configure("retention.ms", "0");
        soon().until(() -> port.retainedFrom(List.of(ORDERS)).join().equals(List.of(10L)));
        data.configure("cleanup.policy", "compact");
        assertThat(port.retainedFrom(List.of(ORDERS)).join()).containsExactly(2L);

        var log = PartitionLeaderState.newBuilder()
                .setLogStartOffset(100)
                .setLogEndOffset(200)
                .setSizeBytes(1_000)
                .build();
        assertThat(BrokerTaskPort.retainedBySize(log, 250)).isEqualTo(175);
        assertThat(BrokerTaskPort.retainedBySize(log, 1_000)).isEqualTo(100);
    }

    @Test
    void shouldCountBothTiersOnceTowardsRetentionBySize() {
        var remote = new RemoteLog.Status(0, 90, 900, List.of(), true, "", "");

        assertThat(LeaderStates.sizeBytes(300, Optional.of(new TierStatus(70, remote, 100, 0, 0))))
                .isEqualTo(1_000);
        assertThat(LeaderStates.sizeBytes(300, Optional.empty())).isEqualTo(300);
    }

    @Test
    void shouldGiveANewTopicOnlyTheDefaultsOfConfigsThatAreNotCopied() {
        node.topicDefaults.putAll(Map.of("durability", "written", "retention.ms", "5"));

        assertThat(port.newTopic("new", 3, new TreeMap<>(Map.of("cleanup.policy", "compact")))
                        .configs())
                .isEqualTo(Map.of("durability", "written", "cleanup.policy", "compact"));
    }

    @Test
    void shouldCreateAQueueWithItsConfigsAndStartOffset() {
        node.withQueues();
        assertThat(queue().offsets()).isEmpty();
        assertThat(queue().problem()).isEmpty();

        assertThat(start(GroupOffsets.NONE, 6, Map.of("share.delivery.count.limit", "3")))
                .isEmpty();
        assertThat(queue().offsets()).isEqualTo(Map.of(ORDERS, new GroupOffsets.Offset(6, "")));
        assertThat(queue().configs()).containsEntry("share.delivery.count.limit", "3");

        assertThat(start(5, 9, Map.of())).contains("has changed in this cluster since it was read as 5");
        assertThat(start(6, 0, Map.of())).isEmpty();
        assertThat(queue().offsets()).isEqualTo(Map.of(ORDERS, new GroupOffsets.Offset(2, "", true)));
        assertThat(start(2, 7, Map.of("share.delivery.count.limit", "many"))).contains("share.delivery.count.limit");
    }

    private GroupOffsets queue() {
        return port.readQueues(List.of("jobs")).join().get(0);
    }

    private String start(long expected, long offset, Map<String, String> configs) {
        var change = new OffsetCopy.Change(ORDERS, TestDataPlane.TOPIC, expected, offset, "");
        return port.commitQueues(List.of(new OffsetCopy("jobs", true, List.of(change), new TreeMap<>(configs))))
                .join()
                .get(0);
    }
}
