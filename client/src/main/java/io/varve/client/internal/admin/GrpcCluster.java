// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import io.varve.client.AdminCluster;
import io.varve.client.ClusterHealth;
import io.varve.client.DataLossNotice;
import io.varve.client.ElectionResult;
import io.varve.client.Explanation;
import io.varve.client.Listed;
import io.varve.client.NodeDescription;
import io.varve.client.PartitionListing;
import io.varve.client.PartitionQuery;
import io.varve.client.QuorumDescription;
import io.varve.client.RecoveryPlan;
import io.varve.client.ReplicationDescription;
import io.varve.client.TopicPartition;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.messages.ClusterMessages;
import io.varve.proto.v1.AcknowledgeDataLossRequest;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.ElectionType;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ListNodesResponse;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.ListPartitionsResponse;
import io.varve.proto.v1.PartitionFilter;
import io.varve.proto.v1.RaiseFeatureLevelResponse;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** {@link AdminCluster} over the cluster service. <i>Thread-safe.</i> */
final class GrpcCluster implements AdminCluster {
    private final ClientContext context;
    private final ClusterMessages messages;

    GrpcCluster(ClientContext context) {
        this.context = context;
        this.messages = new ClusterMessages(context);
    }

    @Override
    public CompletableFuture<ClusterHealth> describeHealth() {
        return context.toUser(messages.describe(), ClusterAnswers::health);
    }

    @Override
    public CompletableFuture<QuorumDescription> describeMetadataQuorum() {
        return context.toUser(messages.describeQuorum(), ClusterAnswers::quorum);
    }

    @Override
    public CompletableFuture<List<NodeDescription>> describeNodes() {
        return context.toUser(messages.listNodes(), ClusterAnswers::nodes);
    }

    @Override
    public CompletableFuture<Listed<PartitionListing>> findPartitions(PartitionQuery query) {
        ListPartitionsRequest request = ListPartitionsRequest.newBuilder()
                .addAllTopics(query.topics())
                .addAllFilters(query.conditions().stream()
                        .map(condition -> PartitionFilter.valueOf("PARTITION_FILTER_" + condition.name()))
                        .toList())
                .setLeader(query.leader())
                .setNodeId(query.replica())
                .setIncludeInternal(query.includeInternal())
                .build();
        return context.toUser(messages.listPartitions(request), ClusterAnswers::partitions);
    }

    @Override
    public CompletableFuture<ReplicationDescription> describeReplication(TopicPartition partition) {
        return context.toUser(messages.describePartition(partition), ClusterAnswers::replication);
    }

    @Override
    public CompletableFuture<List<ElectionResult>> electPreferredLeaders() {
        return elect(ElectLeadersRequest.newBuilder().setType(ElectionType.ELECTION_TYPE_PREFERRED));
    }

    @Override
    public CompletableFuture<List<ElectionResult>> electPreferredLeaders(Collection<TopicPartition> partitions) {
        ElectLeadersRequest.Builder request =
                ElectLeadersRequest.newBuilder().setType(ElectionType.ELECTION_TYPE_PREFERRED);
        partitions.forEach(partition ->
                request.addPartitionsBuilder().setTopic(partition.topic()).setPartition(partition.partition()));
        return electNamed(request);
    }

    @Override
    public CompletableFuture<List<ElectionResult>> transferLeaders(Map<TopicPartition, Integer> leaders) {
        ElectLeadersRequest.Builder request =
                ElectLeadersRequest.newBuilder().setType(ElectionType.ELECTION_TYPE_TRANSFER);
        leaders.forEach((partition, leader) -> request.addPartitionsBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .setTarget(leader));
        return electNamed(request);
    }

    /** To a node no partition means every partition, which is not what somebody wants who names none. */
    private CompletableFuture<List<ElectionResult>> electNamed(ElectLeadersRequest.Builder request) {
        return request.getPartitionsCount() == 0 ? CompletableFuture.completedFuture(List.of()) : elect(request);
    }

    private CompletableFuture<List<ElectionResult>> elect(ElectLeadersRequest.Builder request) {
        return context.toUser(messages.electLeaders(request.build()), ClusterAnswers::elections);
    }

    @Override
    public CompletableFuture<RecoveryPlan> planRecovery(TopicPartition partition) {
        return context.toUser(
                messages.planRecovery(List.of(partition)), answer -> RecoveryAnswers.plan(answer.getPlans(0)));
    }

    @Override
    public CompletableFuture<Void> recoverPartition(RecoveryPlan plan, int nodeId) {
        return context.toUser(messages.recoverPartitions(List.of(RecoveryAnswers.request(plan, nodeId)))
                .thenAccept(answer -> RecoveryAnswers.requireElected(answer.getResults(0))));
    }

    @Override
    public CompletableFuture<List<DataLossNotice>> listDataLoss() {
        return context.toUser(messages.listDataLoss(), answer -> RecoveryAnswers.notices(answer.getNoticesList()));
    }

    @Override
    public CompletableFuture<List<DataLossNotice>> acknowledgeDataLoss(Collection<TopicPartition> partitions) {
        if (partitions.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        var request = AcknowledgeDataLossRequest.newBuilder();
        partitions.forEach(
                one -> request.addSelectorsBuilder().setTopic(one.topic()).setPartition(one.partition()));
        return context.toUser(
                messages.acknowledgeDataLoss(request.build()),
                answer -> RecoveryAnswers.notices(answer.getNoticesList()));
    }

    @Override
    public CompletableFuture<Explanation> explainTopic(String topic) {
        return explain(ExplainRequest.newBuilder().setTopic(topic));
    }

    @Override
    public CompletableFuture<Explanation> explainPartition(TopicPartition partition) {
        return explain(ExplainRequest.newBuilder().setTopic(partition.topic()).setPartition(partition.partition()));
    }

    @Override
    public CompletableFuture<Explanation> explainNode(int nodeId) {
        return explain(ExplainRequest.newBuilder().setNodeId(nodeId));
    }

    @Override
    public CompletableFuture<Explanation> explainGroup(String group) {
        return explain(ExplainRequest.newBuilder().setGroup(group));
    }

    private CompletableFuture<Explanation> explain(ExplainRequest.Builder request) {
        return context.toUser(messages.explain(request.build()), ClusterAnswers::explanation);
    }

    @Override
    public CompletableFuture<Integer> raiseFeatureLevel() {
        return context.toUser(messages.raiseFeatureLevel(), RaiseFeatureLevelResponse::getLevel);
    }

    @Override
    public CompletableFuture<Void> addVoter(int nodeId, Consumer<String> waitsFor) {
        return changeVoters(ChangeVotersRequest.newBuilder().setAdd(nodeId).build(), waitsFor);
    }

    @Override
    public CompletableFuture<Void> removeVoter(int nodeId, Consumer<String> waitsFor) {
        return changeVoters(ChangeVotersRequest.newBuilder().setRemove(nodeId).build(), waitsFor);
    }

    @Override
    public CompletableFuture<Void> replaceVoter(int nodeId, int byNodeId, Consumer<String> waitsFor) {
        return changeVoters(
                ChangeVotersRequest.newBuilder()
                        .setRemove(nodeId)
                        .setAdd(byNodeId)
                        .build(),
                waitsFor);
    }

    private CompletableFuture<Void> changeVoters(ChangeVotersRequest request, Consumer<String> waitsFor) {
        return context.toUser(messages.changeVoters(request).thenCompose(answer -> {
            if (answer.getDone()) {
                return CompletableFuture.<Void>completedFuture(null);
            }
            waitsFor.accept(answer.getMessage());
            return changeVoters(request.toBuilder().setAgain(true).build(), waitsFor);
        }));
    }

    @Override
    @Deprecated
    public CompletableFuture<DescribeClusterResponse> describe() {
        return messages.describe();
    }

    @Override
    @Deprecated
    public CompletableFuture<DescribeQuorumResponse> describeQuorum() {
        return messages.describeQuorum();
    }

    @Override
    @Deprecated
    public CompletableFuture<ListNodesResponse> listNodes() {
        return messages.listNodes();
    }

    @Override
    @Deprecated
    public CompletableFuture<ListPartitionsResponse> listPartitions(ListPartitionsRequest request) {
        return messages.listPartitions(request);
    }

    @Override
    @Deprecated
    public CompletableFuture<DescribePartitionResponse> describePartition(TopicPartition partition) {
        return messages.describePartition(partition);
    }

    @Override
    @Deprecated
    public CompletableFuture<ElectLeadersResponse> electLeaders(ElectLeadersRequest request) {
        return messages.electLeaders(request);
    }
}
