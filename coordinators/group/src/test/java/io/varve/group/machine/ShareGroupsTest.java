// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.group.GroupClient;
import io.varve.group.GroupConfigs;
import io.varve.group.GroupConflicts;
import io.varve.group.GroupSettings;
import io.varve.group.GroupUse;
import io.varve.group.machine.TestLog.Asked;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupListing;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The members of share groups on Kafka's state machine, with a log in memory and virtual time. */
class ShareGroupsTest {
    private static final KafkaCaller CALLER = new KafkaCaller(GroupClient.NODE, ApiKeys.SHARE_GROUP_HEARTBEAT);
    private static final GroupUse EMPTY_SHARE_GROUP = new GroupUse(GroupUse.Type.SHARE, 0);

    private final Map<String, Map<String, String>> configs = new HashMap<>();
    private final Map<String, Integer> epochs = new HashMap<>();
    private TestLog log = new TestLog();

    @BeforeEach
    void lead() {
        log.machines.readConfigsFrom(new GroupConfigs() {
            @Override
            public boolean isQueue(String group) {
                return configs.containsKey(group);
            }

            @Override
            public Map<String, String> of(String group) {
                return configs.getOrDefault(group, Map.of());
            }
        });
        log.topic("mails", 2);
        log.lead();
    }

    @AfterEach
    void nothingFailed() {
        assertThat(log.failures).isEmpty();
    }

    @Test
    void shouldAssignPartitionsWithTheSecondHeartbeat() {
        assertThat(join("a").heartbeatIntervalMs()).isEqualTo(100);
        assertThat(beat("a").heartbeatIntervalMs()).isEqualTo(1000);

        assertThat(assigned("a")).containsExactlyInAnyOrder(0, 1);
        assertThat(use()).isEqualTo(new GroupUse(GroupUse.Type.SHARE, 1));
    }

    @Test
    void shouldShareAPartitionWhenThereAreMoreMembersThanPartitions() {
        List<String> members = List.of("a", "b", "c", "d");
        members.forEach(this::join);
        members.forEach(this::beat);

        assertThat(members).allSatisfy(member -> assertThat(assigned(member)).hasSize(1));
    }

    @Test
    void shouldKeepMembersAndAssignmentsAcrossAFailover() {
        join("a");
        int epoch = beat("a").memberEpoch();
        log.lead();

        assertThat(beat("a").memberEpoch()).isEqualTo(epoch);
        assertThat(assigned("a")).hasSize(2);
        assertThat(log.join("q", "c", "mails").refusal()).isEqualTo(GroupConflicts.isQueue("q"));
    }

    @Test
    void shouldInitializeAgainAfterAFailoverLostTheInitialization() {
        log.answering = false;
        var joined = new Asked<ShareGroupHeartbeatResponseData>();
        log.core.write(groups -> groups.shares().heartbeat(CALLER, joining("a")), joined);
        log.store();
        epochs.put("a", joined.get().memberEpoch());
        log.answering = true;
        log.lead();

        log.pass(2000);
        beat("a");
        beat("a");
        assertThat(assigned("a")).hasSize(2);
    }

    @Test
    void shouldForgetAGroupWhoseFirstRecordsWereRejected() {
        log.answering = false;
        var joined = log.write(groups -> groups.shares().heartbeat(CALLER, joining("a")));
        log.onTheWay.clear();
        log.core.refused(log.epoch, "there are not enough replicas");
        log.answering = true;
        log.settle();

        assertThat(joined.refusal().getReason()).isEqualTo(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
        assertThat(use()).isEqualTo(GroupUse.NONE);
        assertThat(log.join("q", "c", "mails").get().getMemberEpoch()).isPositive();
    }

    @Test
    void shouldAssignNewPartitions() {
        join("a");
        beat("a");
        log.resize("mails", 3);
        beat("a");
        beat("a");

        assertThat(assigned("a")).containsExactlyInAnyOrder(0, 1, 2);
    }

    @Test
    void shouldSettleOnATopicThatWasCreatedAgain() {
        join("a");
        beat("a");
        log.deleteTopic("mails");
        log.topic("mails", 1);
        beat("a");
        int epoch = beat("a").memberEpoch();
        long end = log.endOffset;

        assertThat(beat("a").memberEpoch()).isEqualTo(epoch);
        assertThat(log.endOffset).isEqualTo(end);
        assertThat(assigned("a")).containsExactly(0);
    }

    @Test
    void shouldRemoveASilentMemberAfterTheSessionTimeoutOfItsGroup() {
        configs.put("q", Map.of("share.session.timeout.ms", "40000", "share.heartbeat.interval.ms", "7000"));
        join("a");
        assertThat(beat("a").heartbeatIntervalMs()).isEqualTo(7000);

        log.pass(39_000);
        assertThat(use().members()).isOne();
        log.pass(2000);
        assertThat(use()).isEqualTo(EMPTY_SHARE_GROUP);
    }

    @Test
    void shouldNeverExpireAnEmptyShareGroup() {
        join("a");
        log.pass(16_000);
        log.time(Duration.ofDays(30).toMillis());
        log.pass(2000);

        assertThat(use()).isEqualTo(EMPTY_SHARE_GROUP);
    }

    @Test
    void shouldRefuseMembersBeyondTheLimit() {
        var usual = GroupSettings.DEFAULT;
        log = new TestLog(new GroupSettings(
                usual.sessionTimeout(),
                usual.heartbeatInterval(),
                usual.offsetsRetention(),
                usual.expiryCheck(),
                usual.minIdle(),
                1,
                usual.classic()));
        lead();
        join("a");

        assertThat(send(joining("b")).errorCode()).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED.code());
    }

    @Test
    void shouldDeleteOnlyAnEmptyShareGroupAndThenFreeItsName() {
        join("a");
        assertThat(log.write(groups -> groups.shares().delete("q")).refusal())
                .isEqualTo(GroupConflicts.hasMembers("q", 1));

        send(request("a").setMemberEpoch(-1));
        log.write(groups -> groups.shares().delete("q")).get();
        log.write(groups -> groups.shares().delete("q")).get();
        log.lead();

        assertThat(use()).isEqualTo(GroupUse.NONE);
        assertThat(log.join("q", "c", "mails").get().getMemberEpoch()).isPositive();
    }

    @Test
    void shouldRefuseConsumersUnderTheNameOfAShareGroup() {
        join("a");
        assertConsumersAreRefused();
    }

    @Test
    void shouldRefuseConsumersUnderANameThatHasConfigs() {
        configs.put("q", Map.of());
        assertConsumersAreRefused();
        assertThat(use()).isEqualTo(GroupUse.NONE);
    }

    private void assertConsumersAreRefused() {
        var refusal = GroupConflicts.isQueue("q");
        assertThat(log.join("q", "c", "mails").refusal()).isEqualTo(refusal);
        assertThat(log.commit("q", "", -1, "mails", 1).refusal()).isEqualTo(refusal);
        assertThat(log.write(groups -> groups.delete(GroupClient.NODE, "q")).refusal())
                .isEqualTo(refusal);
        assertThat(log.read((groups, offset) -> groups.describe("q", offset)).refusal())
                .isEqualTo(refusal);
        assertThat(log.write(KafkaOffsets.delete(CALLER, "q")).get()).isEmpty();
        assertThat(log.positions("q")).isEmpty();

        var answer = new CompletableFuture<JoinGroupResponseData>();
        log.write(KafkaMembers.join(CALLER, new JoinGroupRequestData().setGroupId("q"), answer));
        assertThat(answer.join().errorCode()).isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL.code());
    }

    @Test
    void shouldRefuseShareConsumersUnderTheNameOfAConsumerGroup() {
        log.commit("q", "", -1, "mails", 1).get();

        assertThat(use()).isEqualTo(new GroupUse(GroupUse.Type.CONSUMER, 0));
        assertThat(send(joining("a")).errorMessage()).startsWith("q is a consumer group");
        assertThat(prepareReset()).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
    }

    @Test
    void shouldLetAnExistingConsumerGroupContinueWhenItsNameGetsConfigs() {
        log.join("q", "c", "mails").get();
        configs.put("q", Map.of("share.session.timeout.ms", "40000", "share.heartbeat.interval.ms", "7000"));

        assertThat(log.join("q", "d", "mails").get().getHeartbeatIntervalMs()).isEqualTo(1000);
    }

    @Test
    void shouldListShareGroupsOnlyForKafkasClients() {
        join("a");
        log.join("readers", "c", "mails").get();

        assertThat(log.read(KafkaGroups::list).get())
                .extracting(GroupListing::getGroup)
                .containsExactly("readers");
        var shares = new ListGroupsRequestData().setTypesFilter(List.of("Share"));
        assertThat(log.read(KafkaOffsets.list(shares)).get())
                .extracting(ListedGroup::groupId)
                .containsExactly("q");
    }

    @Test
    void shouldCreateTheGroupForAResetAndRefuseOneWithMembers() {
        assertThat(prepareReset()).isEqualTo(Errors.NONE);
        log.lead();
        assertThat(use()).isEqualTo(EMPTY_SHARE_GROUP);

        join("a");
        beat("a");
        assertThat(assigned("a")).hasSize(2);
        assertThat(prepareReset()).isEqualTo(Errors.NON_EMPTY_GROUP);
    }

    @Test
    void shouldListAndDeleteAlikeAfterAResetOfAnUnknownTopic() {
        log.deleteTopic("mails");
        prepareReset();
        var all = KafkaOffsets.list(new ListGroupsRequestData());
        assertThat(log.read(all).get()).hasSize(use().equals(GroupUse.NONE) ? 0 : 1);

        log.write(groups -> groups.shares().delete("q")).get();
        log.lead();
        assertThat(log.read(all).get()).isEmpty();
    }

    private Errors prepareReset() {
        var request = new AlterShareGroupOffsetsRequestData().setGroupId("q");
        request.topics()
                .add(new AlterShareGroupOffsetsRequestTopic()
                        .setTopicName("mails")
                        .setPartitions(List.of(new AlterShareGroupOffsetsRequestPartition())));
        return Errors.forCode(
                log.write(groups -> groups.shares().prepareReset(request)).get().errorCode());
    }

    private static ShareGroupHeartbeatRequestData request(String member) {
        return new ShareGroupHeartbeatRequestData().setGroupId("q").setMemberId(member);
    }

    private static ShareGroupHeartbeatRequestData joining(String member) {
        return request(member).setSubscribedTopicNames(List.of("mails"));
    }

    private ShareGroupHeartbeatResponseData join(String member) {
        return accepted(joining(member));
    }

    private ShareGroupHeartbeatResponseData beat(String member) {
        return accepted(request(member).setMemberEpoch(epochs.getOrDefault(member, 0)));
    }

    private ShareGroupHeartbeatResponseData accepted(ShareGroupHeartbeatRequestData request) {
        var response = send(request);
        assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
        epochs.put(request.memberId(), response.memberEpoch());
        return response;
    }

    private ShareGroupHeartbeatResponseData send(ShareGroupHeartbeatRequestData request) {
        return log.write(groups -> groups.shares().heartbeat(CALLER, request)).get();
    }

    private GroupUse use() {
        return log.read((groups, offset) -> groups.shares().use("q", offset)).get();
    }

    private List<Integer> assigned(String member) {
        return log.read((groups, offset) -> groups.shares().describe("q", offset)).get().members().stream()
                .filter(one -> one.memberId().equals(member))
                .flatMap(one -> one.assignment().topicPartitions().stream())
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }
}
