// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.kafka.fixture.TestConnection;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocolCollection;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/** The only member of a group, by the classic protocol, in requests of one age. Confined to one thread. */
final class KafkaMember {
    private static final byte[] SHARE = {1, 2, 3};
    private static final String PROTOCOL = "range";
    private static final String TYPE = "consumer";

    private final TestConnection talk;
    private final int age;
    private final String group;
    private String id = "";
    private int generation;

    /** @param age the version of each request, or the nearest that is served */
    KafkaMember(TestConnection talk, int age) {
        this.talk = talk;
        this.age = age;
        this.group = "age-" + age;
    }

    void joinAndSync() throws IOException {
        JoinGroupResponseData joined = join();
        if (joined.errorCode() == Errors.MEMBER_ID_REQUIRED.code()) {
            id = joined.memberId();
            joined = join();
        }
        assertThat(Errors.forCode(joined.errorCode())).isEqualTo(Errors.NONE);
        assertThat(joined.leader()).isEqualTo(joined.memberId());
        id = joined.memberId();
        generation = joined.generationId();
        SyncGroupResponseData synced = (SyncGroupResponseData) ask(
                        0,
                        5,
                        new SyncGroupRequestData()
                                .setGroupId(group)
                                .setMemberId(id)
                                .setGenerationId(generation)
                                .setProtocolType(TYPE)
                                .setProtocolName(PROTOCOL)
                                .setAssignments(List.of(new SyncGroupRequestAssignment()
                                        .setMemberId(id)
                                        .setAssignment(SHARE))))
                .data();
        assertThat(synced.assignment()).isEqualTo(SHARE);
    }

    private JoinGroupResponseData join() throws IOException {
        JoinGroupRequestProtocolCollection protocols = new JoinGroupRequestProtocolCollection();
        protocols.add(new JoinGroupRequestProtocol().setName(PROTOCOL).setMetadata(SHARE));
        JoinGroupRequestData request = new JoinGroupRequestData()
                .setGroupId(group)
                .setMemberId(id)
                .setSessionTimeoutMs(10_000)
                .setRebalanceTimeoutMs(10_000)
                .setProtocolType(TYPE)
                .setProtocols(protocols);
        return (JoinGroupResponseData) ask(0, 9, request).data();
    }

    void beat() throws IOException {
        none(ask(
                0,
                4,
                new HeartbeatRequestData().setGroupId(group).setMemberId(id).setGenerationId(generation)));
    }

    void commit(String topic, Uuid topicId, long offset) throws IOException {
        none(ask(
                2,
                10,
                new OffsetCommitRequestData()
                        .setGroupId(group)
                        .setMemberId(id)
                        .setGenerationIdOrMemberEpoch(generation)
                        .setTopics(List.of(new OffsetCommitRequestTopic()
                                .setName(topic)
                                .setTopicId(topicId)
                                .setPartitions(List.of(new OffsetCommitRequestPartition()
                                        .setPartitionIndex(0)
                                        .setCommittedOffset(offset)))))));
    }

    long committed(String topic, Uuid topicId) throws IOException {
        List<Integer> first = List.of(0);
        OffsetFetchRequestData request = age < 8
                ? new OffsetFetchRequestData()
                        .setGroupId(group)
                        .setTopics(List.of(
                                new OffsetFetchRequestTopic().setName(topic).setPartitionIndexes(first)))
                : new OffsetFetchRequestData()
                        .setGroups(List.of(new OffsetFetchRequestGroup()
                                .setGroupId(group)
                                .setTopics(List.of(new OffsetFetchRequestTopics()
                                        .setName(topic)
                                        .setTopicId(topicId)
                                        .setPartitionIndexes(first)))));
        OffsetFetchResponseData answer =
                (OffsetFetchResponseData) ask(1, 10, request).data();
        return age < 8
                ? answer.topics().get(0).partitions().get(0).committedOffset()
                : answer.groups().get(0).topics().get(0).partitions().get(0).committedOffset();
    }

    void leave() throws IOException {
        none(ask(
                0,
                5,
                age < 3
                        ? new LeaveGroupRequestData().setGroupId(group).setMemberId(id)
                        : new LeaveGroupRequestData()
                                .setGroupId(group)
                                .setMembers(List.of(new MemberIdentity().setMemberId(id)))));
    }

    private AbstractResponse ask(int oldest, int newest, ApiMessage request) throws IOException {
        return talk.ask((short) Math.min(newest, Math.max(oldest, age)), request);
    }

    private static void none(AbstractResponse answer) {
        ApiKeys key = answer.apiKey();
        assertThat(answer.errorCounts().keySet()).as("%s: %s", key, answer).containsOnly(Errors.NONE);
    }
}
