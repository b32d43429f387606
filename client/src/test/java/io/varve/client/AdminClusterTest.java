// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.client.PartitionQuery.Condition;
import io.varve.client.errors.LeaderNotAvailableException;
import io.varve.client.errors.UnknownTopicOrPartitionException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class AdminClusterTest extends NodeFixture {
    private static final TopicPartition T0 = TopicPartition.of("t", 0);
    private static final TopicPartition T1 = TopicPartition.of("t", 1);
    private final AdminCluster admin = client.admin().cluster();

    @BeforeEach
    void start() {
        node.createTopic("t", 2);
    }

    @Test
    void shouldNotRetryAnUnknownTopicUntilTheRequestTimeout() {
        assertThatThrownBy(() -> admin.explainTopic("none").join())
                .cause()
                .hasMessageContaining("no topic none")
                .hasMessageNotContaining("gave up");
    }

    @Test
    void shouldReportHealthAndProblems() {
        assertThat(admin.describeHealth().join().isHealthy()).isTrue();
        node.cluster.elect("t", 1, 0);
        ClusterHealth health = admin.describeHealth().join();
        assertThat(health.isHealthy()).isFalse();
        assertThat(health.partitions().offline()).isEqualTo(1);
        assertThat(health.quorum().reachableVoters())
                .as("the quorum's leader could not be asked")
                .isEmpty();
        assertThat(health.quorum().maxLag()).isEmpty();
        assertThat(health.problems())
                .containsExactly(new ClusterHealth.Problem(
                        "LEADER_NOT_AVAILABLE", "", "", Optional.of(Duration.ofMillis(1500)), 1, ""));
    }

    @Test
    void shouldLeaveOutWhatTheQuorumsLeaderDoesNotKnow() {
        QuorumDescription quorum = admin.describeMetadataQuorum().join();
        assertThat(quorum.members())
                .extracting(QuorumDescription.Member::role)
                .containsExactly(QuorumDescription.Role.LEADER, QuorumDescription.Role.FOLLOWER);
        QuorumDescription.Member lost = quorum.members().get(1);
        assertThat(lost.state()).isEqualTo(QuorumDescription.State.UNREACHABLE);
        assertThat(lost.matchIndex()).isEmpty();
        assertThat(lost.lastContact()).contains(Duration.ofMinutes(1));
    }

    @Test
    void shouldDescribeNodesAndTheirDisks() {
        List<NodeDescription> nodes = admin.describeNodes().join();
        assertThat(nodes).extracting(NodeDescription::controller).containsExactly(true, false);
        assertThat(nodes).extracting(n -> n.node().fenced()).containsExactly(false, true);
        assertThat(nodes)
                .extracting(NodeDescription::status)
                .containsExactly(NodeDescription.Status.ALIVE, NodeDescription.Status.FENCED);
        assertThat(nodes.get(0).partitions().led()).isEqualTo(2);
        assertThat(nodes.get(0).disk())
                .hasValueSatisfying(
                        disk -> assertThat(disk.status()).isEqualTo(NodeDescription.DiskStatus.NEARLY_FULL));
        assertThat(nodes.get(1).disk()).isEmpty();
    }

    @Test
    void shouldFindPartitionsOnAllPages() {
        node.cluster.elect("t", 1, 0);
        assertThat(admin.findPartitions(PartitionQuery.ALL).join().all())
                .extracting(PartitionListing::partition)
                .containsExactly(T0, T1);
        assertThat(admin.findPartitions(PartitionQuery.ALL.where(Condition.OFFLINE))
                        .join()
                        .all())
                .extracting(PartitionListing::partition, PartitionListing::status)
                .containsExactly(tuple(T1, PartitionListing.Status.OFFLINE));
        assertThat(admin.findPartitions(PartitionQuery.ALL.ledBy(1)).join().all())
                .extracting(PartitionListing::partition)
                .containsExactly(T0);
    }

    @Test
    void shouldReportAnUnknownTopicInAPartitionQuery() {
        Listed<PartitionListing> partitions =
                admin.findPartitions(PartitionQuery.ALL.ofTopics("t", "nope")).join();
        assertThat(partitions.found()).hasSize(2);
        assertThat(partitions.errors()).hasOnlyElementsOfType(UnknownTopicOrPartitionException.class);
        assertThatThrownBy(partitions::all).isInstanceOf(UnknownTopicOrPartitionException.class);
    }

    @Test
    void shouldDescribeReplicasAlsoWithoutALeader() {
        ReplicationDescription led = admin.describeReplication(T0).join();
        assertThat(led.leader())
                .hasValueSatisfying(
                        view -> assertThat(view.offsets().highWatermark()).isEqualTo(7));
        assertThat(led.replicas())
                .extracting(ReplicationDescription.Replica::session)
                .containsExactly(ReplicationDescription.Session.LEADER);
        node.cluster.elect("t", 0, 0);
        ReplicationDescription offline = admin.describeReplication(T0).join();
        assertThat(offline.leader()).isEmpty();
        assertThat(offline.error()).containsInstanceOf(LeaderNotAvailableException.class);
        assertThatThrownBy(() ->
                        admin.describeReplication(TopicPartition.of("nope", 0)).join())
                .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
    }

    @Test
    void shouldElectPreferredLeadersAndOthers() {
        assertThat(admin.transferLeaders(Map.of(T0, 2)).join())
                .extracting(ElectionResult::leader)
                .containsExactly(2);
        assertThat(admin.electPreferredLeaders(List.of()).join())
                .as("none named, none elected")
                .isEmpty();
        assertThat(admin.electPreferredLeaders(List.of(TopicPartition.of("nope", 0)))
                        .join()
                        .get(0)
                        .error())
                .containsInstanceOf(UnknownTopicOrPartitionException.class);
        assertThat(admin.electPreferredLeaders().join())
                .extracting(ElectionResult::partition)
                .containsExactly(T0);
    }
}
