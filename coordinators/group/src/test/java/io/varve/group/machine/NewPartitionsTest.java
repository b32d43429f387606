// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.group.GroupClient;
import io.varve.group.GroupSettings;
import io.varve.group.machine.TestLog.Asked;
import io.varve.memory.StateMemory;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** P74. */
class NewPartitionsTest {
    private static final String GROUP = "billing";

    private final TestLog log = new TestLog(GroupSettings.DEFAULT, new StateMemory(1 << 20));

    @BeforeEach
    void leadWithATopic() {
        log.topic("orders", 2);
        log.lead();
    }

    @AfterEach
    void shouldNeverThrow() {
        assertThat(log.failures).isEmpty();
    }

    @Test
    void shouldStartAddedPartitionsAtZeroForRunningAndIdleGroupsOfTheTopic() {
        log.topic("other", 1);
        log.join(GROUP, "a", "orders");
        log.commit("idle", "", -1, "orders", 7);
        log.commit("stranger", "", -1, "other", 7);

        log.resize("orders", 4);

        assertThat(offsets(GROUP)).containsExactly("orders-2@0", "orders-3@0");
        assertThat(offsets("idle")).containsExactly("orders-0@7", "orders-2@0", "orders-3@0");
        assertThat(offsets("stranger")).containsExactly("other-0@7");
    }

    @Test
    void shouldLeaveTheStartOfANewGroupToItsMembersAlsoAfterAFailover() {
        log.topic("young", 2);
        int epoch = log.join(GROUP, "a", "young").get().getMemberEpoch();
        log.commit(GROUP, "a", epoch, "young", 7).get();
        log.join(GROUP, "b", "young");
        assertThat(fetch("young", 1).get().get(0).getOffset()).isEqualTo(-1);

        log.lead();

        assertThat(fetch("young", 1).get().get(0).getOffset()).isEqualTo(-1);
    }

    @Test
    void shouldNotTakeAnOldTopicForANewOneAfterAFailover() {
        log.topic("old", 2);
        log.time(15 * 60_000);
        log.join(GROUP, "a", "old", "orders");

        log.lead();

        assertThat(offsets(GROUP)).isEmpty();
    }

    @Test
    void shouldStartACreatedOrRecreatedTopicAtZeroForItsSubscribers() {
        int epoch = log.join(GROUP, "a", "orders", "refunds").get().getMemberEpoch();
        log.commit(GROUP, "a", epoch, "orders", 7).get();
        log.beat(HeartbeatRequest.newBuilder()
                .setGroup("pattern")
                .setMemberId("p")
                .setRebalanceTimeoutMs(60_000)
                .setSubscription(GroupSubscription.newBuilder().setTopicPattern("ref.*"))
                .setOwned(GroupPartitions.getDefaultInstance()));

        log.topic("refunds", 1);
        log.topic("orders", 1);

        assertThat(offsets(GROUP)).containsExactly("orders-0@0", "refunds-0@0");
        assertThat(offsets("pattern")).containsExactly("refunds-0@0");
        assertThat(fetch("orders", 0).get().get(0).getTopicId()).isEqualTo(Uuids.toBytes(log.topicId("orders")));
        assertThat(fetch("orders", 1).get().get(0).getTopicId()).isEmpty();
    }

    @Test
    void shouldAskForARetryUntilTheStartIsCommittedEvenIfItsWriteIsRefused() {
        log.join(GROUP, "a", "orders");
        log.answering = false;
        log.resize("orders", 3);
        assertThat(fetch("orders", 2).refusal().getRetriable()).isTrue();

        log.onTheWay.remove();
        log.core.refused(log.epoch, "the disk is full");
        assertThat(kafkaFetch("orders", 2)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(fetch("orders", 0).get().get(0).getOffset()).isEqualTo(-1);

        log.answering = true;
        log.pass(500);
        assertThat(fetch("orders", 2).get().get(0).getOffset()).isZero();
    }

    @Test
    void shouldStoreTheStartsOfPartitionsThatAppearedWhileNoNodeWasTheCoordinator() {
        log.commit("idle", "", -1, "orders", 7);
        log.core.follow(log.epoch);
        log.resize("orders", 3);

        log.lead();

        assertThat(offsets("idle")).containsExactly("orders-0@7", "orders-2@0");
    }

    @Test
    void shouldFindAddedPartitionsInTheAssignmentAfterARestart() {
        log.join(GROUP, "a", "orders");
        log.core.follow(log.epoch);
        log.forgetTopics();
        log.resize("orders", 3);

        log.lead();

        assertThat(offsets(GROUP)).containsExactly("orders-2@0");
    }

    @Test
    void shouldNotOverrideTheOffsetOfAnOpenTransaction() {
        log.topic("young", 1);
        int epoch = log.join(GROUP, "a", "young").get().getMemberEpoch();
        var request = CommitOffsetsRequest.newBuilder()
                .setGroup(GROUP)
                .setMemberId("a")
                .setMemberEpoch(epoch)
                .setProducerId(7)
                .addOffsets(OffsetToCommit.newBuilder().setTopic("young").setOffset(5));
        log.write(KafkaTransactionalOffsets.commit(GroupClient.NODE, request.build()))
                .get();

        log.lead();
        log.write(groups -> groups.producers()
                        .end(new TransactionMarker(7, (short) 1, true, 1), new CoordinatorPosition(1, 5)))
                .get();

        assertThat(offsets(GROUP)).containsExactly("young-0@5");
    }

    @Test
    void shouldLeaveTheFirstPartitionsOfAMirrorToItsLink() {
        log.join(GROUP, "a", "copied");
        log.mirror("copied", 1);
        log.lead();
        assertThat(offsets(GROUP)).isEmpty();

        log.resize("copied", 2);

        assertThat(offsets(GROUP)).containsExactly("copied-1@0");
    }

    @Test
    void shouldStartATopicAtZeroThatAClassicMemberFindsByItsPatternLater() {
        String member = joinClassic("", "orders");
        log.topic("refunds", 1);
        assertThat(offsets(GROUP)).isEmpty();

        joinClassic(member, "orders", "refunds");
        assertThat(kafkaFetch("refunds", 0)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        log.settle();

        assertThat(offsets(GROUP)).containsExactly("refunds-0@0");
    }

    @Test
    void shouldAskAClassicMemberForARetryIfItKnowsAPartitionBeforeTheCoordinator() {
        joinClassic("", "orders");
        assertThat(kafkaFetch("orders", 2)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);

        log.time(10_000);

        assertThat(kafkaFetch("orders", 2)).isEqualTo(Errors.NONE);
    }

    @Test
    void shouldKeepAGroupWaitingIfThereIsNoMemoryForItsStarts() {
        log.commit(GROUP, "", -1, "orders", 7);
        log.topic("small", 1);
        log.commit("other", "", -1, "small", 7);

        log.resize("orders", 20_000);
        log.resize("small", 2);
        log.pass(1_000);

        assertThat(fetch("orders", 2).refusal().getRetriable()).isTrue();
        assertThat(offsets(GROUP)).containsExactly("orders-0@7");
        assertThat(offsets("other")).containsExactly("small-0@7", "small-1@0");
    }

    private String joinClassic(String member, String... topics) {
        var joined = new CompletableFuture<JoinGroupResponseData>();
        log.write(KafkaMembers.join(
                new KafkaCaller(GroupClient.NODE, ApiKeys.JOIN_GROUP, (short) 3),
                MixedGroupTest.classicMember(topics).setMemberId(member),
                joined));
        while (!joined.isDone()) {
            log.pass(100);
        }
        return joined.join().memberId();
    }

    private List<String> offsets(String group) {
        return log.positions(group).stream()
                .map(one -> one.getTopic() + "-" + one.getPartition() + "@" + one.getOffset())
                .sorted()
                .toList();
    }

    private Asked<List<CommittedOffset>> fetch(String topic, int partition) {
        return log.read(
                (groups, offset) -> groups.positions(GROUP, List.of(OffsetMessages.name(topic, partition)), offset));
    }

    private Errors kafkaFetch(String topic, int partition) {
        var asked = new OffsetFetchRequestGroup()
                .setGroupId(GROUP)
                .setTopics(
                        List.of(new OffsetFetchRequestTopics().setName(topic).setPartitionIndexes(List.of(partition))));
        return Errors.forCode(
                log.read(KafkaOffsets.fetch(asked, 9, false)).get().errorCode());
    }
}
