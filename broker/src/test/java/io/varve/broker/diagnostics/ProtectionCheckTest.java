// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBroker;
import io.varve.metadata.Controller;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.ClusterCopy;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeProtectionResponse;
import io.varve.proto.v1.LeaderView;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ProtectionCheckTest {
    @AutoClose
    private final TestBroker node = new TestBroker();

    private final DescribeClusterResponse.Builder health = DescribeClusterResponse.newBuilder();
    private final ClusterCopy.Builder backup =
            ClusterCopy.newBuilder().setName(ProtectionCheck.BACKUP).setWholeCluster(true);

    private List<ClusterProblem> singleCopies = List.of();

    private DescribeProtectionResponse describe(ClusterCopy... copies) {
        return ProtectionCheck.describe(
                node.security.user("ann"), node.broker.image().get(), health.build(), List.of(copies), singleCopies);
    }

    @Test
    void shouldHideNamesButNotTheVerdict() {
        node.security.enforce();
        node.security.allow("ann", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, "orders");
        for (String subject : List.of("topic=secret", "group=secret", "state=access", "")) {
            backup.addProblems(ProtectionCheck.finding("GAP", subject, "secret", "secret"));
        }
        backup.addNoticesBuilder().setSubject("topic=orders");
        assertThat(describe(backup.build()).toString())
                .contains("GAP", "orders")
                .doesNotContain("secret");
        assertThat(describe(backup.build()).getComplete()).isFalse();
    }

    @Test
    void shouldNameARestoredTopicUntilTheRecordsThatOnlyTheStoreHasAreGone() { // O18
        var configs = Map.of(TieringConfigs.ENABLE, "true");
        node.image.plus(new MetadataRecord.RemoteStoreRecord(Optional.of(new UUID(1, 1))));
        new Controller(
                        command -> CompletableFuture.completedFuture(node.image.apply(command)),
                        node.image,
                        UUID::randomUUID)
                .createTopics(
                        List.of(NewTopicSpec.of("orders", 70, 1, configs), NewTopicSpec.of("tiered", 1, 1, configs)),
                        false)
                .join();
        TopicImage orders = node.image.get().topic("orders").orElseThrow();
        orders.partitions()
                .forEach(one -> node.image.plus(new MetadataRecord.PartitionRecord(
                        orders.id(), one.nextUnclean(one.inSync(), one.leadership()))));

        findSingleCopies(4);
        assertThat(describe(backup.build()).getCopies(0).getNoticesList())
                .extracting(ClusterProblem::getMessage)
                .containsExactly("the remote store has the only copy of 420 offsets of topic orders");
        assertThat(describe(backup.build()).getSummary()).contains("only one copy");

        findSingleCopies(10);
        assertThat(describe(backup.build()).toString()).doesNotContain("one copy", SingleCopies.REASON);
    }

    private void findSingleCopies(long logStartOffset) {
        var view = LeaderView.newBuilder().setLogStartOffset(logStartOffset);
        view.getTiersBuilder().setLocalStartOffset(10).setRemoteEndOffset(10);
        var answer = InspectPartitionResponse.newBuilder().setView(view).build();
        singleCopies = SingleCopies.find(node.image.get(), (id, partition) -> CompletableFuture.completedFuture(answer))
                .join();
    }

    @Test
    void shouldNotBeCompleteWithNoCopyAnUnknownOneOrAConflict() {
        assertThat(describe(backup.build()).getComplete()).isTrue();
        assertThat(describe().getComplete()).isFalse();
        var unknown = ProtectionCheck.orUnknown(
                "link east", true, () -> CompletableFuture.failedFuture(new TimeoutException()));
        assertThat(describe(backup.build(), unknown.join()).getComplete()).isFalse();
        health.addProblemsBuilder().setReason("REMOTE_CONFLICT");
        assertThat(describe(backup.build()).getComplete()).isFalse();
    }
}
