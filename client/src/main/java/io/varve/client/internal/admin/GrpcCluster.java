// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.proto.v1.ClusterServiceGrpc.getDescribeClusterMethod;
import static io.varve.proto.v1.ClusterServiceGrpc.getDescribePartitionMethod;
import static io.varve.proto.v1.ClusterServiceGrpc.getDescribeQuorumMethod;
import static io.varve.proto.v1.ClusterServiceGrpc.getElectLeadersMethod;
import static io.varve.proto.v1.ClusterServiceGrpc.getExplainMethod;
import static io.varve.proto.v1.ClusterServiceGrpc.getListNodesMethod;
import static io.varve.proto.v1.ClusterServiceGrpc.getRaiseFeatureLevelMethod;
import static io.varve.proto.v1.QuorumServiceGrpc.getChangeVotersMethod;
import static io.varve.proto.v1.RecoveryServiceGrpc.getAcknowledgeDataLossMethod;
import static io.varve.proto.v1.RecoveryServiceGrpc.getListDataLossMethod;
import static io.varve.proto.v1.RecoveryServiceGrpc.getPlanRecoveryMethod;
import static io.varve.proto.v1.RecoveryServiceGrpc.getRecoverPartitionsMethod;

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
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.Pages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.AcknowledgeDataLossRequest;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectionType;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.PartitionFilter;
import io.varve.proto.v1.RaiseFeatureLevelResponse;
import io.varve.proto.v1.RecoverPartitionsRequest;
import io.varve.proto.v1.RecoveryResult;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** {@link AdminCluster} over the cluster service. <i>Thread-safe.</i> */
record GrpcCluster(AdminMessages messages) implements AdminCluster {

    @Override
    public CompletableFuture<ClusterHealth> describeHealth() {
        return messages.query(getDescribeClusterMethod(), ClusterAnswers::health);
    }

    @Override
    public CompletableFuture<QuorumDescription> describeMetadataQuorum() {
        return messages.query(getDescribeQuorumMethod(), ClusterAnswers::quorum);
    }

    @Override
    public CompletableFuture<List<NodeDescription>> describeNodes() {
        return messages.query(getListNodesMethod(), ClusterAnswers::nodes);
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
        return messages.toUser(Pages.partitions(messages, request), ClusterAnswers::partitions);
    }

    @Override
    public CompletableFuture<ReplicationDescription> describeReplication(TopicPartition partition) {
        return messages.call(
                getDescribePartitionMethod(), Requests.describePartition(partition), ClusterAnswers::replication);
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

    /** Sends no request for an empty list, which a node would treat as all partitions. */
    private CompletableFuture<List<ElectionResult>> electNamed(ElectLeadersRequest.Builder request) {
        return request.getPartitionsCount() == 0 ? CompletableFuture.completedFuture(List.of()) : elect(request);
    }

    private CompletableFuture<List<ElectionResult>> elect(ElectLeadersRequest.Builder request) {
        return messages.call(getElectLeadersMethod(), request.build(), ClusterAnswers::elections);
    }

    @Override
    public CompletableFuture<RecoveryPlan> planRecovery(TopicPartition partition) {
        return messages.call(
                getPlanRecoveryMethod(),
                Requests.planRecovery(List.of(partition)),
                answer -> RecoveryAnswers.plan(answer.getPlans(0)));
    }

    @Override
    public CompletableFuture<Void> recoverPartition(RecoveryPlan plan, int nodeId) {
        var request = RecoverPartitionsRequest.newBuilder().addPartitions(RecoveryAnswers.request(plan, nodeId));
        return messages.call(getRecoverPartitionsMethod(), request.build(), answer -> {
            RecoveryResult result = answer.getResults(0);
            Answers.throwIf(result.hasError(), result.getError());
            return null;
        });
    }

    @Override
    public CompletableFuture<List<DataLossNotice>> listDataLoss() {
        return messages.query(getListDataLossMethod(), answer -> RecoveryAnswers.notices(answer.getNoticesList()));
    }

    @Override
    public CompletableFuture<List<DataLossNotice>> acknowledgeDataLoss(Collection<TopicPartition> partitions) {
        if (partitions.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        var request = AcknowledgeDataLossRequest.newBuilder();
        partitions.forEach(
                one -> request.addSelectorsBuilder().setTopic(one.topic()).setPartition(one.partition()));
        return messages.call(
                getAcknowledgeDataLossMethod(),
                request.build(),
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
        return messages.call(getExplainMethod(), request.build(), ClusterAnswers::explanation);
    }

    @Override
    public CompletableFuture<Integer> raiseFeatureLevel() {
        return messages.query(getRaiseFeatureLevelMethod(), RaiseFeatureLevelResponse::getLevel);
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
        var last = messages.repeat(getChangeVotersMethod(), request, answer -> {
            if (answer.getDone()) {
                return Optional.empty();
            }
            waitsFor.accept(answer.getMessage());
            return Optional.of(request.toBuilder().setAgain(true).build());
        });
        return messages.toUser(last, done -> null);
    }
}
