// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.group.GroupClient;
import io.varve.group.StreamMembers;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.EvictionCause;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.MemberEviction;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.TopicPartitions;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SlowMembersTest {
    private static final String GROUP = "billing";
    private static final String SLOW = StreamMembers.memberId(new UUID(1, 2));

    private final TestLog log = new TestLog();
    private TopicPartitions all;
    private int slowEpoch;

    @BeforeEach
    void joinASlowMember() {
        log.lead();
        log.topic("orders", 6);
        HeartbeatResponse joined = log.join(GROUP, SLOW, "orders").get();
        all = joined.getAssignment().getTopics(0);
        slowEpoch = joined.getMemberEpoch();
    }

    @AfterEach
    void shouldNeverThrow() {
        assertThat(log.failures).isEmpty();
    }

    private HeartbeatRequest.Builder request(String member, int epoch) {
        return HeartbeatRequest.newBuilder().setGroup(GROUP).setMemberId(member).setMemberEpoch(epoch);
    }

    private List<Integer> beat(String member, int epoch, List<Integer> owned) {
        var topic = all.toBuilder().clearPartitions().addAllPartitions(owned);
        HeartbeatResponse response = log.beat(request(member, epoch)
                        .setOwned(GroupPartitions.newBuilder().addTopics(topic)))
                .get();
        return response.getAssignment().getTopicsList().stream()
                .flatMap(assigned -> assigned.getPartitionsList().stream())
                .toList();
    }

    private TestLog.Asked<CommitOffsetsResponse> commit(int partition) {
        var request = CommitOffsetsRequest.newBuilder()
                .setGroup(GROUP)
                .setMemberId(SLOW)
                .setMemberEpoch(slowEpoch)
                .addOffsets(OffsetToCommit.newBuilder()
                        .setTopic("orders")
                        .setTopicId(all.getTopicId())
                        .setPartition(partition)
                        .setOffset(7));
        return log.write(groups -> groups.commit(GroupClient.NODE, request.build()));
    }

    @Test
    void shouldMoveEachReleasedPartitionOfAStreamAtOnceAndRefuseItsLateCommits() { // P73
        int epoch = log.join(GROUP, "b", "orders").get().getMemberEpoch();
        List<Integer> kept = beat(SLOW, slowEpoch, all.getPartitionsList());
        List<Integer> revoked = new ArrayList<>(all.getPartitionsList());
        revoked.removeAll(kept);
        List<Integer> held = new ArrayList<>(kept);
        held.add(revoked.get(0));

        beat(SLOW, slowEpoch, held);
        log.core.follow(++log.epoch);
        log.lead(); // The next coordinator loads the partial release.

        assertThat(beat("b", epoch, List.of())).containsExactlyElementsOf(revoked.subList(1, 3));
        assertThat(commit(revoked.get(0)).get().getResults(0).hasError()).isFalse();
        assertThat(commit(revoked.get(1)).error.getReason()).isEqualTo(ErrorReason.ERROR_REASON_STALE_MEMBER_EPOCH);

        beat(SLOW, slowEpoch, kept);
        assertThat(beat("b", epoch, revoked.subList(1, 3))).containsExactlyElementsOf(revoked);
        assertThat(log.describe(GROUP).getState()).isEqualTo(GroupState.GROUP_STATE_STABLE);
    }

    @Test
    void shouldDescribeTheLatestEvictionForAnHour() {
        commit(0).get();
        log.join(GROUP, "leaves normally", "orders").get();
        log.beat(request("leaves normally", -1)).get();
        assertThat(log.describe(GROUP).hasLastEviction()).isFalse();

        log.beat(request(SLOW, -1)
                        .setEvictionCause(EvictionCause.EVICTION_CAUSE_ACK_TIMEOUT)
                        .setEvictionTimeoutMs(300_000))
                .get();
        MemberEviction first = log.describe(GROUP).getLastEviction();
        assertThat(first.getMemberId()).isEqualTo(SLOW);
        assertThat(first.getCause()).isEqualTo(EvictionCause.EVICTION_CAUSE_ACK_TIMEOUT);
        assertThat(first.getTimeoutMs()).isEqualTo(300_000);

        log.join(GROUP, "two\nlines", "orders").get();
        log.pass(20_000);
        MemberEviction second = log.describe(GROUP).getLastEviction();
        assertThat(second.getMemberId()).isEqualTo("two?lines");
        assertThat(second.getCause()).isEqualTo(EvictionCause.EVICTION_CAUSE_SESSION_TIMEOUT);
        assertThat(second.getCount()).isEqualTo(2);

        log.pass(3_600_000);
        assertThat(log.describe(GROUP).hasLastEviction()).isFalse();
    }

    @Test
    void shouldDescribeAMemberThatExceededItsRebalanceTimeout() {
        log.beat(request(SLOW, slowEpoch).setRebalanceTimeoutMs(2_000)).get();
        log.join(GROUP, "b", "orders").get();
        beat(SLOW, slowEpoch, all.getPartitionsList());

        log.pass(3_000);

        MemberEviction eviction = log.describe(GROUP).getLastEviction();
        assertThat(eviction.getCause()).isEqualTo(EvictionCause.EVICTION_CAUSE_REBALANCE_TIMEOUT);
        assertThat(eviction.getTimeoutMs()).isEqualTo(2_000);
    }
}
