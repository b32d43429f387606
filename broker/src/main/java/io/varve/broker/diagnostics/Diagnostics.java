// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.AdminContext;
import io.varve.broker.admin.AdminErrors;
import io.varve.broker.admin.PartitionDescriptions;
import io.varve.broker.error.BrokerException;
import io.varve.broker.group.GroupOperations;
import io.varve.broker.inspection.NodeQueries;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.Map;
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

    public Diagnostics(AdminContext context, GroupOperations groups) {
        this.context = context;
        this.groups = groups;
        this.fenced = new FencedNodeTracker(context.image(), System::nanoTime);
        fenced.imageChanged();
    }

    /** The node calls this for every new image, on any thread. It never blocks. */
    public void imageChanged() {
        fenced.imageChanged();
    }

    public CompletableFuture<DescribeClusterResponse> describeCluster(Caller caller, DescribeClusterRequest request) {
        caller.authorize(request);
        return health();
    }

    private CompletableFuture<DescribeClusterResponse> health() {
        NodeQueries nodes = context.nodes();
        String clusterId = Uuids.toText(context.node().clusterId());
        return nodes.quorum()
                .thenCombine(
                        nodes.reports(context.image().get()),
                        (quorum, reports) -> new HealthCheck(context.image().get(), fenced, reports)
                                .describe(clusterId, context.node().id(), quorum));
    }

    public CompletableFuture<ExplainResponse> explain(Caller caller, ExplainRequest request) {
        caller.authorize(request);
        MetadataImage image = context.image().get();
        int subjects = (request.getTopic().isEmpty() ? 0 : 1)
                + (request.getNodeId() == 0 ? 0 : 1)
                + (request.getGroup().isEmpty() ? 0 : 1);
        if (subjects > 1 || (request.hasPartition() && request.getTopic().isEmpty())) {
            throw AdminErrors.invalid(
                    "one of topic, node_id and group can be asked about at a time, and a partition only with its topic");
        }
        if (!request.getTopic().isEmpty()) {
            caller.require(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, request.getTopic());
            OptionalInt partition =
                    request.hasPartition() ? OptionalInt.of(request.getPartition()) : OptionalInt.empty();
            return new Explanations(fenced, new PartitionDescriptions(context.nodes()))
                    .ofTopic(image, request.getTopic(), partition)
                    .thenCombine(
                            context.nodes().reports(image),
                            (topic, reports) -> topic.toBuilder()
                                    .addAllNotices(exhaustedBudgets(image, request, reports))
                                    .build());
        }
        if (!request.getGroup().isEmpty()) {
            var describe = DescribeGroupsRequest.newBuilder()
                    .addGroups(request.getGroup())
                    .setIncludeLag(true);
            return groups.describeGroups(caller, describe.build())
                    .thenApplyAsync(response -> GroupExplanations.of(response.getGroups(0)), context.calls());
        }
        return health().thenApply(health -> request.getNodeId() == 0
                ? Explanations.ofCluster(image, health)
                : Explanations.ofNode(image, request.getNodeId(), health));
    }

    /** A leader without memory slows a topic down whose partitions are all healthy. */
    private static List<ClusterProblem> exhaustedBudgets(
            MetadataImage image, ExplainRequest request, Map<Integer, InspectDiskResponse> reports) {
        return image.topic(request.getTopic()).orElseThrow().partitions().stream()
                .filter(partition -> !request.hasPartition() || partition.partition() == request.getPartition())
                .map(PartitionImage::leader)
                .distinct()
                .flatMap(leader ->
                        reports
                                .getOrDefault(leader, InspectDiskResponse.getDefaultInstance())
                                .getProblemsList()
                                .stream())
                .filter(NodeProblems::isExhaustedBudget)
                .toList();
    }
}
