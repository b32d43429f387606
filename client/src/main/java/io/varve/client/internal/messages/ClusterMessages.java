// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.TopicPartition;
import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.AcknowledgeDataLossRequest;
import io.varve.proto.v1.AcknowledgeDataLossResponse;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.ChangeVotersResponse;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribePartitionRequest;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.DescribeQuorumRequest;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.ListDataLossRequest;
import io.varve.proto.v1.ListDataLossResponse;
import io.varve.proto.v1.ListNodesRequest;
import io.varve.proto.v1.ListNodesResponse;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.ListPartitionsResponse;
import io.varve.proto.v1.PartitionRecovery;
import io.varve.proto.v1.PlanRecoveryRequest;
import io.varve.proto.v1.PlanRecoveryResponse;
import io.varve.proto.v1.QuorumServiceGrpc;
import io.varve.proto.v1.RaiseFeatureLevelRequest;
import io.varve.proto.v1.RaiseFeatureLevelResponse;
import io.varve.proto.v1.RecoverPartitionsRequest;
import io.varve.proto.v1.RecoverPartitionsResponse;
import io.varve.proto.v1.RecoveryServiceGrpc;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/** The calls of the cluster service that operators make, see {@code cluster_service.proto}. <i>Thread-safe.</i> */
public final class ClusterMessages {
    private final ClientContext context;
    private final MessageCalls calls;

    public ClusterMessages(ClientContext context) {
        this.context = context;
        this.calls = new MessageCalls(context);
    }

    public CompletableFuture<DescribeClusterResponse> describe() {
        return calls.question(
                ClusterServiceGrpc.getDescribeClusterMethod(), DescribeClusterRequest.getDefaultInstance());
    }

    public CompletableFuture<DescribeQuorumResponse> describeQuorum() {
        return calls.question(ClusterServiceGrpc.getDescribeQuorumMethod(), DescribeQuorumRequest.getDefaultInstance());
    }

    public CompletableFuture<ListNodesResponse> listNodes() {
        return calls.question(ClusterServiceGrpc.getListNodesMethod(), ListNodesRequest.getDefaultInstance());
    }

    /** All pages in one answer, which has no token. */
    public CompletableFuture<ListPartitionsResponse> listPartitions(ListPartitionsRequest request) {
        return calls.toUser(pages(request, ListPartitionsResponse.newBuilder()));
    }

    private CompletableFuture<ListPartitionsResponse> pages(
            ListPartitionsRequest request, ListPartitionsResponse.Builder all) {
        return context.cluster()
                .askAny(ClusterServiceGrpc.getListPartitionsMethod(), request, true)
                .thenCompose(page -> {
                    if (all.getErrorsCount() == 0) {
                        all.addAllErrors(page.getErrorsList()); // every page has the same
                    }
                    all.addAllPartitions(page.getPartitionsList());
                    if (page.hasStaleMetadata()) {
                        all.setStaleMetadata(page.getStaleMetadata());
                    }
                    if (page.getNextPageToken().isEmpty()) {
                        return CompletableFuture.completedFuture(all.build());
                    }
                    return pages(
                            request.toBuilder()
                                    .setPageToken(page.getNextPageToken())
                                    .build(),
                            all);
                });
    }

    /** With an error in the answer when there is no such partition, or its leader could not be asked. */
    public CompletableFuture<DescribePartitionResponse> describePartition(TopicPartition partition) {
        return calls.question(
                ClusterServiceGrpc.getDescribePartitionMethod(),
                DescribePartitionRequest.newBuilder()
                        .setTopic(partition.topic())
                        .setPartition(partition.partition())
                        .build());
    }

    /** Returns when it is done, or soon, with what is waited for. */
    public CompletableFuture<ChangeVotersResponse> changeVoters(ChangeVotersRequest request) {
        return calls.change(QuorumServiceGrpc.getChangeVotersMethod(), request);
    }

    public CompletableFuture<ElectLeadersResponse> electLeaders(ElectLeadersRequest request) {
        return calls.change(ClusterServiceGrpc.getElectLeadersMethod(), request);
    }

    public CompletableFuture<PlanRecoveryResponse> planRecovery(Collection<TopicPartition> partitions) {
        var request = PlanRecoveryRequest.newBuilder();
        partitions.forEach(
                one -> request.addPartitionsBuilder().setTopic(one.topic()).setPartition(one.partition()));
        return calls.question(RecoveryServiceGrpc.getPlanRecoveryMethod(), request.build());
    }

    public CompletableFuture<RecoverPartitionsResponse> recoverPartitions(Collection<PartitionRecovery> partitions) {
        return calls.change(
                RecoveryServiceGrpc.getRecoverPartitionsMethod(),
                RecoverPartitionsRequest.newBuilder()
                        .addAllPartitions(partitions)
                        .build());
    }

    public CompletableFuture<ListDataLossResponse> listDataLoss() {
        return calls.question(RecoveryServiceGrpc.getListDataLossMethod(), ListDataLossRequest.getDefaultInstance());
    }

    public CompletableFuture<AcknowledgeDataLossResponse> acknowledgeDataLoss(AcknowledgeDataLossRequest request) {
        return calls.change(RecoveryServiceGrpc.getAcknowledgeDataLossMethod(), request);
    }

    public CompletableFuture<ExplainResponse> explain(ExplainRequest request) {
        return calls.question(ClusterServiceGrpc.getExplainMethod(), request);
    }

    /** To the highest that all nodes understand. */
    public CompletableFuture<RaiseFeatureLevelResponse> raiseFeatureLevel() {
        return calls.change(
                ClusterServiceGrpc.getRaiseFeatureLevelMethod(), RaiseFeatureLevelRequest.getDefaultInstance());
    }
}
