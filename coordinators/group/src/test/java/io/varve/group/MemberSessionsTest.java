// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.ManualLoop;
import io.varve.coordinator.MemoryCoordinatorLog;
import io.varve.coordinator.core.TopicsView;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The sessions of one node's members, in one thread and over a log that takes everything. */
class MemberSessionsTest {
    private static final String GROUP = "billing";
    private static final TopicsView.Topic ORDERS = new TopicsView.Topic(new UUID(1, 2), "orders", 4, false);

    private final ManualLoop loop = new ManualLoop();
    private final GroupCoordinator groups = new GroupCoordinator(GroupSettings.DEFAULT, loop, (doing, cause) -> {
        throw new AssertionError(doing, cause);
    });

    private static final class Stream {
        final List<HeartbeatResponse> heard = new ArrayList<>();
        final List<String> end = new ArrayList<>();

        void onHeartbeat(HeartbeatResponse response) {
            heard.add(response);
        }

        void onEnd(Error error) {
            end.add(ErrorReasons.name(error.getReason()));
        }
    }

    @BeforeEach
    void lead() {
        groups.runtime().topicsChanged(new TopicsView(1, Map.of(ORDERS.id(), ORDERS), Map.of(ORDERS.name(), ORDERS)));
        groups.runtime().onLeading(GroupSettings.partitionOf(GROUP), 1, new MemoryCoordinatorLog(1 << 20));
        settle();
    }

    @Test
    @Tag("slow")
    void shouldLetAStaticMemberTakeThePlaceOfItsDeadProcessAtOnce() {
        Stream first = new Stream();
        GroupCoordinator.Session session = open(join("a", "pod-1"), first);
        settle();
        Stream twin = open(join("b", "pod-1"));
        assertThat(twin.end).as("the first one lives").containsExactly("UNRELEASED_INSTANCE_ID");

        session.close(); // its connection broke
        Stream successor = open(join("c", "pod-1"));
        assertThat(successor.end).isEmpty();
        assertThat(successor.heard.get(0).getAssignment().getTopics(0).getPartitionsList())
                .containsExactly(0, 1, 2, 3);
    }

    /** Another node may look after the group by now, and what this one knows may be old. */
    @Test
    void shouldAnswerNobodyWhileItIsCutOff() {
        Stream member = open(join("a", ""));
        groups.runtime().onIsolated(true);
        settle();
        assertThat(member.end).containsExactly("COORDINATOR_NOT_AVAILABLE");
        Stream again = open(join("b", ""));
        assertThat(again.end).containsExactly("COORDINATOR_NOT_AVAILABLE");

        groups.runtime().onIsolated(false);
        Stream back = open(join("c", ""));
        assertThat(back.heard).isNotEmpty();
    }

    @Test
    void shouldNotCountAnIsolationTowardsASessionTimeout() {
        open(join("a", ""));
        groups.runtime().onIsolated(true);
        settle();
        loop.advance(60_000);
        groups.runtime().onIsolated(false);
        settle();
        assertThat(partitionsOfNewMember("b")).as("a still owns all").isZero();

        loop.advance(60_000);
        assertThat(partitionsOfNewMember("c")).as("a and b have expired").isEqualTo(4);
    }

    private int partitionsOfNewMember(String id) {
        Stream member = open(join(id, ""));
        return member.heard.get(0).getAssignment().getTopicsList().stream()
                .mapToInt(topic -> topic.getPartitionsCount())
                .sum();
    }

    @Test
    void shouldTellAMemberOfANewAssignmentWithoutWaitingForItsHeartbeat() {
        Stream first = open(join("a", ""));

        open(join("b", ""));

        assertThat(first.heard)
                .extracting(response -> response.getAssignment().getTopics(0).getPartitionsCount())
                .containsExactly(4, 2);
    }

    /** Kafka's state machine would fail at every heartbeat of the group from then on. */
    @Test
    void shouldRefuseAnAssignorThatIsNone() {
        Stream member = open(join("a", "").toBuilder().setAssignor("fair").build());
        assertThat(member.end).containsExactly("UNSUPPORTED_ASSIGNOR");
    }

    private static HeartbeatRequest join(String member, String instance) {
        return HeartbeatRequest.newBuilder()
                .setGroup(GROUP)
                .setMemberId(member)
                .setInstanceId(instance)
                .setRebalanceTimeoutMs(1000)
                .setSubscription(GroupSubscription.newBuilder().addTopics(ORDERS.name()))
                .setOwned(io.varve.proto.v1.GroupPartitions.getDefaultInstance())
                .build();
    }

    private Stream open(HeartbeatRequest first) {
        Stream stream = new Stream();
        open(first, stream);
        settle();
        return stream;
    }

    private GroupCoordinator.Session open(HeartbeatRequest first, Stream stream) {
        return groups.open(GroupClient.NODE, first, stream::onHeartbeat, stream::onEnd);
    }

    private void settle() {
        loop.runUntilIdle();
    }
}
