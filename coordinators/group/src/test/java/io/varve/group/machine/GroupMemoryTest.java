// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.core.Done;
import io.varve.group.GroupClient;
import io.varve.group.GroupSettings;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GroupMemoryTest {
    private static final long POOL_BYTES = 1 << 20;
    private static final long PRODUCER = 7;
    private static final short WITHOUT_KNOWN_ID = 3;

    private final StateMemory pool = new StateMemory(POOL_BYTES);
    private final TestLog log = new TestLog(GroupSettings.DEFAULT, pool);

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
    void shouldChargeTheSameAfterALoadAndNothingAfterDeletions() {
        log.join("billing", "a", "orders").get();
        commit("job", 0, 1, 2);
        long charged = log.core.heapBytes();
        commit("job", 0, 1, 2);
        assertThat(log.core.heapBytes()).isPositive().isEqualTo(charged);

        log.lead();
        assertThat(log.core.heapBytes()).isEqualTo(charged);

        log.beat(HeartbeatRequest.newBuilder()
                        .setGroup("billing")
                        .setMemberId("a")
                        .setMemberEpoch(-1))
                .get();
        log.write(groups -> groups.delete(GroupClient.NODE, "billing")).get();
        log.write(groups -> groups.delete(GroupClient.NODE, "job")).get();
        assertThat(log.core.heapBytes()).isZero();
    }

    @Test
    void shouldReleaseWhatTheLogRejected() {
        commit("job", 0);
        long charged = log.core.heapBytes();
        log.answering = false;
        log.commit("other", "", 0, "orders", 1);
        log.join("billing", "a", "orders");

        log.core.refused(log.epoch, "not enough replicas");

        assertThat(log.core.heapBytes()).isEqualTo(charged);
    }

    @Test
    void shouldChargeTransactionalOffsetsLikePlainOnesOnceTheyAreCommitted() {
        commit("job", 0);
        long before = log.core.heapBytes();
        commitInTransaction("job", 0, 1);
        assertThat(log.core.heapBytes()).isGreaterThan(before);
        endTransaction(false);
        assertThat(log.core.heapBytes()).isEqualTo(before);

        commitInTransaction("job", 0, 1);
        endTransaction(true);
        assertThat(log.core.heapBytes()).isEqualTo(before + GroupHeap.offsetBytes(""));
    }

    @Test
    void shouldRefuseNewGroupsBeforeTheGrowthOfExistingOnes() {
        int groups = 0;
        while (!commit("job-" + groups, 0).get(0).hasError()) {
            groups++;
        }
        assertThat(pool.freeBytes(StateShare.GROUPS)).isBetween(-1000L, 1000L);
        Error refusal = commit("another", 0).get(0).getError();
        assertThat(refusal.getReason()).isEqualTo(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
        assertThat(refusal.getMessage()).contains("group another cannot be created", "groups is full", "VARVE_MEMORY");
        assertThat(log.read(KafkaGroups::list).get()).hasSize(groups);

        assertThat(commit("job-0", 1).get(0).hasError()).isFalse();
        log.join("job-0", "a", "orders").get();
    }

    @Test
    void shouldReplaceExistingOffsetsWhenNewOnesAreRefused() {
        commit("job", 0);
        fillPool();

        assertThat(commit("job", 0, 1)).extracting(CommittedOffset::hasError).containsExactly(false, true);
        assertThat(commitInTransaction("job", 0, 1))
                .extracting(CommittedOffset::hasError)
                .containsExactly(false, true);
        endTransaction(true);
        assertThat(log.positions("job")).hasSize(1);
        assertThat(commitInTransaction("another", 0).get(0).getError().getMessage())
                .contains("groups is full");
    }

    @Test
    void shouldLetMembersRejoinWhenNewOnesAreRefused() {
        log.join("billing", "a", "orders").get();
        fillPool();

        log.join("billing", "a", "orders").get();
        assertThat(log.join("billing", "b", "orders").refusal().getMessage()).contains("cannot have another member");
        assertThat(joinClassic("classic", 10).join().errorCode()).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED.code());
        var worker = new ShareGroupHeartbeatRequestData()
                .setGroupId("jobs")
                .setMemberId("w")
                .setSubscribedTopicNames(List.of("orders"));
        var caller = new KafkaCaller(GroupClient.NODE, ApiKeys.SHARE_GROUP_HEARTBEAT);
        assertThat(log.write(groups -> groups.shares().heartbeat(caller, worker))
                        .get()
                        .errorMessage())
                .contains("groups is full");
    }

    @Test
    void shouldChargeClassicMembersThatNeverFinishTheirRebalanceUntilTheyExpire() {
        var unused = joinClassic("classic", 100_000);
        log.pass(2000);
        assertThat(log.core.heapBytes()).isGreaterThan(100_000);

        log.pass(60_000);
        assertThat(log.core.heapBytes()).isLessThan(2000);
    }

    @Test
    void shouldLoadMoreThanThePoolHolds() {
        commit("job", 0, 1);
        fillPool();

        log.lead();

        assertThat(log.positions("job")).hasSize(2);
    }

    @Test
    void shouldEvictOnlyTheLongestIdleGroupsThatTheShortageNeeds() {
        for (int i = 0; i < 300; i++) {
            commit("job-" + i, 0, 1);
            log.time(1000);
        }
        log.time(Duration.ofDays(30).toMillis());
        log.pass(120_000);
        assertThat(groups()).as("without a shortage").hasSize(300);

        pool.open(StateShare.MQTT, "sessions").set(POOL_BYTES * 6 / 10);
        log.pass(120_000);

        int evicted = (int) log.idle.evictedGroups();
        assertThat(evicted).isBetween(1, 200);
        assertThat(groups())
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(evicted, 300).mapToObj(i -> "job-" + i).toList());
        assertThat(commit("another", 0).get(0).hasError()).isFalse();
        log.lead();
        assertThat(log.positions("job-0")).isEmpty();
    }

    @Test
    void shouldEvictNoGroupThatIsRecentOrInUse() {
        List.of("old", "mails.redrive", "quiet", "pending", "joined").forEach(group -> commit(group, 0));
        log.time(Duration.ofDays(30).toMillis());
        commit("recent", 0);
        log.join("quiet", "a", "orders").get();
        log.pass(60_000); // The member's session expires.
        commitInTransaction("pending", 1);
        log.time(Duration.ofDays(6).toMillis());
        log.pass(55_000);
        log.join("joined", "a", "orders").get();

        fillPool();
        log.pass(10_000);

        assertThat(groups()).containsExactlyInAnyOrder("mails.redrive", "quiet", "pending", "joined", "recent");
    }

    @Test
    void shouldEvictNothingWhileIdleProducersFillThePool() {
        commit("old", 0, 1, 2);
        IntStream.range(0, 100).forEach(i -> commit("job-" + i, 0));
        pool.open(StateShare.PRODUCERS, "producers").set(POOL_BYTES * 8 / 10);

        log.time(Duration.ofDays(30).toMillis());
        log.pass(120_000);

        assertThat(log.idle.evictedGroups()).isZero();
    }

    private List<String> groups() {
        return log.read(KafkaGroups::list).get().stream()
                .map(GroupListing::getGroup)
                .toList();
    }

    private void fillPool() {
        pool.open(StateShare.GROUPS, "other shards").set(POOL_BYTES);
    }

    private static CommitOffsetsRequest.Builder request(String group, int... partitions) {
        var request = CommitOffsetsRequest.newBuilder().setGroup(group);
        for (int partition : partitions) {
            request.addOffsets(OffsetToCommit.newBuilder().setTopic("orders").setPartition(partition));
        }
        return request;
    }

    private List<CommittedOffset> commit(String group, int... partitions) {
        CommitOffsetsRequest request = request(group, partitions).build();
        return log.write(groups -> groups.commit(GroupClient.NODE, request))
                .get()
                .getResultsList();
    }

    private List<CommittedOffset> commitInTransaction(String group, int... partitions) {
        CommitOffsetsRequest request =
                request(group, partitions).setProducerId(PRODUCER).build();
        CommitOffsetsResponse response = log.write(KafkaTransactionalOffsets.commit(GroupClient.NODE, request))
                .get();
        return response.getResultsList();
    }

    private void endTransaction(boolean commit) {
        var marker = new TransactionMarker(PRODUCER, (short) 0, commit, 1);
        log.write(groups -> groups.producers().end(marker, new CoordinatorPosition(1, 5)))
                .get();
    }

    private CompletableFuture<JoinGroupResponseData> joinClassic(String group, int metadataBytes) {
        var request = new JoinGroupRequestData()
                .setGroupId(group)
                .setProtocolType("connect")
                .setSessionTimeoutMs(10_000)
                .setRebalanceTimeoutMs(10_000);
        request.protocols()
                .add(new JoinGroupRequestProtocol().setName("default").setMetadata(new byte[metadataBytes]));
        CompletableFuture<JoinGroupResponseData> answer = new CompletableFuture<>();
        TestLog.Asked<Done> unused = log.write(KafkaMembers.join(
                new KafkaCaller(GroupClient.NODE, ApiKeys.JOIN_GROUP, WITHOUT_KNOWN_ID), request, answer));
        return answer;
    }
}
