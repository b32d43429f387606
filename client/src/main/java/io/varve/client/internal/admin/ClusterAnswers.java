// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.client.internal.admin.Answers.constant;
import static io.varve.client.internal.admin.Answers.error;
import static io.varve.client.internal.admin.Answers.known;
import static io.varve.client.internal.admin.Answers.time;

import io.varve.client.ClusterHealth;
import io.varve.client.ElectionResult;
import io.varve.client.Explanation;
import io.varve.client.Listed;
import io.varve.client.Node;
import io.varve.client.NodeDescription;
import io.varve.client.PartitionDescription.Offsets;
import io.varve.client.PartitionDescription.ReplicaSets;
import io.varve.client.PartitionListing;
import io.varve.client.QuorumDescription;
import io.varve.client.ReplicationDescription;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.LeaderView;
import io.varve.proto.v1.ListNodesResponse;
import io.varve.proto.v1.ListPartitionsResponse;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.NodeListing;
import io.varve.proto.v1.NodeStatus;
import io.varve.proto.v1.PartitionCounts;
import io.varve.proto.v1.QuorumMember;
import io.varve.proto.v1.QuorumSummary;
import io.varve.proto.v1.ReplicaState;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** Converts the responses of the cluster service to the types of the public API. */
final class ClusterAnswers {
    private ClusterAnswers() {}

    static ClusterHealth health(DescribeClusterResponse cluster) {
        QuorumSummary quorum = cluster.getQuorum();
        boolean asked = quorum.getReachableVoters() > 0;
        PartitionCounts partitions = cluster.getPartitions();
        return new ClusterHealth(
                cluster.getClusterId(),
                cluster.getControllerId(),
                cluster.getAliveNodesList(),
                cluster.getFencedNodesList(),
                new ClusterHealth.Quorum(
                        quorum.getLeader(),
                        quorum.getTerm(),
                        quorum.getVoters(),
                        asked ? OptionalInt.of(quorum.getReachableVoters()) : OptionalInt.empty(),
                        asked ? OptionalLong.of(quorum.getMaxLag()) : OptionalLong.empty()),
                new ClusterHealth.Partitions(
                        partitions.getTopics(),
                        partitions.getTotal(),
                        partitions.getOffline(),
                        partitions.getUnderMinIsr(),
                        partitions.getUnderReplicated(),
                        partitions.getNotPreferredLeader()),
                cluster.getProblemsList().stream().map(ClusterAnswers::problem).toList());
    }

    private static ClusterHealth.Problem problem(ClusterProblem problem) {
        return new ClusterHealth.Problem(
                problem.getReason(),
                problem.getSubject(),
                problem.getMessage(),
                time(problem.getSinceMs()),
                problem.getAffectedPartitions(),
                problem.getNextStep());
    }

    static Explanation explanation(ExplainResponse answer) {
        return new Explanation(
                answer.getSummary(),
                answer.getProblemsList().stream().map(ClusterAnswers::problem).toList(),
                answer.getNoticesList().stream().map(ClusterAnswers::problem).toList());
    }

    static QuorumDescription quorum(DescribeQuorumResponse quorum) {
        return new QuorumDescription(
                quorum.getLeader(),
                quorum.getTerm(),
                quorum.getCommitIndex(),
                quorum.getSnapshotIndex(),
                quorum.getMembersList().stream().map(ClusterAnswers::member).toList(),
                error(quorum.hasError(), quorum.getError()));
    }

    private static QuorumDescription.Member member(QuorumMember member) {
        return new QuorumDescription.Member(
                member.getNodeId(),
                constant(QuorumDescription.Role.class, "QUORUM_ROLE_", member.getRole()),
                constant(QuorumDescription.State.class, "QUORUM_MEMBER_STATE_", member.getState()),
                member.getAddress(),
                known(member.getMatchIndex()),
                known(member.getLag()),
                time(member.getLastContactMs()));
    }

    static List<NodeDescription> nodes(ListNodesResponse answer) {
        return answer.getNodesList().stream()
                .map(node -> node(node, node.getId() == answer.getControllerId()))
                .toList();
    }

    private static NodeDescription node(NodeListing node, boolean controller) {
        boolean fenced = node.getStatus() == NodeStatus.NODE_STATUS_FENCED
                || node.getStatus() == NodeStatus.NODE_STATUS_DIRECTORY_OFFLINE;
        return new NodeDescription(
                new Node(node.getId(), node.getHost(), node.getPort(), node.getRack(), fenced),
                constant(NodeDescription.Status.class, "NODE_STATUS_", node.getStatus()),
                controller,
                node.getVoter(),
                node.getBrokerEpoch(),
                node.getDirectoryId(),
                new NodeDescription.Partitions(node.getLeaders(), node.getReplicas(), node.getInSyncReplicas()),
                node.hasDisk() ? Optional.of(disk(node.getDisk())) : Optional.empty());
    }

    private static NodeDescription.Disk disk(NodeDisk disk) {
        return new NodeDescription.Disk(
                disk.getDirectory(),
                constant(NodeDescription.DiskStatus.class, "NODE_DISK_STATUS_", disk.getStatus()),
                known(disk.getFreeBytes()),
                disk.getSoftWatermarkBytes(),
                disk.getHardWatermarkBytes(),
                disk.getMessage());
    }

    static Listed<PartitionListing> partitions(ListPartitionsResponse answer) {
        return new Listed<>(
                answer.getPartitionsList().stream()
                        .map(ClusterAnswers::partition)
                        .toList(),
                Answers.errors(answer.getErrorsList()));
    }

    private static PartitionListing partition(io.varve.proto.v1.PartitionListing p) {
        return new PartitionListing(
                TopicPartition.of(p.getTopic(), p.getPartition()),
                p.getLeader(),
                p.getLeaderEpoch(),
                p.getPartitionEpoch(),
                new ReplicaSets(p.getReplicasList(), p.getIsrList(), p.getElrList()),
                p.getMinInsyncReplicas(),
                switch (p.getStatus()) {
                    case "ok" -> PartitionListing.Status.OK;
                    case "under-replicated" -> PartitionListing.Status.UNDER_REPLICATED;
                    case "under-min-isr" -> PartitionListing.Status.UNDER_MIN_ISR;
                    case "offline" -> PartitionListing.Status.OFFLINE;
                    default -> PartitionListing.Status.UNKNOWN;
                });
    }

    static ReplicationDescription replication(DescribePartitionResponse answer) {
        Optional<VarveException> error = error(answer.hasError(), answer.getError());
        if (!answer.hasMetadata() && error.isPresent()) {
            throw error.get();
        }
        return new ReplicationDescription(
                partition(answer.getMetadata()),
                answer.getTopicId(),
                answer.getDurability(),
                answer.hasLeaderView() ? Optional.of(leader(answer.getLeaderView())) : Optional.empty(),
                answer.getReplicasList().stream().map(ClusterAnswers::replica).toList(),
                error);
    }

    private static ReplicationDescription.LeaderView leader(LeaderView view) {
        return new ReplicationDescription.LeaderView(
                view.getNodeId(),
                view.getLeaderEpoch(),
                new Offsets(
                        view.getLogStartOffset(),
                        view.getHighWatermark(),
                        view.getLogEndOffset(),
                        view.getFlushedEndOffset()),
                view.getSizeBytes(),
                view.getStatus(),
                view.getEpochsList().stream()
                        .map(e -> new ReplicationDescription.EpochStart(e.getLeaderEpoch(), e.getStartOffset()))
                        .toList());
    }

    private static ReplicationDescription.Replica replica(ReplicaState replica) {
        return new ReplicationDescription.Replica(
                replica.getNodeId(),
                replica.getInSync(),
                replica.getEligible(),
                replica.getFenced(),
                constant(ReplicationDescription.Session.class, "REPLICA_SESSION_", replica.getSession()),
                new ReplicationDescription.Progress(
                        known(replica.getLogEndOffset()),
                        known(replica.getFlushedEndOffset()),
                        known(replica.getLagRecords()),
                        known(replica.getLagBytes()),
                        time(replica.getLagMs()),
                        time(replica.getCaughtUpMs()),
                        replica.getInFlightBytes()));
    }

    static List<ElectionResult> elections(ElectLeadersResponse answer) {
        return answer.getResultsList().stream()
                .map(result -> new ElectionResult(
                        TopicPartition.of(result.getTopic(), result.getPartition()),
                        result.getLeader(),
                        result.getLeaderEpoch(),
                        error(result.hasError(), result.getError())))
                .toList();
    }
}
