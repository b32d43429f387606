// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import static io.varve.client.fake.Replies.reply;
import static io.varve.client.fake.Replies.unknownTopic;

import io.grpc.stub.StreamObserver;
import io.varve.client.fake.FakeCluster.FakeTopic;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribePartitionRequest;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.DescribeQuorumRequest;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.ElectionResult;
import io.varve.proto.v1.ElectionType;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.ListNodesRequest;
import io.varve.proto.v1.ListNodesResponse;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.ListPartitionsResponse;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.NodeDiskStatus;
import io.varve.proto.v1.NodeStatus;
import io.varve.proto.v1.PartitionElection;
import io.varve.proto.v1.PartitionFilter;
import io.varve.proto.v1.PartitionListing;
import io.varve.proto.v1.QuorumMemberState;
import io.varve.proto.v1.QuorumRole;
import io.varve.proto.v1.ReplicaSession;
import java.util.ArrayList;
import java.util.List;

/** The fake node's cluster service: node 1 is the controller, and partitions prefer it as their leader. */
final class FakeOperations extends ClusterServiceGrpc.ClusterServiceImplBase {
    private final FakeNode node;

    FakeOperations(FakeNode node) {
        this.node = node;
    }

    @Override
    public void describeCluster(DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> answer) {
        DescribeClusterResponse.Builder response = DescribeClusterResponse.newBuilder()
                .setClusterId("fake-cluster")
                .setControllerId(1)
                .addAliveNodes(1);
        response.getQuorumBuilder().setLeader(1).setTerm(3).setVoters(3); // the leader could not be asked
        int offline =
                (int) partitions().stream().filter(p -> p.getLeader() == 0).count();
        response.getPartitionsBuilder().setTotal(partitions().size()).setOffline(offline);
        if (offline > 0) {
            response.addProblemsBuilder()
                    .setReason("LEADER_NOT_AVAILABLE")
                    .setAffectedPartitions(offline)
                    .setSinceMs(1500);
        }
        reply(answer, response.setHealthy(offline == 0).build());
    }

    @Override
    public void describeQuorum(DescribeQuorumRequest request, StreamObserver<DescribeQuorumResponse> answer) {
        DescribeQuorumResponse.Builder response =
                DescribeQuorumResponse.newBuilder().setLeader(1).setTerm(3).setCommitIndex(40);
        response.addMembersBuilder()
                .setNodeId(1)
                .setRole(QuorumRole.QUORUM_ROLE_LEADER)
                .setState(QuorumMemberState.QUORUM_MEMBER_STATE_REACHABLE)
                .setMatchIndex(40);
        response.addMembersBuilder()
                .setNodeId(2)
                .setRole(QuorumRole.QUORUM_ROLE_FOLLOWER)
                .setState(QuorumMemberState.QUORUM_MEMBER_STATE_UNREACHABLE)
                .setMatchIndex(-1)
                .setLag(-1)
                .setLastContactMs(60_000);
        reply(answer, response.build());
    }

    @Override
    public void listNodes(ListNodesRequest request, StreamObserver<ListNodesResponse> answer) {
        ListNodesResponse.Builder response = ListNodesResponse.newBuilder().setControllerId(1);
        response.addNodesBuilder()
                .setId(1)
                .setHost("localhost")
                .setPort(node.port())
                .setStatus(NodeStatus.NODE_STATUS_ALIVE)
                .setLeaders(partitions().size())
                .setDisk(NodeDisk.newBuilder()
                        .setStatus(NodeDiskStatus.NODE_DISK_STATUS_NEARLY_FULL)
                        .setFreeBytes(5));
        response.addNodesBuilder().setId(2).setStatus(NodeStatus.NODE_STATUS_FENCED);
        reply(answer, response.build());
    }

    /** Returns one partition per page. */
    @Override
    public void listPartitions(ListPartitionsRequest request, StreamObserver<ListPartitionsResponse> answer) {
        ListPartitionsResponse.Builder response = ListPartitionsResponse.newBuilder();
        request.getTopicsList().stream()
                .filter(topic -> node.topic(topic) == null)
                .forEach(topic -> response.addErrors(unknownTopic(topic)));
        List<PartitionListing> found = partitions().stream()
                .filter(p ->
                        request.getTopicsCount() == 0 || request.getTopicsList().contains(p.getTopic()))
                .filter(p -> request.getLeader() == 0 || request.getLeader() == p.getLeader())
                .filter(p -> !request.getFiltersList().contains(PartitionFilter.PARTITION_FILTER_OFFLINE)
                        || p.getLeader() == 0)
                .toList();
        int page = request.getPageToken().isEmpty() ? 0 : Integer.parseInt(request.getPageToken());
        if (page < found.size()) {
            response.addPartitions(found.get(page));
        }
        if (page + 1 < found.size()) {
            response.setNextPageToken(Integer.toString(page + 1));
        }
        reply(answer, response.build());
    }

    @Override
    public void describePartition(DescribePartitionRequest request, StreamObserver<DescribePartitionResponse> answer) {
        DescribePartitionResponse.Builder response = DescribePartitionResponse.newBuilder();
        partitions().stream()
                .filter(p -> p.getTopic().equals(request.getTopic()) && p.getPartition() == request.getPartition())
                .forEach(response::setMetadata);
        if (!response.hasMetadata()) {
            reply(answer, response.setError(unknownTopic(request.getTopic())).build());
            return;
        }
        response.addReplicasBuilder()
                .setNodeId(1)
                .setInSync(true)
                .setSession(ReplicaSession.REPLICA_SESSION_LEADER)
                .setLagMs(-1)
                .setLogEndOffset(7);
        if (response.getMetadata().getLeader() == 0) {
            response.setError(ErrorReasons.error(ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE, "nobody leads"));
        } else {
            response.getLeaderViewBuilder()
                    .setHighWatermark(7)
                    .setStatus("ok")
                    .addEpochsBuilder()
                    .setLeaderEpoch(1);
        }
        reply(answer, response.build());
    }

    @Override
    public void electLeaders(ElectLeadersRequest request, StreamObserver<ElectLeadersResponse> answer) {
        List<PartitionElection> elections = new ArrayList<>(request.getPartitionsList());
        if (elections.isEmpty()) {
            partitions().stream()
                    .filter(p -> p.getLeader() != 1)
                    .forEach(p -> elections.add(PartitionElection.newBuilder()
                            .setTopic(p.getTopic())
                            .setPartition(p.getPartition())
                            .build()));
        }
        ElectLeadersResponse.Builder response = ElectLeadersResponse.newBuilder();
        for (PartitionElection election : elections) {
            int leader = request.getType() == ElectionType.ELECTION_TYPE_TRANSFER ? election.getTarget() : 1;
            ElectionResult.Builder result =
                    response.addResultsBuilder().setTopic(election.getTopic()).setPartition(election.getPartition());
            if (node.topic(election.getTopic()) == null) {
                result.setError(unknownTopic(election.getTopic()));
            } else {
                node.cluster.elect(election.getTopic(), election.getPartition(), leader);
                result.setLeader(leader);
            }
        }
        reply(answer, response.build());
    }

    /** Refuses an unknown topic for the whole call, as a node does. */
    @Override
    public void explain(ExplainRequest request, StreamObserver<ExplainResponse> answer) {
        if (node.topic(request.getTopic()) == null) {
            answer.onError(ErrorReasons.toStatus(unknownTopic(request.getTopic())));
        } else {
            reply(answer, ExplainResponse.getDefaultInstance());
        }
    }

    private List<PartitionListing> partitions() {
        List<PartitionListing> partitions = new ArrayList<>();
        synchronized (node.cluster) {
            for (FakeTopic topic : node.topics()) {
                for (int i = 0; i < topic.logs.size(); i++) {
                    FakeLog log = topic.log(i);
                    partitions.add(PartitionListing.newBuilder()
                            .setTopic(topic.name)
                            .setPartition(i)
                            .setLeader(log.leader)
                            .setLeaderEpoch(log.leaderEpoch)
                            .addReplicas(1)
                            .setStatus(log.leader == 0 ? "offline" : "ok")
                            .build());
                }
            }
        }
        return partitions;
    }
}
