// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.HeartbeatRequest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** X17, on the real coordinator of node 1. */
class CheckpointCallsTest {
    private static final NamedPartition ORDERS = new NamedPartition("orders", 0);

    @AutoClose
    private final TestBroker node = new TestBroker(new TestImage().nodes(1, 2), false, 1)
            .topics("orders")
            .withGroups();

    private final CheckpointCalls calls = node.broker.groups().checkpoints();
    private final String here = groupOf(1);

    @Test
    void shouldCommitOnlyOverTheOffsetThatWasRead() {
        assertThat(read(here).offsets()).isEmpty();
        assertThat(commit(here, GroupOffsets.NONE, 7)).isEmpty();
        assertThat(commit(here, 7, 9)).isEmpty();

        assertThat(commit(here, 7, 8)).contains("has changed in this cluster since it was read as 7");
        assertThat(commit(here, GroupOffsets.NONE, 8)).isNotEmpty();
        assertThat(read(here).offsets()).isEqualTo(Map.of(ORDERS, new GroupOffsets.Offset(9, "note")));
    }

    @Test
    void shouldReportMembersAndNotCommitForThem() {
        var join = HeartbeatRequest.newBuilder()
                .setGroup(here)
                .setMemberId("member")
                .setRebalanceTimeoutMs(60_000);
        join.getSubscriptionBuilder().addTopics("orders");
        node.broker.groups().heartbeat(Caller.cluster(), join.build()).join();

        assertThat(read(here).hasMembers()).isTrue();
        assertThat(commit(here, GroupOffsets.NONE, 7)).isNotEmpty();
        assertThat(read(here).offsets()).isEmpty();
    }

    @Test
    void shouldFailOnlyTheGroupsOfACoordinatorThatDoesNotAnswer() {
        List<GroupOffsets> found = calls.read(List.of(groupOf(2), here)).join();

        assertThat(found.get(0).problem()).contains("node 2");
        assertThat(found.get(1).problem()).isEmpty();
    }

    private GroupOffsets read(String group) {
        return calls.read(List.of(group)).join().get(0);
    }

    private String commit(String group, long expected, long offset) {
        UUID topicId = node.image.get().topic("orders").orElseThrow().id();
        var change = new OffsetCopy.Change(ORDERS, topicId, expected, offset, "note");
        return calls.commit(List.of(new OffsetCopy(group, false, List.of(change), new TreeMap<>())))
                .join()
                .get(0);
    }

    private String groupOf(int coordinator) {
        return IntStream.range(0, 100)
                .mapToObj(i -> "group-" + i)
                .filter(group -> node.broker
                                .groups()
                                .findCoordinator(Caller.cluster(), group)
                                .join()
                        == coordinator)
                .findFirst()
                .orElseThrow();
    }
}
