// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.group.core.TopicsView;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The sessions of one node's members, in one thread and over a log that takes everything. */
class GroupsTest {
    private static final String GROUP = "billing";
    private static final TopicsView.Topic ORDERS = new TopicsView.Topic(new UUID(1, 2), "orders", 4, false);

    private final Deque<Runnable> events = new ArrayDeque<>();
    private final Groups groups = new Groups(GroupSettings.DEFAULT, events::add, (doing, cause) -> {
        throw new AssertionError(doing, cause);
    });

    private static final class Stream implements MemberSession.Listener {
        final List<HeartbeatResponse> heard = new ArrayList<>();
        final List<String> end = new ArrayList<>();

        @Override
        public void onHeartbeat(HeartbeatResponse response) {
            heard.add(response);
        }

        @Override
        public void onEnd(Error error) {
            end.add(ErrorReasons.name(error.getReason()));
        }
    }

    @BeforeEach
    void lead() {
        groups.now(1000, 1000);
        groups.topics(new TopicsView(1, Map.of(ORDERS.id(), ORDERS), Map.of(ORDERS.name(), ORDERS)));
        groups.lead(GroupSettings.partitionOf(GROUP), 1, new OpenLog());
        settle();
    }

    @Test
    @Tag("slow")
    void shouldLetAStaticMemberTakeThePlaceOfItsDeadProcessAtOnce() {
        Stream first = new Stream();
        MemberSession session = groups.open(Caller.NODE, join("a", "pod-1"), first);
        settle();
        Stream twin = new Stream();
        groups.open(Caller.NODE, join("b", "pod-1"), twin);
        settle();
        assertThat(twin.end).as("the first one lives").containsExactly("UNRELEASED_INSTANCE_ID");

        groups.close(session); // its connection broke
        Stream successor = new Stream();
        groups.open(Caller.NODE, join("c", "pod-1"), successor);
        settle();
        assertThat(successor.end).isEmpty();
        assertThat(successor.heard.get(0).getAssignment().getTopics(0).getPartitionsList())
                .containsExactly(0, 1, 2, 3);
    }

    /** Another node may look after the group by now, and what this one knows may be old. */
    @Test
    void shouldAnswerNobodyWhileItIsCutOff() {
        Stream member = new Stream();
        groups.open(Caller.NODE, join("a", ""), member);
        settle();
        groups.isolated(true);
        assertThat(member.end).containsExactly("COORDINATOR_NOT_AVAILABLE");
        Stream again = new Stream();
        groups.open(Caller.NODE, join("b", ""), again);
        settle();
        assertThat(again.end).containsExactly("COORDINATOR_NOT_AVAILABLE");

        groups.isolated(false);
        Stream back = new Stream();
        groups.open(Caller.NODE, join("c", ""), back);
        settle();
        assertThat(back.heard).isNotEmpty();
    }

    /** Kafka's state machine would fail at every heartbeat of the group from then on. */
    @Test
    void shouldRefuseAnAssignorThatIsNone() {
        Stream member = new Stream();
        groups.open(Caller.NODE, join("a", "").toBuilder().setAssignor("fair").build(), member);
        settle();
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

    private void settle() {
        groups.endOfTurn();
        for (Runnable event = events.poll(); event != null; event = events.poll()) {
            event.run();
            groups.endOfTurn();
        }
    }

    private static final class OpenLog implements GroupLog {
        private long end;

        @Override
        public int maxBatchBytes() {
            return 1 << 20;
        }

        @Override
        public long startOffset() {
            return 0;
        }

        @Override
        public long endOffset() {
            return end;
        }

        @Override
        public AutoCloseable load(int epoch, Loading loading) {
            throw new AssertionError("there is nothing to load");
        }

        @Override
        public void append(int epoch, ByteBuffer batch, Appending appending) {
            long base = end;
            end += BatchHeader.recordCount(batch, 0);
            appending.onAppended(base);
        }
    }
}
