// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.AdminContext;
import io.varve.broker.admin.AdminErrors;
import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.admin.PartitionDescriptions;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.error.BrokerException;
import io.varve.broker.group.GroupOperations;
import io.varve.broker.security.Caller;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/**
 * Checks the cluster's health, and explains the state of a node, topic or group. A method throws a {@link BrokerException} if it refuses
 * before it starts; after that, its future fails with one. Call the methods on a call thread. <i>Thread-safe.</i>
 */
public final class Diagnostics {

    private final AdminContext context;
    private final GroupOperations groups;
    private final FencedNodeTracker fenced;
    private final CallerNotices callerNotices;
    private final TransactionExplanations openTransactions;

    public Diagnostics(
            AdminContext context,
            GroupOperations groups,
            TransactionOperations transactions,
            PartitionQueries offsets) {
        this.openTransactions =
                new TransactionExplanations(transactions, offsets, System::currentTimeMillis, Duration.ofSeconds(1));
        this.context = context;
        this.groups = groups;
        this.callerNotices = new CallerNotices(context.image(), groups::offsetsBeyondEnd);
        this.fenced = new FencedNodeTracker(context.image(), System::nanoTime);
        fenced.imageChanged();
    }

    /** The node calls this for every new image, on any thread. It never blocks. */
    public void imageChanged() {
        fenced.imageChanged();
    }

    public CompletableFuture<DescribeClusterResponse> describeCluster(Caller caller, DescribeClusterRequest request) {
        caller.authorize(request);
        return ClusterSnapshot.take(context).thenCombine(callerNotices.of(caller), this::health);
    }

    private DescribeClusterResponse health(ClusterSnapshot cluster, List<ClusterProblem> notices) {
        return new HealthCheck(cluster, fenced)
                .describe(Uuids.toText(context.node().clusterId())).toBuilder()
                        .addAllNotices(notices)
                        .build();
    }

    public CompletableFuture<ExplainResponse> explain(Caller caller, ExplainRequest request) {
        caller.authorize(request);
        int subjects = (request.getTopic().isEmpty() ? 0 : 1)
                + (request.getNodeId() == 0 ? 0 : 1)
                + (request.getGroup().isEmpty() ? 0 : 1);
        if (subjects > 1 || (request.hasPartition() && request.getTopic().isEmpty())) {
            throw AdminErrors.invalid(
                    "the request must set at most one of topic, node_id and group, and may set partition"
                            + " only with topic");
        }
        if (!request.getTopic().isEmpty()) {
            caller.require(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, request.getTopic());
            OptionalInt partition =
                    request.hasPartition() ? OptionalInt.of(request.getPartition()) : OptionalInt.empty();
            var descriptions = new PartitionDescriptions(context.nodes());
            return ClusterSnapshot.take(context)
                    .thenCompose(cluster ->
                            new Explanations(cluster, fenced).ofTopic(request.getTopic(), partition, descriptions))
                    .thenCombine(
                            openTransactions.of(caller, context.image().get(), request.getTopic(), partition),
                            Diagnostics::withTransactions);
        }
        if (!request.getGroup().isEmpty()) {
            return explainGroup(caller, request.getGroup());
        }
        return ClusterSnapshot.take(context)
                .thenCombine(
                        callerNotices.of(caller),
                        (cluster, notices) -> request.getNodeId() == 0
                                ? new Explanations(cluster, fenced).ofCluster(health(cluster, notices))
                                : new Explanations(cluster, fenced)
                                        .ofNode(request.getNodeId(), health(cluster, notices)));
    }

    private static ExplainResponse withTransactions(ExplainResponse explained, List<ClusterProblem> found) {
        ExplainResponse.Builder response = explained.toBuilder();
        found.stream().filter(TransactionExplanations::isNotice).forEach(response::addNotices);
        found.stream().filter(one -> !TransactionExplanations.isNotice(one)).forEach(response::addProblems);
        return response.build();
    }

    /** A missing coordinator is the explanation, not a failure that the client should retry until its timeout. */
    private CompletableFuture<ExplainResponse> explainGroup(Caller caller, String name) {
        var describe = DescribeGroupsRequest.newBuilder().addGroups(name).setIncludeLag(true);
        var described = groups.describeGroups(caller, describe.build());
        var transactions = described.thenCompose(
                response -> openTransactions.of(caller, context.image().get(), response.getGroups(0)));
        return described
                .thenCombineAsync(
                        ClusterSnapshot.takeIfStale(context),
                        (response, stale) -> {
                            GroupDescription group = response.getGroups(0);
                            boolean unavailable = group.getError().getRetriable()
                                    && (stale.isPresent()
                                            || group.getError().getReason()
                                                    == ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
                            ExplainResponse own = unavailable
                                    ? GroupExplanations.withoutCoordinator(group)
                                    : GroupExplanations.of(group);
                            return stale.map(cluster -> new Explanations(cluster, fenced)
                                            .response(own.getSummary(), own.getProblemsList(), own.getNoticesList()))
                                    .orElse(own);
                        },
                        context.calls())
                .thenCombine(transactions, Diagnostics::withTransactions);
    }
}
