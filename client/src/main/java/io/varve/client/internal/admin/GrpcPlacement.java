// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.proto.v1.PlacementServiceGrpc.getAlterReassignmentsMethod;
import static io.varve.proto.v1.PlacementServiceGrpc.getListReassignmentsMethod;
import static io.varve.proto.v1.PlacementServiceGrpc.getPlanReassignmentsMethod;
import static io.varve.proto.v1.PlacementServiceGrpc.getRemoveNodeMethod;
import static io.varve.proto.v1.PlacementServiceGrpc.getSetNodeDutyMethod;

import io.varve.client.AdminPlacement;
import io.varve.client.ItemResult;
import io.varve.client.NodeDuty;
import io.varve.client.PlacementGoal;
import io.varve.client.Reassignment;
import io.varve.client.ReassignmentPlan;
import io.varve.client.TopicPartition;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.PlanReassignmentsRequest;
import io.varve.proto.v1.PlanReassignmentsResponse;
import io.varve.proto.v1.ReassignmentListing;
import io.varve.proto.v1.RemoveNodeRequest;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** {@link AdminPlacement} over the placement service. <i>Thread-safe.</i> */
record GrpcPlacement(AdminMessages messages) implements AdminPlacement {

    @Override
    public CompletableFuture<List<ItemResult<TopicPartition>>> move(
            Map<TopicPartition, List<Integer>> replicas, long bytesPerSecond) {
        if (bytesPerSecond < 0) {
            throw new IllegalArgumentException(
                    "bytesPerSecond is " + bytesPerSecond + ", but must be positive, or 0 for no limit");
        }
        AlterReassignmentsRequest.Builder request =
                AlterReassignmentsRequest.newBuilder().setBytesPerSecond(bytesPerSecond);
        replicas.forEach((partition, nodes) -> {
            if (nodes.isEmpty()) {
                throw new IllegalArgumentException("partition " + partition + " needs at least one replica");
            }
            request.addPartitionsBuilder()
                    .setTopic(partition.topic())
                    .setPartition(partition.partition())
                    .addAllReplicas(nodes);
        });
        return alter(request.build());
    }

    @Override
    public CompletableFuture<List<ItemResult<TopicPartition>>> cancel(Collection<TopicPartition> partitions) {
        AlterReassignmentsRequest.Builder request = AlterReassignmentsRequest.newBuilder();
        partitions.forEach(partition ->
                request.addPartitionsBuilder().setTopic(partition.topic()).setPartition(partition.partition()));
        return alter(request.build());
    }

    private CompletableFuture<List<ItemResult<TopicPartition>>> alter(AlterReassignmentsRequest request) {
        if (request.getPartitionsCount() == 0) {
            return CompletableFuture.completedFuture(List.of());
        }
        return messages.call(
                getAlterReassignmentsMethod(),
                request,
                answer ->
                        Answers.sized(answer.getResultsList(), request.getPartitionsCount(), "AlterReassignments")
                                .stream()
                                .map(result -> new ItemResult<>(
                                        TopicPartition.of(result.getTopic(), result.getPartition()),
                                        Answers.error(result.hasError(), result.getError())))
                                .toList());
    }

    @Override
    public CompletableFuture<List<Reassignment>> list() {
        return messages.query(
                getListReassignmentsMethod(),
                answer -> answer.getReassignmentsList().stream()
                        .map(GrpcPlacement::reassignment)
                        .toList());
    }

    private static Reassignment reassignment(ReassignmentListing move) {
        return new Reassignment(
                TopicPartition.of(move.getTopic(), move.getPartition()),
                move.getFromList(),
                move.getToList(),
                move.getLeader(),
                move.getTargetsList().stream()
                        .map(target -> new Reassignment.Target(
                                target.getNodeId(),
                                target.getInSync(),
                                Answers.known(target.getTotalBytes()),
                                Answers.known(target.getLeftBytes()),
                                Answers.known(target.getBytesPerSecond())))
                        .toList(),
                move.getBytesPerSecond() == 0 ? OptionalLong.empty() : OptionalLong.of(move.getBytesPerSecond()),
                move.getWaitsFor());
    }

    @Override
    public CompletableFuture<ReassignmentPlan> plan(PlacementGoal goal) {
        PlanReassignmentsRequest request = PlanReassignmentsRequest.newBuilder()
                .addAllTopics(goal.topics())
                .addAllLeavingNodes(goal.leavingNodes())
                .setOnlyLeaving(goal.onlyLeaving())
                .setReplicationFactor(goal.replicationFactor())
                .build();
        return messages.call(getPlanReassignmentsMethod(), request, GrpcPlacement::plan);
    }

    private static ReassignmentPlan plan(PlanReassignmentsResponse plan) {
        return new ReassignmentPlan(
                plan.getReassignmentsList().stream()
                        .map(move -> new ReassignmentPlan.Move(
                                TopicPartition.of(move.getTopic(), move.getPartition()),
                                move.getFromList(),
                                move.getToList(),
                                move.getBytes()))
                        .toList(),
                plan.getNodesList().stream()
                        .map(node -> new ReassignmentPlan.NodeShare(
                                node.getNodeId(), node.getRack(), share(node.getBefore()), share(node.getAfter())))
                        .toList(),
                Answers.errors(plan.getProblemsList()));
    }

    private static ReassignmentPlan.Share share(io.varve.proto.v1.Share share) {
        return new ReassignmentPlan.Share(share.getReplicas(), share.getPreferredLeaders(), share.getBytes());
    }

    @Override
    public CompletableFuture<Void> setDuty(int nodeId, NodeDuty duty) {
        return messages.call(
                getSetNodeDutyMethod(),
                Requests.setNodeDuty(nodeId, io.varve.proto.v1.NodeDuty.valueOf("NODE_DUTY_" + duty.name())),
                done -> null);
    }

    @Override
    public CompletableFuture<Void> removeNode(int nodeId) {
        var request = RemoveNodeRequest.newBuilder().setNodeId(nodeId);
        return messages.call(getRemoveNodeMethod(), request.build(), done -> null);
    }
}
