// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.group.machine.TestLog.Asked;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KafkaGroupsTest {
    private final TestLog log = new TestLog();

    @BeforeEach
    void leadWithATopic() {
        log.lead();
        log.topic("orders", 6);
    }

    @AfterEach
    void shouldNeverThrow() {
        assertThat(log.failures).isEmpty();
    }

    @Test
    void shouldShareThePartitionsOfATopic() {
        HeartbeatResponse first = log.join("billing", "a", "orders").get();
        assertThat(partitions(first)).containsExactly(0, 1, 2, 3, 4, 5);

        HeartbeatResponse second = log.join("billing", "b", "orders").get();
        assertThat(partitions(second)).as("nothing before the first gave it up").isEmpty();

        HeartbeatResponse less = beat("a", first.getMemberEpoch(), first.getAssignment());
        assertThat(partitions(less)).hasSize(3);
        HeartbeatResponse gaveUp = beat("a", less.getMemberEpoch(), less.getAssignment());
        assertThat(log.changed).as("who is to be told").containsExactly("billing");
        HeartbeatResponse more = beat("b", second.getMemberEpoch(), second.getAssignment());

        List<Integer> all = new ArrayList<>(partitions(less));
        all.addAll(partitions(more));
        assertThat(all).containsExactlyInAnyOrder(0, 1, 2, 3, 4, 5);
        assertThat(gaveUp.getMemberEpoch()).isEqualTo(more.getMemberEpoch());
        assertThat(log.describe("billing").getState()).isEqualTo(GroupState.GROUP_STATE_STABLE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "orders refunds"})
    void shouldAssignWhatIsLeftOfATopicThatLostPartitionsInAQuorumRecovery(String topicsOfB) {
        log.topic("refunds", 1);
        Map<String, Integer> epochs = new TreeMap<>();
        Map<String, GroupPartitions> owned = new TreeMap<>();
        BiConsumer<String, HeartbeatResponse> learn = (member, response) -> {
            epochs.put(member, response.getMemberEpoch());
            if (response.hasAssignment()) {
                owned.put(member, response.getAssignment());
            }
        };
        Runnable settle = () -> {
            for (String member : List.of("a", "b", "a", "b", "a", "b", "a", "b")) {
                learn.accept(member, beat(member, epochs.get(member), owned.get(member)));
            }
        };
        learn.accept("a", log.join("billing", "a", "orders").get());
        learn.accept("b", log.join("billing", "b", topicsOfB.split(" ")).get());
        settle.run();

        log.resize("orders", 2);
        settle.run();

        assertThat(owned.values().stream()
                        .flatMap(assignment -> assignment.getTopicsList().stream())
                        .filter(topic -> topic.getTopic().equals("orders"))
                        .flatMap(topic -> topic.getPartitionsList().stream()))
                .containsExactlyInAnyOrder(0, 1);
        assertThat(log.describe("billing").getState()).isEqualTo(GroupState.GROUP_STATE_STABLE);
    }

    @Test
    void shouldReadOnlyCommittedOffsets() {
        log.answering = false;
        log.commit("g", "", 0, "orders", 1);
        log.commit("g", "", 0, "orders", 2);
        assertThat(log.positions("g")).isEmpty();

        log.store();
        assertThat(offsets("g")).containsExactly(1L);
        log.store();
        assertThat(offsets("g")).containsExactly(2L);
    }

    @Test
    void shouldForgetWhatTheLogRefused() {
        log.commit("g", "", 0, "orders", 1).get();
        log.answering = false;
        Asked<CommitOffsetsResponse> refused = log.commit("g", "", 0, "orders", 2);
        Asked<CommitOffsetsResponse> behind = log.commit("other", "", 0, "orders", 3);
        log.onTheWay.clear();
        log.core.refused(log.epoch, "there are not enough replicas");

        assertThat(refused.refusal().getReason()).isEqualTo(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
        assertThat(refused.refusal().getMessage()).contains("there are not enough replicas");
        assertThat(behind.refusal().getReason()).isEqualTo(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
        assertThat(offsets("g")).containsExactly(1L);

        log.answering = true;
        log.commit("g", "", 0, "orders", 4).get();
        assertThat(offsets("g")).containsExactly(4L);
        assertThat(log.read((groups, offset) -> groups.list(offset)).get())
                .as("each group once, the one that was refused not at all")
                .hasSize(1);
    }

    @Test
    void shouldGoOnWhereAnotherNodeEnded() {
        HeartbeatResponse joined = log.join("billing", "a", "orders").get();
        log.commit("billing", "a", joined.getMemberEpoch(), "orders", 17).get();
        log.core.follow(log.epoch + 1);
        assertThat(log.commit("billing", "a", joined.getMemberEpoch(), "orders", 18)
                        .refusal()
                        .getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_NOT_COORDINATOR);

        log.epoch++;
        log.lead();

        assertThat(log.positions("billing"))
                .extracting(CommittedOffset::getMetadata)
                .containsExactly("m17");
        HeartbeatResponse still = beat("a", joined.getMemberEpoch(), joined.getAssignment());
        assertThat(still.getMemberEpoch()).isEqualTo(joined.getMemberEpoch());
        log.commit("billing", "a", joined.getMemberEpoch(), "orders", 18).get();
        assertThat(offsets("billing")).containsExactly(18L);
    }

    @Test
    void shouldLoseAMemberThatIsSilent() {
        HeartbeatResponse first = log.join("billing", "a", "orders").get();
        log.pass(14_000);
        assertThat(beat("a", first.getMemberEpoch(), first.getAssignment()).getMemberEpoch())
                .isEqualTo(first.getMemberEpoch());
        log.pass(16_000);
        assertThat(log.describe("billing").getMembersList()).isEmpty();
        assertThat(log.commit("billing", "a", first.getMemberEpoch(), "orders", 3)
                        .refusal()
                        .getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_UNKNOWN_MEMBER_ID);
    }

    @Test
    void shouldLoseAMemberWhoseGoodByeWasRefused() {
        log.join("billing", "a", "orders").get();
        log.answering = false;
        Asked<HeartbeatResponse> leaving = log.beat(HeartbeatRequest.newBuilder()
                .setGroup("billing")
                .setMemberId("a")
                .setMemberEpoch(-1));
        log.onTheWay.clear();
        log.core.refused(log.epoch, "there are not enough replicas");
        assertThat(leaving.refusal().getReason()).isEqualTo(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
        assertThat(log.describe("billing").getMembersList()).hasSize(1);

        log.answering = true;
        log.pass(14_000);
        assertThat(log.describe("billing").getMembersList())
                .as("it had its session's time left")
                .hasSize(1);
        log.pass(2_000);
        assertThat(log.describe("billing").getMembersList()).isEmpty();
    }

    @Test
    void shouldTellAMemberToJoinAgainWhenItsGroupWasForgotten() {
        HeartbeatResponse joined = log.join("billing", "a", "orders").get();
        log.pass(Duration.ofMinutes(12).toMillis());
        assertThat(log.read((groups, offset) -> groups.list(offset)).get()).isEmpty();

        Asked<HeartbeatResponse> late = log.beat(HeartbeatRequest.newBuilder()
                .setGroup("billing")
                .setMemberId("a")
                .setMemberEpoch(joined.getMemberEpoch()));
        assertThat(late.refusal().getReason()).isEqualTo(ErrorReason.ERROR_REASON_UNKNOWN_MEMBER_ID);
    }

    @Test
    void shouldKeepTheOffsetsOfAnIdleGroupForYears() {
        log.commit("idle", "", 0, "orders", 1).get();
        log.time(Duration.ofDays(3650).toMillis());
        log.pass(Duration.ofMinutes(12).toMillis());
        assertThat(offsets("idle")).containsExactly(1L);
    }

    @Test
    void shouldForgetThePositionsOfADeletedTopic() {
        log.topic("other", 1);
        log.commit("g", "", 0, "orders", 1).get();
        log.commit("g", "", 0, "other", 2).get();
        log.deleteTopic("orders");
        assertThat(offsets("g")).containsExactly(2L);

        log.topic("orders", 6);
        assertThat(offsets("g")).as("it is another topic").containsExactly(2L);
    }

    @Test
    void shouldNotTakeOverPositionsOfATopicThatWasMadeAnewWhileNobodyLed() {
        log.commit("g", "", 0, "orders", 1).get();
        log.core.follow(log.epoch + 1);
        log.epoch++;
        log.deleteTopic("orders");
        log.topic("orders", 6);
        log.lead();
        assertThat(log.positions("g")).isEmpty();
    }

    private HeartbeatResponse beat(String member, int epoch, GroupPartitions owned) {
        return log.beat(HeartbeatRequest.newBuilder()
                        .setGroup("billing")
                        .setMemberId(member)
                        .setMemberEpoch(epoch)
                        .setOwned(owned))
                .get();
    }

    private List<Long> offsets(String group) {
        return log.positions(group).stream().map(CommittedOffset::getOffset).toList();
    }

    private static List<Integer> partitions(HeartbeatResponse response) {
        return response.getAssignment().getTopicsList().stream()
                .flatMap(topic -> topic.getPartitionsList().stream())
                .toList();
    }
}
