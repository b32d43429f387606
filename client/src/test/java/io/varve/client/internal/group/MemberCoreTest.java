// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.TopicPartition;
import io.varve.proto.v1.EvictionCause;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MemberCoreTest {
    private static final long MS = 1_000_000;
    private static final GroupSubscription TOPIC =
            GroupSubscription.newBuilder().addTopics("t").build();
    private static final TopicPartition T0 = TopicPartition.of("t", 0);
    private static final TopicPartition T1 = TopicPartition.of("t", 1);
    private int ids;
    private final MemberCore core =
            new MemberCore(new MemberSettings("g", "pod", "rack", 60_000 * MS, 10_000 * MS), () -> "m" + ++ids);

    private static HeartbeatResponse answer(int epoch, int... partitions) {
        GroupPartitions.Builder assignment = GroupPartitions.newBuilder();
        if (partitions.length > 0) {
            var topic = assignment.addTopicsBuilder().setTopic("t").setTopicId(ByteString.copyFromUtf8("t's id"));
            for (int p : partitions) {
                topic.addPartitions(p);
            }
        }
        return HeartbeatResponse.newBuilder()
                .setMemberEpoch(epoch)
                .setHeartbeatIntervalMs(1_000)
                .setAssignment(assignment)
                .build();
    }

    private static HeartbeatResponse numbered(long number, HeartbeatResponse answer) {
        return answer.toBuilder().setNumber(number).build();
    }

    private static ErrorDetails error(String reason, boolean retriable, Map<String, String> metadata) {
        return new ErrorDetails(
                ErrorCode.UNAVAILABLE, reason, reason + "!", "", retriable, Outcome.NOT_APPLIED, metadata, null);
    }

    private static MemberAction.Open open(List<MemberAction> actions) {
        assertThat(actions).hasSize(1).first().isInstanceOf(MemberAction.Open.class);
        return (MemberAction.Open) actions.get(0);
    }

    private static HeartbeatRequest sent(List<MemberAction> actions) {
        assertThat(actions).hasSize(1).first().isInstanceOf(MemberAction.Send.class);
        return ((MemberAction.Send) actions.get(0)).heartbeat();
    }

    @Test
    void shouldSendTheFullStateFirstAndOnlyChangesLater() {
        HeartbeatRequest first = open(core.subscribe(TOPIC, 0)).first();
        assertThat(first.getMemberEpoch()).isZero();
        assertThat(first.getSubscription()).isEqualTo(TOPIC);
        assertThat(first.hasOwned()).isTrue();
        assertThat(first.getRebalanceTimeoutMs()).isEqualTo(60_000);
        HeartbeatRequest second = sent(core.answered(1, answer(1, 0, 1), MS));
        assertThat(second.hasSubscription()).isFalse();
        assertThat(second.getOwned().getTopics(0).getPartitionsList()).containsExactly(0, 1);
        assertThat(core.changes().assigned()).containsExactly(T0, T1);
        HeartbeatResponse nothing = answer(1).toBuilder().clearAssignment().build();
        assertThat(core.answered(1, nothing, 2 * MS)).isEmpty();
        assertThat(core.nextDeadlineNanos()).isLessThan(1_001 * MS);
        HeartbeatRequest third = sent(core.tick(core.nextDeadlineNanos()));
        assertThat(third.hasOwned()).isFalse();
        assertThat(third.getMemberEpoch()).isEqualTo(1);
    }

    @Test
    void shouldLeaveAFencedCoordinatorAtOnceAndKeepItsMembership() {
        core.subscribe(TOPIC, 0);
        core.answered(1, answer(1, 0), 1);
        assertThat(core.nodeFenced(false, 2)).isEmpty();

        List<MemberAction> actions = core.nodeFenced(true, 3);

        assertThat(actions.get(0)).isEqualTo(new MemberAction.Close(1, true));
        assertThat(open(actions.subList(1, 2)).first().getMemberEpoch()).isEqualTo(1);
    }

    @Test
    void shouldReportARevokedPartitionAsOwnedUntilItIsReleased() {
        core.subscribe(TOPIC, 0);
        core.answered(1, answer(1, 0, 1), 1);
        core.changes();
        assertThat(sent(core.answered(1, answer(2, 0), 2))
                        .getOwned()
                        .getTopics(0)
                        .getPartitionsList())
                .containsExactly(0, 1);
        PartitionChanges changes = core.changes();
        assertThat(changes.revoked()).containsExactly(T1);
        assertThat(core.has(T1)).isTrue();
        core.givenUp(Set.of(T1));
        assertThat(core.has(T1)).isFalse();
        assertThat(core.holds(T1)).as("commits of it may still arrive").isTrue();
        assertThat(core.hasChanges()).isFalse();
        assertThat(core.released("another", Set.of(T1), 3)).isEmpty();
        assertThat(sent(core.released(core.memberId(), Set.of(T1), 3))
                        .getOwned()
                        .getTopics(0)
                        .getPartitionsList())
                .containsExactly(0);
        // A partition that no poll has taken needs no release.
        core.answered(1, answer(3, 0, 1), 4);
        assertThat(sent(core.answered(1, answer(4, 0), 5))
                        .getOwned()
                        .getTopics(0)
                        .getPartitionsList())
                .containsExactly(0);
        assertThat(core.hasChanges()).isFalse();
    }

    @Test
    void shouldTakeAPartitionThatComesBackOnlyWhenItWasReleased() {
        core.subscribe(TOPIC, 0);
        core.answered(1, answer(1, 0, 1), 1);
        core.changes();
        core.answered(1, answer(2, 0), 2);
        core.changes();
        core.givenUp(Set.of(T1));
        core.answered(1, answer(3, 0, 1), 3);
        assertThat(core.hasChanges()).isFalse();
        assertThat(core.changes().assigned()).isEmpty();
        core.released(core.memberId(), Set.of(T1), 4);
        assertThat(core.hasChanges()).isTrue();
        assertThat(core.changes().assigned()).containsExactly(T1);
    }

    @Test
    void shouldConfirmEachAssignmentThoughItOwnsTheSameAsBefore() {
        assertThat(open(core.subscribe(TOPIC, 0)).first().getHeard()).isZero();
        HeartbeatRequest one = sent(core.answered(1, numbered(1, answer(1, 0)), 1));
        assertThat(one.getHeard()).isEqualTo(1);
        core.changes();
        // Two assignments arrive during the throttle time: one adds a partition, and the next removes it.
        HeartbeatResponse busy =
                numbered(2, answer(2, 0, 1)).toBuilder().setThrottleMs(10).build();
        assertThat(core.answered(1, busy, 2)).isEmpty();
        assertThat(core.answered(1, numbered(3, answer(3, 0)), 3)).isEmpty();
        HeartbeatRequest three = sent(core.tick(core.nextDeadlineNanos()));
        assertThat(three.getOwned()).isEqualTo(one.getOwned());
        assertThat(three.getHeard()).isEqualTo(3);
        // Without an assignment there is nothing to confirm, so the number is sent with the next regular heartbeat.
        HeartbeatResponse nothing =
                numbered(4, answer(3)).toBuilder().clearAssignment().build();
        assertThat(core.answered(1, nothing, 20 * MS)).isEmpty();
        HeartbeatRequest four = sent(core.tick(core.nextDeadlineNanos()));
        assertThat(four.hasOwned()).isFalse();
        assertThat(four.getHeard()).isEqualTo(4);
        core.ended(1, error("NETWORK_EXCEPTION", true, Map.of()), 2_000 * MS);
        assertThat(open(core.tick(core.nextDeadlineNanos())).first().getHeard()).isZero();
    }

    @Test
    void shouldGoToTheCoordinatorThatIsNamedAndPauseWhenItNamesAnother() {
        assertThat(open(core.subscribe(TOPIC, 0)).node()).isZero();
        ErrorDetails elsewhere = error("NOT_COORDINATOR", true, Map.of("coordinator", "3"));
        assertThat(open(core.ended(1, elsewhere, 1)).node()).isEqualTo(3);
        assertThat(core.ended(2, elsewhere, 2)).isEmpty();
        assertThat(core.nextDeadlineNanos()).isBetween(10 * MS, 50 * MS);
        assertThat(open(core.tick(core.nextDeadlineNanos())).node()).isEqualTo(3);
    }

    @Test
    void shouldOpenAnotherSessionAsTheSameMemberWhenANodeIsSilent() {
        core.subscribe(TOPIC, 0);
        core.answered(1, answer(1, 0), 0);
        core.changes();
        long now = 0;
        List<MemberAction> actions = List.of();
        while (actions.stream().noneMatch(MemberAction.Open.class::isInstance)) {
            now = core.nextDeadlineNanos();
            actions = core.tick(now);
        }
        assertThat(now).isBetween(3_000 * MS, 4_500 * MS);
        HeartbeatRequest again = open(actions).first();
        assertThat(again.getMemberId()).isEqualTo("m1");
        assertThat(again.getMemberEpoch()).isEqualTo(1);
        assertThat(again.getSubscription()).isEqualTo(TOPIC);
        assertThat(again.getOwned().getTopicsCount()).isEqualTo(1);
        assertThat(core.answered(1, answer(9), now))
                .as("a response in the old session")
                .isEmpty();
        assertThat(core.epoch()).isEqualTo(1);
    }

    @Test
    void shouldSendOnlyChangesWhileAResponseIsOutstanding() {
        core.subscribe(TOPIC, 0);
        sent(core.answered(1, answer(1, 0, 1), 0));
        core.changes();
        assertThat(core.nextDeadlineNanos()).as("the heartbeat timeout").isEqualTo(3_000 * MS);
        assertThat(core.tick(2_000 * MS)).isEmpty();
        GroupSubscription more = TOPIC.toBuilder().addTopics("u").build();
        assertThat(sent(core.subscribe(more, 2_001 * MS)).getSubscription()).isEqualTo(more);
        assertThat(core.tick(2_900 * MS)).isEmpty();
        HeartbeatResponse answer = answer(1).toBuilder().clearAssignment().build();
        assertThat(sent(core.answered(1, answer, 2_950 * MS)).hasOwned()).isFalse();
    }

    @Test
    void shouldLeaveWhenPollIsOverdueAndReportTheDelayAndTheLimit() {
        core.subscribe(TOPIC, 0);
        core.answered(1, answer(1, 0), 0);
        core.changes();
        List<MemberAction> actions = core.tick(60_000 * MS);
        assertThat(actions)
                .hasSize(2)
                .last()
                .isInstanceOfSatisfying(
                        MemberAction.Leave.class,
                        leave -> assertThat(leave.heartbeat().getMemberEpoch()).isEqualTo(-2));
        assertThat(core.has(T0)).isFalse();
        assertThat(core.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
        assertThat(open(core.polled(75_000 * MS)).first().getMemberId()).isEqualTo("m2");
        PartitionChanges changes = core.changes();
        assertThat(changes.lost()).containsExactly(T0);
        assertThat(changes.lossReason()).contains("75000 ms", "maxPollInterval is 60000 ms", "maxPollRecords");
    }

    @Test
    void shouldTellTheCoordinatorOfAnOverduePollButNotOfANormalLeave() {
        core.subscribe(TOPIC, 0);
        core.answered(1, answer(1, 0), 0);
        var overdue = ((MemberAction.Leave) core.tick(60_000 * MS).get(1)).heartbeat();
        assertThat(overdue.getEvictionCause()).isEqualTo(EvictionCause.EVICTION_CAUSE_POLL_TIMEOUT);
        assertThat(overdue.getEvictionTimeoutMs()).isEqualTo(60_000);

        core.polled(61_000 * MS);
        var normal = ((MemberAction.Leave) core.leave(62_000 * MS).get(1)).heartbeat();
        assertThat(normal.getEvictionCause()).isEqualTo(EvictionCause.EVICTION_CAUSE_UNSPECIFIED);
        assertThat(normal.getEvictionTimeoutMs()).isZero();
    }

    @Test
    void shouldReportALastingFailureAndRetryAtTheNextPoll() {
        core.subscribe(TOPIC, 0);
        assertThat(core.ended(1, error("INVALID_GROUP_ID", false, Map.of()), 1)).isEmpty();
        assertThat(core.tick(5_000 * MS)).isEmpty();
        ErrorDetails failure = core.changes().failure();
        assertThat(failure).isNotNull();
        assertThat(core.changes().failure()).isNull();
        assertThat(core.tick(5_000 * MS)).isEmpty();
        open(core.polled(5_001 * MS));
        assertThat(core.ended(2, error("NETWORK_EXCEPTION", true, Map.of()), 5_002 * MS))
                .isEmpty();
        assertThat(core.changes().failure()).isNull();
        open(core.tick(11_000 * MS));
        core.ended(3, error("COORDINATOR_NOT_AVAILABLE", true, Map.of()), 11_001 * MS);
        assertThat(core.changes().failure()).as("a node has responded").isNull();
        open(core.tick(12_000 * MS));
        core.ended(4, error("NETWORK_EXCEPTION", true, Map.of()), 21_001 * MS);
        assertThat(core.changes().failure())
                .extracting(ErrorDetails::message)
                .asString()
                .contains("group g could not be joined for 10000 ms");
    }
}
