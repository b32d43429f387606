// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.group.GroupClient;
import io.varve.group.GroupConfigs;
import io.varve.group.GroupSettings;
import io.varve.group.GroupUse;
import io.varve.memory.StateMemory;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.RemoveMemberResult;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.CopartitionGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StreamsGroupsTest {
    private static final KafkaCaller CALLER = new KafkaCaller(GroupClient.NODE, ApiKeys.STREAMS_GROUP_HEARTBEAT);

    private final Map<String, String> configs = new HashMap<>(Map.of("streams.initial.rebalance.delay.ms", "0"));
    private final Map<String, Integer> epochs = new HashMap<>();
    private TestLog log;

    @BeforeEach
    void lead() {
        lead(StateMemory.unbounded());
    }

    private void lead(StateMemory memory) {
        log = new TestLog(GroupSettings.DEFAULT, memory);
        log.machines.readConfigsFrom(new GroupConfigs() {
            @Override
            public boolean isQueue(String group) {
                return group.equals("jobs");
            }

            @Override
            public Map<String, String> of(String group) {
                return Map.copyOf(configs);
            }
        });
        log.topic("lines", 2);
        log.lead();
    }

    @AfterEach
    void nothingFailed() {
        assertThat(log.failures).isEmpty();
    }

    @Test
    void shouldAssignTasksOnceTheInternalTopicsExist() {
        var request = joining("a");
        request.topology().subtopologies().getFirst().stateChangelogTopics().add(new TopicInfo().setName("counts"));

        assertThat(send(request).creatableTopics().get("counts").numPartitions())
                .isEqualTo(2);
        assertThat(log.describe("app").getState()).isEqualTo(GroupState.GROUP_STATE_ASSIGNING);
        log.topic("counts", 2);

        assertThat(beat("a").creatableTopics()).isEmpty();
        GroupDescription group = log.describe("app");
        assertThat(group.getType()).isEqualTo("streams");
        assertThat(group.getMembers(0).getAssignedList())
                .containsExactly(OffsetMessages.name("lines", 0), OffsetMessages.name("lines", 1));
    }

    @Test
    void shouldKeepItsMembersAndItsChargeAcrossAFailover() {
        long empty = log.core.heapBytes();
        send(joining("a"));
        GroupDescription before = log.describe("app");
        long charged = log.core.heapBytes();
        log.lead();

        assertThat(beat("a").data().errorCode()).isZero();
        assertThat(log.describe("app")).isEqualTo(before);
        assertThat(log.core.heapBytes()).isEqualTo(charged).isGreaterThan(empty + 4000);
    }

    @Test
    void shouldLetAnOperatorRemoveMembersResetOffsetsAndDeleteTheGroup() {
        long empty = log.core.heapBytes();
        send(joining("a"));
        send(joining("b"));
        assertThat(log.read((groups, offset) -> groups.shares().use("app", offset))
                        .get())
                .isEqualTo(new GroupUse(GroupUse.Type.CONSUMER, 2));

        assertThat(log.write(groups -> groups.remove(GroupClient.NODE, "app", List.of("a", "b", "c")))
                        .get())
                .map(RemoveMemberResult::hasError)
                .containsExactly(false, false, true);
        assertThat(log.describe("app").getState()).isEqualTo(GroupState.GROUP_STATE_EMPTY);
        assertThat(log.commit("app", "", -1, "lines", 7).get().getResults(0).hasError())
                .isFalse();
        log.write(groups -> groups.delete(GroupClient.NODE, "app")).get();

        assertThat(log.core.heapBytes()).isEqualTo(empty);
    }

    @Test
    void shouldContinueAtOffsetsThatWereRestoredBeforeItExisted() {
        log.commit("app", "", -1, "lines", 7).get();

        assertThat(send(joining("a")).data().errorCode()).isZero();
        assertThat(log.positions("app")).map(CommittedOffset::getOffset).containsExactly(7L);
    }

    @Test
    void shouldStartAtTheBeginningOfANewPartition() {
        send(joining("a"));
        log.resize("lines", 3);

        assertThat(log.positions("app"))
                .map(one -> one.getPartition() + "@" + one.getOffset())
                .containsExactly("2@0");
    }

    @Test
    void shouldTakeSessionTimeoutsFromTheConfigsOfEachGroup() {
        configs.putAll(Map.of("streams.session.timeout.ms", "40000", "consumer.session.timeout.ms", "60000"));
        send(joining("a"));
        log.join("billing", "b", "lines").get();

        log.pass(39_000);
        assertThat(log.describe("app").getMembersCount()).isOne();
        log.pass(20_000);
        assertThat(log.describe("app").getMembersCount()).isZero();
        assertThat(log.describe("billing").getMembersCount()).isOne();
        log.pass(2000);
        assertThat(log.describe("billing").getMembersCount()).isZero();
    }

    @Test
    void shouldRefuseTheNameOfAQueueAndAMalformedTopology() {
        assertThat(send(joining("a").setGroupId("jobs")).data().errorMessage()).contains("is a queue");

        var request = joining("a");
        request.topology()
                .subtopologies()
                .getFirst()
                .copartitionGroups()
                .add(new CopartitionGroup().setSourceTopics(List.of((short) 9)));
        assertThat(send(request).data().errorCode()).isEqualTo(Errors.STREAMS_INVALID_TOPOLOGY.code());
        assertThat(log.endOffset).isZero();
    }

    @Test
    void shouldRefuseATopologyWhoseTasksExceedTheMemory() {
        lead(new StateMemory(1 << 20));
        log.resize("lines", 10_000);

        assertThat(send(joining("a")).data().errorCode()).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED.code());
    }

    @Test
    void shouldKeepNoMoreOffsetsOfTasksThanThereAreTasks() {
        send(joining("a"));
        send(joining("a")
                .setTaskOffsets(IntStream.range(0, 1000)
                        .mapToObj(task -> new TaskOffset().setSubtopologyId("0").setPartition(task))
                        .toList()));

        assertThat(log.read((groups, offset) -> groups.streams().describe("app", offset))
                        .get()
                        .members()
                        .getFirst()
                        .taskOffsets())
                .hasSize(2);
    }

    private static StreamsGroupHeartbeatRequestData joining(String member) {
        var part = new Subtopology().setSubtopologyId("0").setSourceTopics(List.of("lines"));
        return new StreamsGroupHeartbeatRequestData()
                .setGroupId("app")
                .setMemberId(member)
                .setProcessId(member)
                .setRebalanceTimeoutMs(60_000)
                .setTopology(new Topology().setSubtopologies(List.of(part)))
                .setActiveTasks(List.of())
                .setStandbyTasks(List.of())
                .setWarmupTasks(List.of());
    }

    private StreamsGroups.Heartbeat beat(String member) {
        return send(new StreamsGroupHeartbeatRequestData()
                .setGroupId("app")
                .setMemberId(member)
                .setMemberEpoch(epochs.get(member)));
    }

    private StreamsGroups.Heartbeat send(StreamsGroupHeartbeatRequestData request) {
        var result =
                log.write(groups -> groups.streams().heartbeat(CALLER, request)).get();
        epochs.put(request.memberId(), result.data().memberEpoch());
        return result;
    }
}
