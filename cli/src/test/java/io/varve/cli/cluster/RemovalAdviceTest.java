// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.NodeCertificate;
import io.varve.proto.v1.NodeListing;
import io.varve.proto.v1.NodeStatus;
import io.varve.proto.v1.QuorumRole;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RemovalAdviceTest {
    @Test
    void shouldKeepTheNumberOfFailuresThatTheQuorumSurvives() {
        assertThat(RemovalAdvice.forVoter(1, nodes(3, 5))).endsWith("varve quorum replace 1 4");
        assertThat(RemovalAdvice.forVoter(1, nodes(4, 4))).endsWith("varve quorum remove 1");
        assertThat(RemovalAdvice.forVoter(1, nodes(3, 3)))
                .contains("start a new node")
                .doesNotContain("quorum remove");
    }

    @Test
    void shouldNameTheCertificateThatKeepsItsAccess() {
        NodeCertificate one = NodeCertificate.newBuilder()
                .setNodeId(1)
                .setPeerTls("strict")
                .setSerial("a1")
                .build();
        assertThat(RemovalAdvice.forCertificate(1, List.of(one)).orElseThrow())
                .contains("Raft")
                .endsWith("varve cert revoke a1");
        assertThat(RemovalAdvice.forCertificate(2, List.of(one)).orElseThrow()).contains("varve cert revoke SERIAL");
        assertThat(RemovalAdvice.forCertificate(
                        1, List.of(one.toBuilder().setPeerTls("plain").build())))
                .isEmpty();
    }

    @Test
    void shouldGiveARecoveryHintWhenVotersCannotChangeWithoutAQuorum() {
        DescribeQuorumResponse.Builder quorum = DescribeQuorumResponse.newBuilder();
        IntStream.rangeClosed(1, 3).forEach(id -> quorum.addMembersBuilder().setNodeId(id));
        quorum.addMembersBuilder().setNodeId(4).setRole(QuorumRole.QUORUM_ROLE_OBSERVER);
        CommandFailure reset = new CommandFailure(ExitStatus.UNAVAILABLE, "NETWORK_EXCEPTION", "Connection reset", "");

        assertThat(VoterChange.noQuorum(quorum.build()).message())
                .contains("2 of the 3 current voters (nodes 1, 2, 3)");
        assertThat(VoterChange.noQuorum(quorum.build()).hint())
                .contains("start the voters", "varve node recover-quorum");
        assertThat(VoterChange.withRecoveryHint(reset).hint())
                .contains("still starting", "#restore-the-metadata-quorum")
                .doesNotContain("recover-quorum");
    }

    private static List<NodeListing> nodes(int voters, int all) {
        return IntStream.rangeClosed(1, all)
                .mapToObj(id -> NodeListing.newBuilder()
                        .setId(id)
                        .setVoter(id <= voters)
                        .setStatus(NodeStatus.NODE_STATUS_ALIVE)
                        .build())
                .toList();
    }
}
