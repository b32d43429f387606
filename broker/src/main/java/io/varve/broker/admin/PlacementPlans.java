// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.inspection.LeaderQueries;
import io.varve.metadata.balance.Goal;
import io.varve.metadata.balance.Plan;
import io.varve.metadata.balance.Plan.NodeShares;
import io.varve.metadata.balance.Plan.PlannedMove;
import io.varve.metadata.balance.PlanTask;
import io.varve.metadata.balance.Planner;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NodeShare;
import io.varve.proto.v1.PlanReassignmentsRequest;
import io.varve.proto.v1.PlanReassignmentsResponse;
import io.varve.proto.v1.PlannedReassignment;
import io.varve.proto.v1.Share;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Plans reassignments without applying them. <i>Thread-safe.</i>
 *
 * @param calls runs the planner, which takes seconds on a large cluster; the leaders' responses arrive on event loops
 */
record PlacementPlans(LeaderQueries leaders, Executor calls) {

    /** @throws BrokerException if the request names an unknown topic or node */
    CompletableFuture<PlanReassignmentsResponse> plan(MetadataImage image, PlanReassignmentsRequest request) {
        Goal goal = goal(image, request);
        return LogSizes.ask(image, leaders)
                .thenApplyAsync(sizes -> answer(image, Planner.plan(image, sizes, goal)), calls);
    }

    /** Returns at once, because the caller is the controller's loop. */
    CompletableFuture<Plan> plan(PlanTask task) {
        return CompletableFuture.completedFuture(task.image())
                .thenComposeAsync(image -> LogSizes.ask(image, leaders), calls)
                .thenApplyAsync(sizes -> Planner.plan(task, sizes), calls);
    }

    private static Goal goal(MetadataImage image, PlanReassignmentsRequest request) {
        request.getTopicsList().forEach(topic -> AdminErrors.requireTopic(image, topic));
        for (int node : request.getLeavingNodesList()) {
            AdminErrors.requireNode(image, node, ", so no replicas can be moved off it");
        }
        Set<Integer> leaving = Set.copyOf(request.getLeavingNodesList());
        checkReplicas(image, leaving, request.getReplicationFactor());
        return new Goal(
                Set.copyOf(request.getTopicsList()), leaving, request.getOnlyLeaving(), request.getReplicationFactor());
    }

    private static void checkReplicas(MetadataImage image, Set<Integer> leaving, int replicas) {
        long staying = image.brokers().values().stream()
                .filter(node -> node.duty() != Duty.LEAVE)
                .map(BrokerImage::id)
                .filter(node -> !leaving.contains(node))
                .count();
        if (replicas < 0 || replicas > staying) {
            throw new BrokerException(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_INVALID_REPLICATION_FACTOR,
                    "replication_factor must be 0 to %d, the number of remaining nodes, but is %d"
                            .formatted(staying, replicas)));
        }
    }

    private static PlanReassignmentsResponse answer(MetadataImage image, Plan plan) {
        var answer = PlanReassignmentsResponse.newBuilder();
        plan.moves().forEach(move -> answer.addReassignments(reassignment(image, move)));
        plan.nodes().forEach(node -> answer.addNodes(share(node)));
        plan.problems().forEach(why -> answer.addProblems(AdminErrors.of(why)));
        return answer.build();
    }

    private static PlannedReassignment reassignment(MetadataImage image, PlannedMove move) {
        return PlannedReassignment.newBuilder()
                .setTopic(move.topic())
                .setPartition(move.partition())
                .addAllFrom(move.from())
                .addAllTo(move.to())
                .setBytes(move.bytes())
                .setWarning(image.topic(move.topic())
                        .flatMap(topic -> topic.partition(move.partition()))
                        .flatMap(partition -> MinIsrWarning.of(move.topic(), partition, move.to()))
                        .orElse(""))
                .build();
    }

    private static NodeShare share(NodeShares node) {
        return NodeShare.newBuilder()
                .setNodeId(node.node())
                .setRack(node.rack())
                .setBefore(share(node.before()))
                .setAfter(share(node.after()))
                .build();
    }

    private static Share share(Plan.Share one) {
        return Share.newBuilder()
                .setReplicas(one.replicas())
                .setPreferredLeaders(one.preferredLeaders())
                .setBytes(one.bytes())
                .build();
    }
}
