// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.AlterReassignmentsResponse;
import io.varve.proto.v1.ListReassignmentsRequest;
import io.varve.proto.v1.ListReassignmentsResponse;
import io.varve.proto.v1.NodeDuty;
import io.varve.proto.v1.PinPartitionsRequest;
import io.varve.proto.v1.PinPartitionsResponse;
import io.varve.proto.v1.PlacementServiceGrpc;
import io.varve.proto.v1.PlanReassignmentsRequest;
import io.varve.proto.v1.PlanReassignmentsResponse;
import io.varve.proto.v1.RemoveNodeRequest;
import io.varve.proto.v1.RemoveNodeResponse;
import io.varve.proto.v1.SetNodeDutyRequest;
import io.varve.proto.v1.SetNodeDutyResponse;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/** The calls of the placement service, see {@code placement_service.proto}. <i>Thread-safe.</i> */
public final class PlacementMessages {
    private final MessageCalls calls;

    public PlacementMessages(ClientContext context) {
        this.calls = new MessageCalls(context);
    }

    public CompletableFuture<AlterReassignmentsResponse> alter(AlterReassignmentsRequest request) {
        return calls.change(PlacementServiceGrpc.getAlterReassignmentsMethod(), request);
    }

    /** @param topics none for all */
    public CompletableFuture<ListReassignmentsResponse> list(Collection<String> topics) {
        return calls.question(
                PlacementServiceGrpc.getListReassignmentsMethod(),
                ListReassignmentsRequest.newBuilder().addAllTopics(topics).build());
    }

    /** Lists the reassignments and the pinned partitions of these topics, or of all if there are none. */
    public CompletableFuture<ListReassignmentsResponse> listWithPins(Collection<String> topics) {
        return calls.question(
                PlacementServiceGrpc.getListReassignmentsMethod(),
                ListReassignmentsRequest.newBuilder()
                        .addAllTopics(topics)
                        .setIncludePinned(true)
                        .build());
    }

    public CompletableFuture<PinPartitionsResponse> pin(PinPartitionsRequest request) {
        return calls.change(PlacementServiceGrpc.getPinPartitionsMethod(), request);
    }

    public CompletableFuture<PlanReassignmentsResponse> plan(PlanReassignmentsRequest request) {
        return calls.question(PlacementServiceGrpc.getPlanReassignmentsMethod(), request);
    }

    public CompletableFuture<SetNodeDutyResponse> setDuty(int nodeId, NodeDuty duty) {
        return calls.change(
                PlacementServiceGrpc.getSetNodeDutyMethod(),
                SetNodeDutyRequest.newBuilder().setNodeId(nodeId).setDuty(duty).build());
    }

    public CompletableFuture<RemoveNodeResponse> removeNode(int nodeId) {
        return calls.change(
                PlacementServiceGrpc.getRemoveNodeMethod(),
                RemoveNodeRequest.newBuilder().setNodeId(nodeId).build());
    }
}
