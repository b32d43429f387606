// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.ResetOffsetsRequest;
import io.varve.proto.v1.ResetOffsetsResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Consumer groups on three nodes in one process, called through the generated gRPC stubs. */
@Timeout(120)
@SuppressWarnings("NullAway.Init")
@Tag("slow")
class GroupsOnNodesTest {
    private static final Duration LIMIT = Duration.ofSeconds(40);

    @TempDir
    Path directory;

    @AutoClose
    private final VoterCluster cluster = new VoterCluster();

    private final List<TestNode> nodes = cluster.nodes;

    @BeforeEach
    void form() throws Exception {
        cluster.start(directory, 3);
        nodes.get(0).create(TestNode.topic("orders", 6, 3));
    }

    @Test
    void shouldAssignPartitionsAndReportOffsetsAndLagThroughAnyNode() throws Exception {
        for (int i = 0; i < 10; i++) {
            append("orders", 0, "record " + i);
        }
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(commit("billing", 4)).isEqualTo("ok"));
        for (TestNode node : nodes) {
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(committedOffsets(node, "billing"))
                            .extracting(CommittedOffset::getOffset)
                            .containsExactly(4L));
        }

        TestNode coordinator = coordinator("billing");
        GroupMemberStream first = new GroupMemberStream(coordinator, "billing", "orders");
        await().atMost(LIMIT).until(() -> first.partitions() == 6);
        GroupMemberStream second = new GroupMemberStream(coordinator, "billing", "orders");
        await().atMost(LIMIT).until(() -> first.partitions() == 3 && second.partitions() == 3);

        GroupDescription described = describe(nodes.get(1), "billing");
        assertThat(described.getMembersList()).hasSize(2);
        assertThat(described.getOffsetsList()).hasSize(6);
        assertThat(described.getOffsets(0).getLag()).isEqualTo(6);
        assertThat(described.getOffsets(0).getLagMs()).isPositive();
        assertThat(described.getOffsets(1).getLag()).isZero();

        ResetOffsetsResponse dry = reset(true);
        assertThat(dry.getMembers()).isEqualTo(2);
        assertThat(dry.getResults(0).getNewOffset()).isEqualTo(7);
        assertThat(TestNode.outcome(() -> reset(false))).isEqualTo("NON_EMPTY_GROUP");

        second.leave();
        await().atMost(LIMIT).until(() -> first.partitions() == 6);
        first.leave();
        await().atMost(LIMIT).until(() -> describe(nodes.get(0), "billing").getState() == GroupState.GROUP_STATE_EMPTY);
        reset(false);
        assertThat(committedOffsets(nodes.get(2), "billing").get(0).getOffset()).isEqualTo(7);

        TransactionsAcrossNodes.check(nodes, "billing");
    }

    @Test
    void shouldGoOnWithAnotherCoordinatorWhenTheNodeOfTheFirstStops() throws Exception {
        // The cluster's first group request is a join.
        List<GroupMemberStream> tries = new ArrayList<>();
        await().atMost(LIMIT).until(() -> {
            if (tries.isEmpty() || !tries.get(0).end().isEmpty()) {
                tries.add(0, new GroupMemberStream(nodes.get(tries.size() % 3), "billing", "orders"));
            }
            return tries.get(0).partitions() == 6;
        });
        GroupMemberStream member = tries.get(0);
        TestNode coordinator = coordinator("billing");

        nodes.remove(coordinator);
        coordinator.close();

        await().atMost(LIMIT)
                .untilAsserted(
                        () -> assertThat(describe(nodes.get(0), "billing").getMembersList())
                                .extracting(one -> one.getMemberId())
                                .containsExactly(member.id()));
    }

    @Test
    void shouldNameTheCoordinatorAndRefuseWritesToTheOffsetsTopic() {
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(commit("billing", 0)).isEqualTo("ok"));
        TestNode coordinator = coordinator("billing");
        TestNode other =
                nodes.stream().filter(node -> node != coordinator).findFirst().orElseThrow();

        GroupMemberStream lost = new GroupMemberStream(other, "billing", "orders");

        int id = nodes.indexOf(coordinator) + 1;
        await().atMost(LIMIT).until(() -> !lost.end().isEmpty());
        assertThat(lost.end()).startsWith("NOT_COORDINATOR").contains("coordinator=" + id);
        assertThat(TestNode.outcome(() -> append("__consumer_offsets", 0, "x"))).isEqualTo("INVALID_TOPIC_EXCEPTION");
        assertThat(nodes.get(0)
                        .groups()
                        .listGroups(ListGroupsRequest.getDefaultInstance())
                        .getGroupsList())
                .extracting(GroupListing::getGroup)
                .containsExactly("billing");
    }

    private ResetOffsetsResponse reset(boolean dryRun) {
        return nodes.get(0)
                .groups()
                .resetOffsets(ResetOffsetsRequest.newBuilder()
                        .setGroup("billing")
                        .addResets(OffsetReset.newBuilder()
                                .setTopic("orders")
                                .setPartition(0)
                                .setShift(3))
                        .setDryRun(dryRun)
                        .build());
    }

    private void append(String topic, int partition, String value) {
        nodes.get(0)
                .append(topic, partition, NewRecord.newBuilder().setKeyText("k").setValueText(value));
    }

    private String commit(String group, long offset) {
        return TestNode.outcome(() -> {
            var results = nodes.get(0)
                    .groups()
                    .commitOffsets(CommitOffsetsRequest.newBuilder()
                            .setGroup(group)
                            .addOffsets(OffsetToCommit.newBuilder()
                                    .setTopic("orders")
                                    .setOffset(offset))
                            .build());
            assertThat(results.getResultsList()).noneMatch(CommittedOffset::hasError);
        });
    }

    private static List<CommittedOffset> committedOffsets(TestNode node, String group) {
        return node.groups()
                .fetchOffsets(FetchOffsetsRequest.newBuilder().setGroup(group).build())
                .getOffsetsList();
    }

    private static GroupDescription describe(TestNode node, String group) {
        return node.groups()
                .describeGroups(DescribeGroupsRequest.newBuilder()
                        .addGroups(group)
                        .setIncludeLag(true)
                        .build())
                .getGroups(0);
    }

    private TestNode coordinator(String group) {
        return nodes.get(describe(nodes.get(0), group).getCoordinator() - 1);
    }
}
