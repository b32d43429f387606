// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A wrong argument gets Kafka's error, in the field where Kafka's clients look for it. */
@Timeout(60)
class RefusedArgumentsTest {
    @AutoClose
    private static final TestListener LISTENER = new TestListener();

    @BeforeAll
    static void start() {
        LISTENER.node.topics("orders").withGroups();
    }

    @Test
    void shouldTellAConsumerWhichAssignorsExist() throws IOException {
        var request = new ConsumerGroupHeartbeatRequestData()
                .setGroupId("g")
                .setMemberId("m")
                .setMemberEpoch(1)
                .setServerAssignor("sticky");

        assertThat(((ConsumerGroupHeartbeatResponseData)
                                LISTENER.ask(1, request).data())
                        .errorMessage())
                .contains("sticky", "uniform, range");
    }

    @Test
    void shouldReportAnUnknownGroupForEachLeavingMember() throws IOException {
        var request = new LeaveGroupRequestData()
                .setGroupId("missing")
                .setMembers(List.of(new LeaveGroupRequestData.MemberIdentity().setMemberId("m")));

        var response = (LeaveGroupResponseData) LISTENER.ask(5, request).data();

        assertThat(response.errorCode()).isZero();
        assertThat(response.members())
                .extracting(member -> Errors.forCode(member.errorCode()))
                .containsExactly(Errors.UNKNOWN_MEMBER_ID);
        assertThat(LISTENER.ask(2, request.setMembers(List.of()).setMemberId("m"))
                        .errorCounts())
                .containsOnlyKeys(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void shouldDeleteOnlyTheOffsetsOfPartitionsThatExist() throws Exception {
        var existing = new TopicPartition("orders", 0);
        var unknown = List.of(new TopicPartition("orders", 99), new TopicPartition("missing", 0));
        try (Admin admin = LISTENER.admin()) {
            admin.alterConsumerGroupOffsets("billing", Map.of(existing, new OffsetAndMetadata(1)))
                    .all()
                    .get();

            var deleted = admin.deleteConsumerGroupOffsets("billing", Set.of(existing, unknown.get(0), unknown.get(1)));

            deleted.partitionResult(existing).get();
            assertThat(unknown)
                    .allSatisfy(partition -> assertThatThrownBy(deleted.partitionResult(partition)::get)
                            .hasCauseInstanceOf(UnknownTopicOrPartitionException.class));
        }
    }

    @ParameterizedTest
    @CsvSource({"6, -3", "7, -4", "8, -5", "10, -6", "11, -7"})
    void shouldRefuseAPositionThatIsNewerThanTheRequestsVersion(int version, long position) throws IOException {
        var partition = new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(position);
        var request = new ListOffsetsRequestData()
                .setTopics(List.of(new ListOffsetsRequestData.ListOffsetsTopic()
                        .setName("orders")
                        .setPartitions(List.of(partition))));

        assertThat(LISTENER.ask(version, request).errorCounts()).containsOnlyKeys(Errors.UNSUPPORTED_VERSION);
        partition.setTimestamp(position + 1);
        assertThat(LISTENER.ask(version, request).errorCounts()).doesNotContainKey(Errors.UNSUPPORTED_VERSION);
    }

    @Test
    void shouldRefuseToDescribeAUserTwice() throws IOException {
        var user = new DescribeUserScramCredentialsRequestData.UserName().setName("app");

        assertThat(LISTENER.ask(0, new DescribeUserScramCredentialsRequestData().setUsers(List.of(user, user)))
                        .errorCounts())
                .isEqualTo(Map.of(Errors.DUPLICATE_RESOURCE, 1));
    }
}
