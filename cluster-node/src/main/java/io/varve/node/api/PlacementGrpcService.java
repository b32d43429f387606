// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.grpc.stub.StreamObserver;
import io.varve.grpc.call.Replies;
import io.varve.metadata.Controller;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.AlterReassignmentsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListReassignmentsRequest;
import io.varve.proto.v1.ListReassignmentsResponse;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PlacementServiceGrpc;
import io.varve.proto.v1.PlanReassignmentsRequest;
import io.varve.proto.v1.PlanReassignmentsResponse;
import io.varve.proto.v1.QuorumRole;
import io.varve.proto.v1.RemoveNodeRequest;
import io.varve.proto.v1.RemoveNodeResponse;
import io.varve.proto.v1.SetNodeDutyRequest;
import io.varve.proto.v1.SetNodeDutyResponse;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Where replicas live: asks the controller for changes, answers questions from the image and the leaders. <i>Thread-safe.</i> */
public final class PlacementGrpcService extends PlacementServiceGrpc.PlacementServiceImplBase {

    private final Controller controller;
    private final Supplier<MetadataImage> image;
    private final LeaderViews leaders;
    private final Reassignments reassignments;
    private final PlacementPlans plans;

    /** @param calls where plans are made: they take a while */
    public PlacementGrpcService(
            Controller controller, Supplier<MetadataImage> image, LeaderViews leaders, Executor calls) {
        this.controller = controller;
        this.image = image;
        this.leaders = leaders;
        this.reassignments = new Reassignments(controller, leaders);
        this.plans = new PlacementPlans(leaders, calls);
    }

    @Override
    public void alterReassignments(
            AlterReassignmentsRequest request, StreamObserver<AlterReassignmentsResponse> observer) {
        Replies.send(reassignments.alter(image.get(), request), observer);
    }

    @Override
    public void listReassignments(
            ListReassignmentsRequest request, StreamObserver<ListReassignmentsResponse> observer) {
        Replies.send(reassignments.list(image.get(), request), observer);
    }

    @Override
    public void planReassignments(
            PlanReassignmentsRequest request, StreamObserver<PlanReassignmentsResponse> observer) {
        Replies.send(plans.plan(image.get(), request), observer);
    }

    @Override
    public void setNodeDuty(SetNodeDutyRequest request, StreamObserver<SetNodeDutyResponse> observer) {
        Duty duty = switch (request.getDuty()) {
            case NODE_DUTY_ALL -> Duty.ALL;
            case NODE_DUTY_FOLLOW -> Duty.FOLLOW;
            case NODE_DUTY_LEAVE -> Duty.LEAVE;
            case NODE_DUTY_UNSPECIFIED, UNRECOGNIZED ->
                throw ErrorReasons.toStatus(ErrorReasons.error(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST, "duty must be ALL, FOLLOW or LEAVE"));
        };
        Replies.send(
                controller
                        .setDuty(request.getNodeId(), duty)
                        .thenApply(done -> SetNodeDutyResponse.getDefaultInstance()),
                observer);
    }

    @Override
    public void removeNode(RemoveNodeRequest request, StreamObserver<RemoveNodeResponse> observer) {
        int id = request.getNodeId();
        BrokerImage node = image.get().broker(id).orElseThrow(() -> ErrorReasons.toStatus(unknownNode(id)));
        // The quorum's leader knows who votes; this node may not have heard yet of who no longer does.
        Replies.send(
                leaders.quorum().thenCompose(quorum -> {
                    if (quorum.getMembersList().stream()
                            .anyMatch(member ->
                                    member.getNodeId() == id && member.getRole() != QuorumRole.QUORUM_ROLE_OBSERVER)) {
                        throw ErrorReasons.toStatus(ErrorReasons.error(
                                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                                "node " + id + " has a vote in the metadata quorum",
                                "take it away first: varve quorum remove " + id,
                                Outcome.OUTCOME_NOT_APPLIED,
                                Map.of("broker", Integer.toString(id))));
                    }
                    return controller
                            .unregister(new BrokerRef(id, node.epoch()))
                            .thenApply(done -> RemoveNodeResponse.getDefaultInstance());
                }),
                observer);
    }

    static io.varve.proto.v1.Error unknownNode(int id) {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_BROKER_ID_NOT_REGISTERED,
                "node " + id + " is not registered",
                "varve broker list shows the nodes",
                Outcome.OUTCOME_NOT_APPLIED,
                Map.of("broker", Integer.toString(id)));
    }
}
