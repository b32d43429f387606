// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.group.StreamMembers;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.EvictionCause;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupMember;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.MemberEviction;
import io.varve.proto.v1.PartitionName;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GroupExplanationsTest {

    private static final PartitionName FIRST =
            PartitionName.newBuilder().setTopic("orders").build();

    private static GroupDescription.Builder group(GroupState state) {
        return GroupDescription.newBuilder()
                .setGroup("billing")
                .setState(state)
                .addOffsets(
                        GroupOffset.newBuilder().setTopic("orders").setLag(120).setLagMs(5_000));
    }

    private static GroupMember.Builder member() {
        return GroupMember.newBuilder().setMemberId("m1").setClientId("app").setHost("10.0.0.7");
    }

    @Test
    void shouldCountOnePartitionAndOneRecordInTheSingular() {
        var group = group(GroupState.GROUP_STATE_EMPTY)
                .setOffsets(0, GroupOffset.newBuilder().setTopic("orders").setLag(1));

        assertThat(explain(group.build()).getSummary()).endsWith("0 members, 1 partition, a lag of 1 record");
    }

    @Test
    void shouldSayThatRecordsWaitForAGroupWithoutMembers() {
        ExplainResponse answer = explain(group(GroupState.GROUP_STATE_EMPTY).build());

        assertThat(answer.getSummary()).contains("billing is empty", "120 records");
        assertThat(answer.getProblemsList()).singleElement().satisfies(problem -> {
            assertThat(problem.getSinceMs())
                    .as("nobody knows when the members left")
                    .isEqualTo(-1);
            assertThat(problem.getMessage()).endsWith("120 records; the oldest is 5 s old");
            assertThat(problem.getNextStep()).contains("start its consumers");
        });
    }

    @Test
    void shouldNameTheMemberThatAllWaitForAndThoseWithNothingToRead() {
        ExplainResponse answer = explain(group(GroupState.GROUP_STATE_RECONCILING)
                .addMembers(member().addAssigned(FIRST))
                .addMembers(member().addSubscribedTopics("orders"))
                .build());

        assertThat(answer.getProblemsList()).isEmpty();
        assertThat(answer.getNoticesList())
                .extracting(notice -> notice.getReason())
                .containsExactly("GROUP_RECONCILING", "MEMBERS_WITHOUT_PARTITIONS");
        assertThat(answer.getNotices(0).getMessage()).contains("member m1 (app at 10.0.0.7)");
    }

    @Test
    void shouldNotAdviseMorePartitionsForAMemberThatSubscribesToNothing() {
        ExplainResponse answer = explain(
                group(GroupState.GROUP_STATE_STABLE).addMembers(member()).build());

        assertThat(answer.getNoticesList()).isEmpty();
    }

    @Test
    void shouldNameTheWindowOfAStreamThatHoldsARevokedPartition() {
        ExplainResponse answer = explain(group(GroupState.GROUP_STATE_RECONCILING)
                .addMembers(member().setMemberId(StreamMembers.memberId(new UUID(1, 2)))
                        .addAssigned(FIRST))
                .build());

        assertThat(answer.getNotices(0).getNextStep()).contains("set max_unacked_records");
    }

    @Test
    void shouldNameAnEvictedMemberAndItsRemedyInsteadOfAdvisingAStart() {
        ExplainResponse answer = explain(group(GroupState.GROUP_STATE_EMPTY)
                .setLastEviction(MemberEviction.newBuilder()
                        .setMemberId("m1")
                        .setHost("10.0.0.7")
                        .setCause(EvictionCause.EVICTION_CAUSE_ACK_TIMEOUT)
                        .setTimeoutMs(300_000)
                        .setCount(1))
                .build());

        assertThat(answer.getProblems(0).getNextStep())
                .contains("raise ack_timeout_ms")
                .doesNotContain("start its");
        assertThat(answer.getNotices(0).getReason()).isEqualTo("MEMBER_EVICTED");
        assertThat(answer.getNotices(0).getMessage())
                .contains("member m1 (at 10.0.0.7)", "ack_timeout_ms of 300000 ms");
    }

    @Test
    void shouldFailForAGroupThatIsNotThere() {
        GroupDescription missing = GroupDescription.newBuilder()
                .setGroup("nobody")
                .setError(ErrorReasons.error(ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND, "there is no group nobody"))
                .build();

        assertThatThrownBy(() -> explain(missing)).hasMessageContaining("no group nobody");
    }

    private static ExplainResponse explain(GroupDescription group) {
        return GroupExplanations.of(group, MetadataImage.EMPTY);
    }
}
