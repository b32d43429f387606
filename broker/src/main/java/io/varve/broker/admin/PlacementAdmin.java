// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.error.Refusals;
import io.varve.broker.security.Caller;
import io.varve.metadata.balance.Plan;
import io.varve.metadata.balance.PlanTask;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.AlterReassignmentsResponse;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.ElectionResult;
import io.varve.proto.v1.ElectionType;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListReassignmentsRequest;
import io.varve.proto.v1.ListReassignmentsResponse;
import io.varve.proto.v1.PartitionElection;
import io.varve.proto.v1.PinPartitionsRequest;
import io.varve.proto.v1.PinPartitionsResponse;
import io.varve.proto.v1.PlanReassignmentsRequest;
import io.varve.proto.v1.PlanReassignmentsResponse;
import io.varve.proto.v1.QuorumRole;
import io.varve.proto.v1.RemoveNodeRequest;
import io.varve.proto.v1.RemoveNodeResponse;
import io.varve.proto.v1.SetNodeDutyRequest;
import io.varve.proto.v1.SetNodeDutyResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Decides where replicas and leaders are. {@link AdminOperations} states the contract. */
public final class PlacementAdmin {

    private final AdminContext context;

    PlacementAdmin(AdminContext context) {
        this.context = context;
    }

    public CompletableFuture<ElectLeadersResponse> electLeaders(Caller caller, ElectLeadersRequest request) {
        caller.authorize(request);
        return Futures.withBrokerErrors(
                Elections.elect(context.controllerFor(caller), context.image().get(), request));
    }

    /**
     * Elects preferred leaders for as many partitions as an {@link ItemBatch} takes, or for all that need it if the list is empty. As in Kafka, those
     * include the partitions whose preferred replica cannot lead.
     */
    public Authorized<List<PartitionElection>, List<ElectionResult>> preferredElections(Caller caller) {
        var preferred = ElectLeadersRequest.newBuilder()
                .setType(ElectionType.ELECTION_TYPE_PREFERRED)
                .build();
        caller.authorize(preferred);
        Authorized<List<PartitionElection>, List<ElectionResult>> elect = context.onCallThread(caller, part -> {
            MetadataImage image = context.image().get();
            var request = preferred.toBuilder()
                    .addAllPartitions(part.isEmpty() ? Elections.notPreferred(image, true) : part)
                    .build();
            return Elections.elect(context.controllerFor(caller), image, request)
                    .thenApply(ElectLeadersResponse::getResultsList);
        });
        return partitions -> ItemBatch.inParts(
                partitions,
                elect,
                (one, error) -> ElectionResult.newBuilder()
                        .setTopic(one.getTopic())
                        .setPartition(one.getPartition())
                        .setError(error)
                        .build());
    }

    public Authorized<AlterReassignmentsRequest, AlterReassignmentsResponse> reassignments(Caller caller) {
        caller.authorize(AlterReassignmentsRequest.getDefaultInstance());
        return context.onCallThread(
                caller,
                request -> Reassignments.alter(
                        context.controllerFor(caller), context.image().get(), request));
    }

    public CompletableFuture<ListReassignmentsResponse> listReassignments(
            Caller caller, ListReassignmentsRequest request) {
        caller.authorize(request);
        return new Reassignments(context.nodes()).list(context.image().get(), request);
    }

    /** Returns the topics that have a reassignment in progress, without asking their leaders. */
    public List<TopicImage> reassigningTopics(Caller caller) {
        caller.authorize(ListReassignmentsRequest.getDefaultInstance());
        return context.image().get().topics().all().stream()
                .filter(topic ->
                        topic.partitions().stream().anyMatch(p -> p.move().isPresent()))
                .toList();
    }

    public CompletableFuture<PlanReassignmentsResponse> planReassignments(
            Caller caller, PlanReassignmentsRequest request) {
        caller.authorize(request);
        return new PlacementPlans(context.nodes(), context.calls())
                .plan(context.image().get(), request);
    }

    /** Plans for this node's controller, which acts for the cluster itself. */
    public CompletableFuture<Plan> planHealing(PlanTask task) {
        return new PlacementPlans(context.nodes(), context.calls()).plan(task);
    }

    public CompletableFuture<PinPartitionsResponse> pinPartitions(Caller caller, PinPartitionsRequest request) {
        caller.authorize(request);
        return Futures.withBrokerErrors(
                Reassignments.pin(context.controllerFor(caller), context.image().get(), request));
    }

    public CompletableFuture<SetNodeDutyResponse> setNodeDuty(Caller caller, SetNodeDutyRequest request) {
        caller.authorize(request);
        Duty duty = switch (request.getDuty()) {
            case NODE_DUTY_ALL -> Duty.ALL;
            case NODE_DUTY_FOLLOW -> Duty.FOLLOW;
            case NODE_DUTY_LEAVE -> Duty.LEAVE;
            case NODE_DUTY_UNSPECIFIED, UNRECOGNIZED -> throw AdminErrors.invalid("duty must be ALL, FOLLOW or LEAVE");
        };
        return Futures.withBrokerErrors(context.controllerFor(caller).setDuty(request.getNodeId(), duty))
                .thenApply(done -> SetNodeDutyResponse.getDefaultInstance());
    }

    public CompletableFuture<RemoveNodeResponse> removeNode(Caller caller, RemoveNodeRequest request) {
        caller.authorize(request);
        int id = request.getNodeId();
        BrokerImage node = AdminErrors.requireNode(context.image().get(), id, "");
        // Ask the quorum's leader, because this node may not know yet that the vote was removed.
        return context.nodes().quorum().thenCompose(quorum -> {
            if (quorum.getMembersList().stream()
                    .anyMatch(member ->
                            member.getNodeId() == id && member.getRole() != QuorumRole.QUORUM_ROLE_OBSERVER)) {
                throw new BrokerException(Refusals.of(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "node " + id + " is a voter in the metadata quorum",
                        "make another node a voter in its place first: varve quorum replace " + id + " OTHER_ID",
                        Map.of("broker", Integer.toString(id))));
            }
            return Futures.withBrokerErrors(context.controllerFor(caller).unregister(new BrokerRef(id, node.epoch())))
                    .thenApply(done -> RemoveNodeResponse.getDefaultInstance());
        });
    }
}
