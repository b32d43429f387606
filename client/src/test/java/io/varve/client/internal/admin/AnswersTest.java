// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ConfigValue;
import io.varve.client.DataLossNotice;
import io.varve.client.GroupState;
import io.varve.client.NodeDescription;
import io.varve.client.PartitionQuery;
import io.varve.client.QuorumDescription;
import io.varve.client.ReplicationDescription;
import io.varve.proto.v1.ConfigSource;
import io.varve.proto.v1.NodeDiskStatus;
import io.varve.proto.v1.NodeStatus;
import io.varve.proto.v1.PartitionFilter;
import io.varve.proto.v1.QuorumMemberState;
import io.varve.proto.v1.QuorumRole;
import io.varve.proto.v1.ReplicaSession;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class AnswersTest {
    static Stream<Arguments> enums() {
        return Stream.of(
                Arguments.of(ConfigSource.class, "CONFIG_SOURCE_", ConfigValue.Source.class),
                Arguments.of(io.varve.proto.v1.GroupState.class, "GROUP_STATE_", GroupState.class),
                Arguments.of(NodeStatus.class, "NODE_STATUS_", NodeDescription.Status.class),
                Arguments.of(NodeDiskStatus.class, "NODE_DISK_STATUS_", NodeDescription.DiskStatus.class),
                Arguments.of(QuorumRole.class, "QUORUM_ROLE_", QuorumDescription.Role.class),
                Arguments.of(QuorumMemberState.class, "QUORUM_MEMBER_STATE_", QuorumDescription.State.class),
                Arguments.of(ReplicaSession.class, "REPLICA_SESSION_", ReplicationDescription.Session.class));
    }

    @ParameterizedTest
    @MethodSource("enums")
    <W extends Enum<W>, E extends Enum<E>> void shouldMapEveryProtobufConstant(
            Class<W> wire, String prefix, Class<E> type) {
        List<String> unknown = Arrays.stream(wire.getEnumConstants())
                .filter(value -> value != ConfigSource.CONFIG_SOURCE_GROUP) // The client describes no group configs.
                .filter(value -> Answers.constant(type, prefix, value).name().equals("UNKNOWN"))
                .map(Enum::name)
                .toList();
        assertThat(unknown).containsExactly(prefix + "UNSPECIFIED", "UNRECOGNIZED");
    }

    @Test
    void shouldKeepTheAbandonedOffsetsOfANoticeApartFromItsLostRecords() {
        var notice = io.varve.proto.v1.DataLossNotice.newBuilder()
                .setTopic("t")
                .setKnownLostRecords(3)
                .setAbandonedOffsets(15)
                .build();

        assertThat(RecoveryAnswers.notices(List.of(notice)).getFirst())
                .returns(3L, DataLossNotice::knownLostRecords)
                .returns(15L, DataLossNotice::abandonedOffsets);
    }

    @Test
    void shouldHaveAConditionForEveryPartitionFilter() {
        assertThat(PartitionQuery.Condition.values())
                .extracting(condition -> "PARTITION_FILTER_" + condition)
                .containsExactlyElementsOf(Arrays.stream(PartitionFilter.values())
                        .map(Enum::name)
                        .filter(name -> !name.equals("PARTITION_FILTER_UNSPECIFIED") && !name.equals("UNRECOGNIZED"))
                        .toList());
    }
}
