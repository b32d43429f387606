// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.admin.NodeListings;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.inspection.NodeSurvey;
import io.varve.broker.inspection.QuorumDescriptions;
import io.varve.metadata.LeaderInfo;
import io.varve.metadata.QuorumState;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.machine.Generations;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.NodeDiskStatus;
import io.varve.proto.v1.NodeStatus;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HealthCheckTest {

    private static final List<Integer> ALL = List.of(1, 2, 3);
    private static final QuorumState GOOD = quorum(1, 10, 12);

    private final AtomicLong nowNanos = new AtomicLong();
    private MetadataImage image = MetadataImage.EMPTY;
    private final FencedNodeTracker absences = new FencedNodeTracker(() -> image, nowNanos::get);

    private final Map<Integer, InspectDiskResponse> disks = new TreeMap<>();

    @Test
    void shouldFindNothingWrongWithAClusterThatIsWhole() {
        become(whole());

        DescribeClusterResponse answer = describe(GOOD);

        assertThat(answer.getHealthy()).isTrue();
        assertThat(answer.getProblemsList()).isEmpty();
        assertThat(answer.getAliveNodesList()).containsExactly(1, 2, 3);
        assertThat(answer.getQuorum().getReachableVoters()).isEqualTo(3);
        assertThat(answer.getPartitions().getTotal()).isEqualTo(2);
        assertThat(answer.getPartitions().getTopics()).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"DISK_FILLING", "SCRUB_OVERDUE", "HEALING", "SCHEMAS_STALE"})
    void shouldReportANoticeSoThatNoOlderNodeTakesItForAProblem(HealthReason reason) {
        become(whole());
        var report = InspectDiskResponse.newBuilder().setDisk(NodeDisk.getDefaultInstance());
        NodeProblems.addWarning(report, 2, reason, "something needs attention");
        disks.put(2, report.build());

        DescribeClusterResponse answer = describe(GOOD);

        assertThat(report.getProblemsList())
                .as("what a node that does not know the reason takes for problems")
                .isEmpty();
        assertThat(answer.getHealthy()).isTrue();
        assertThat(answer.getNoticesList())
                .extracting(ClusterProblem::getReason, ClusterProblem::getSubject, ClusterProblem::getMessage)
                .containsExactly(tuple(reason.name(), "broker=2", "node 2: something needs attention"));
    }

    @Test
    void shouldForgetADamagedReplicaWhoseTopicIsDeleted() {
        TestImage cluster = whole();
        var damaged = List.of(new ReplicaId(TestImage.topicId("orders"), 0));
        become(cluster.plus(new MetadataRecord.BrokerRecord(
                cluster.get().broker(2).orElseThrow().damaged(damaged))));
        assertThat(describe(GOOD).getProblemsList())
                .extracting(ClusterProblem::getReason)
                .contains("REPLICA_DAMAGED");

        become(cluster.plus(new MetadataRecord.TopicRemovedRecord(TestImage.topicId("orders"))));

        assertThat(describe(GOOD).getProblemsList()).isEmpty();
    }

    @Test
    void shouldAskForMoreVotersOnlyAfterAForcedRecovery() {
        MetadataImage recovered = Generations.next(whole().get());

        assertThat(PendingChangeNotices.ofRecoveredQuorum(recovered, Set.of(1)))
                .map(notice -> notice.getNextStep())
                .contains("`varve quorum add 2`");
        assertThat(PendingChangeNotices.ofRecoveredQuorum(recovered, Set.copyOf(ALL)))
                .isEmpty();
        assertThat(PendingChangeNotices.ofRecoveredQuorum(whole().get(), Set.of(1)))
                .isEmpty();
    }

    @Test
    void shouldTellWhichNodeIsDownSinceWhenAndWhatItAffects() {
        become(whole());
        become(whole().node(3, true).partition("orders", 1, ALL, List.of(1, 2)));
        nowNanos.set(41_000_000_000L);

        DescribeClusterResponse answer = describe(quorum(1, 10, 41_000));

        assertThat(answer.getHealthy()).isFalse();
        assertThat(answer.getFencedNodesList()).containsExactly(3);
        ClusterProblem down = answer.getProblems(0);
        assertThat(down.getReason()).isEqualTo("BROKER_DOWN");
        assertThat(down.getSubject()).isEqualTo("broker=3");
        assertThat(down.getSinceMs()).isEqualTo(41_000);
        assertThat(down.getAffectedPartitions()).isEqualTo(3);
        assertThat(answer.getProblemsList())
                .extracting(ClusterProblem::getReason)
                .containsExactly("BROKER_DOWN", "UNDER_REPLICATED");
        assertThat(answer.getProblems(1).getNextStep()).contains("bring node 3 back");
        assertThat(answer.getQuorum().getReachableVoters()).isEqualTo(2);
    }

    @Test
    void shouldTellToStartANodeOnlyIfItMayNotRun() {
        become(whole().node(1, true).node(2, true).node(3, true));
        disks.put(1, disk(NodeDiskStatus.NODE_DISK_STATUS_OK, ""));
        disks.put(2, disk(NodeDiskStatus.NODE_DISK_STATUS_OK, ""));

        DescribeClusterResponse answer = describe(quorum(1, 10, 41_000));

        assertThat(answer.getProblemsList())
                .filteredOn(problem -> problem.getReason().equals("BROKER_DOWN"))
                .extracting(ClusterProblem::getNextStep)
                .satisfiesExactly(
                        // Nodes 1 and 2 answer the probe, and node 3 does not.
                        next -> assertThat(next).doesNotContain("start"),
                        next -> assertThat(next).doesNotContain("start"),
                        next -> assertThat(next).startsWith("node 3 may be running"));
    }

    @Test
    void shouldTellOfEachPartitionInEveryWayThatItIsUnwell() {
        become(new TestImage()
                .nodes(1, 2, 3)
                .topic("orders")
                .partition("orders", 0, ALL, List.of())
                .partition("orders", 2, ALL, List.of(2)));

        DescribeClusterResponse answer = describe(GOOD);

        assertThat(answer.getProblemsList())
                .extracting(ClusterProblem::getReason, ClusterProblem::getAffectedPartitions)
                .containsExactly(
                        tuple("LEADER_NOT_AVAILABLE", 1),
                        tuple("NOT_ENOUGH_REPLICAS", 2),
                        tuple("UNDER_REPLICATED", 2));
        assertThat(answer.getPartitions().getNotPreferredLeader()).isEqualTo(1);
    }

    @Test
    void shouldTellThatTheQuorumHasNoLeader() {
        become(whole());

        DescribeClusterResponse answer = describe(
                new QuorumState(new LeaderInfo(0, 4, false), 10, 0, List.of(voter(1, -1), voter(2, -1), voter(3, -1))));

        assertThat(answer.getProblems(0).getReason()).isEqualTo("QUORUM_UNAVAILABLE");
        assertThat(answer.getControllerId()).isZero();
    }

    @Test
    void shouldTellOfAVoterThatIsDeafAlthoughItsNodeLives() {
        become(whole());

        DescribeClusterResponse answer = describe(quorum(1, 10, 9_000));

        assertThat(answer.getProblemsList()).singleElement().satisfies(problem -> {
            assertThat(problem.getReason()).isEqualTo("VOTER_UNREACHABLE");
            assertThat(problem.getSubject()).isEqualTo("broker=3");
        });
    }

    @Test
    void shouldForgetTheAbsenceOfANodeThatIsBack() {
        become(whole().node(2, true));
        nowNanos.set(5_000_000_000L);
        become(whole());
        become(whole().node(2, true));

        assertThat(absences.longestMillis(List.of(2))).isZero();
        assertThat(absences.longestMillis(List.of(1))).isEqualTo(-1);
    }

    @Test
    void shouldCountWhatEachNodeLeadsAndHolds() {
        become(whole().node(3, true));

        var nodes = NodeListings.list(image, "public", Set.of(1, 2), disks);

        assertThat(nodes.getNodes(0).getLeaders()).isEqualTo(1);
        assertThat(nodes.getNodes(0).getReplicas()).isEqualTo(2);
        assertThat(nodes.getNodes(0).getHost()).isEqualTo("host-1");
        assertThat(nodes.getNodes(0).getVoter()).isTrue();
        assertThat(nodes.getNodes(2).getVoter()).isFalse();
        assertThat(nodes.getNodes(2).getStatus()).isEqualTo(NodeStatus.NODE_STATUS_FENCED);
        assertThat(NodeListings.list(image, "other", Set.of(), disks)
                        .getNodes(0)
                        .getPort())
                .isZero();
    }

    @Test
    void shouldTellWhichDiskIsFullWithItsDirectoryAndBytes() {
        become(whole());
        disks.put(1, disk(NodeDiskStatus.NODE_DISK_STATUS_OK, ""));
        disks.put(
                2, disk(NodeDiskStatus.NODE_DISK_STATUS_NEARLY_FULL, "node 2: the disk of /data has 1500 bytes free"));
        disks.put(3, disk(NodeDiskStatus.NODE_DISK_STATUS_FULL, "node 3: the disk of /data has 5 bytes free"));

        assertThat(describe(GOOD).getProblemsList())
                .extracting(ClusterProblem::getReason, ClusterProblem::getSubject, ClusterProblem::getMessage)
                .containsExactly(
                        tuple("DISK_NEARLY_FULL", "broker=2", "node 2: the disk of /data has 1500 bytes free"),
                        tuple("DISK_FULL", "broker=3", "node 3: the disk of /data has 5 bytes free"));
        assertThat(NodeListings.list(image, "public", Set.of(), disks)
                        .getNodes(2)
                        .getDisk()
                        .getStatus())
                .isEqualTo(NodeDiskStatus.NODE_DISK_STATUS_FULL);
    }

    /** A cluster that gets a listener node by node is well all the time. */
    @Test
    void shouldMentionANodeWithoutAListenerThatOthersHave() {
        become(whole().node(4, false, "public", "kafka"));

        DescribeClusterResponse answer = describe(GOOD);

        assertThat(answer.getHealthy()).isTrue();
        assertThat(answer.getProblemsList()).isEmpty();
        assertThat(answer.getNoticesList())
                .extracting(
                        ClusterProblem::getReason, ClusterProblem::getSubject, ClusterProblem::getAffectedPartitions)
                .containsExactly(
                        tuple("LISTENER_MISSING", "broker=1", 1),
                        tuple("LISTENER_MISSING", "broker=2", 1),
                        tuple("LISTENER_MISSING", "broker=3", 0));
        assertThat(answer.getNotices(0).getMessage())
                .startsWith("node 1 has no listener kafka, although other nodes do");
    }

    private static InspectDiskResponse disk(NodeDiskStatus status, String message) {
        return InspectDiskResponse.newBuilder()
                .setDisk(NodeDisk.newBuilder().setStatus(status).setMessage(message))
                .build();
    }

    private static TestImage whole() {
        return new TestImage()
                .nodes(1, 2, 3)
                .topic("orders")
                .partition("orders", 1, ALL, ALL)
                .partition("orders", 2, List.of(2, 3, 1), ALL);
    }

    private void become(TestImage next) {
        image = next.get();
        absences.imageChanged();
    }

    private DescribeClusterResponse describe(QuorumState quorum) {
        Map<Integer, InspectDiskResponse> reports = new TreeMap<>(disks);
        image.brokers().values().stream()
                .filter(node -> !node.fenced())
                .forEach(node -> reports.putIfAbsent(node.id(), InspectDiskResponse.getDefaultInstance()));
        return new HealthCheck(
                        new ClusterSnapshot(
                                image,
                                Set.copyOf(ALL),
                                QuorumDescriptions.describe(quorum, image),
                                new NodeSurvey(1, reports, Map.of()),
                                true,
                                System.currentTimeMillis()),
                        absences)
                .describe("cluster");
    }

    private static QuorumState quorum(int leader, long secondMillis, long thirdMillis) {
        return new QuorumState(
                new LeaderInfo(leader, 4, leader == 1),
                10,
                0,
                List.of(voter(1, 0), voter(2, secondMillis), voter(3, thirdMillis)));
    }

    private static QuorumState.Voter voter(int id, long contactMillis) {
        return new QuorumState.Voter(id, "host-" + id + ":7173", 10, 0, contactMillis);
    }
}
