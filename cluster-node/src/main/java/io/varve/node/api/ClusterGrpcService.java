// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.grpc.stub.StreamObserver;
import io.varve.grpc.call.CallContext;
import io.varve.grpc.call.Replies;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribePartitionRequest;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.DescribeQuorumRequest;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.ListNodesRequest;
import io.varve.proto.v1.ListNodesResponse;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.ListPartitionsResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.RaiseFeatureLevelRequest;
import io.varve.proto.v1.RaiseFeatureLevelResponse;
import io.varve.proto.v1.Resource;
import java.util.Map;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** The cluster for operators: from this node's image, and from leaders what only they know. <i>Thread-safe.</i> */
public final class ClusterGrpcService extends ClusterServiceGrpc.ClusterServiceImplBase {

    private final String clusterId;
    private final int nodeId;
    private final Supplier<MetadataImage> image;
    private final LeaderViews leaders;
    private final NodeDisks disks;
    private final NodeAbsences absences;
    private final PartitionDescriptions descriptions;
    private final Explanations explanations;
    private final Elections elections;
    private final Controller controller;
    private final Function<String, CompletableFuture<GroupDescription>> groups;

    /**
     * @param nodeId of this node
     * @param groups describes one by its id, with its lag
     */
    public ClusterGrpcService(
            UUID clusterId,
            int nodeId,
            Supplier<MetadataImage> image,
            Controller controller,
            LeaderViews leaders,
            NodeDisks disks,
            Function<String, CompletableFuture<GroupDescription>> groups) {
        this.disks = disks;
        this.clusterId = Uuids.toText(clusterId);
        this.nodeId = nodeId;
        this.image = image;
        this.leaders = leaders;
        this.absences = new NodeAbsences(image, System::nanoTime);
        this.descriptions = new PartitionDescriptions(leaders);
        this.explanations = new Explanations(absences, descriptions);
        this.elections = new Elections(controller);
        this.controller = controller;
        this.groups = groups;
    }

    /** Has to hear of every image, so that it can tell how long nodes have been away. */
    public NodeAbsences absences() {
        return absences;
    }

    @Override
    public void describeCluster(DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> observer) {
        Replies.send(health(), observer);
    }

    private CompletableFuture<DescribeClusterResponse> health() {
        return leaders.quorum()
                .thenCombine(
                        disks.reports(image.get()),
                        (quorum, told) -> NodeTroubles.addTo(
                                new HealthCheck(image.get(), absences, NodeDisks.disks(told))
                                        .describe(clusterId, nodeId, quorum),
                                told.values()));
    }

    @Override
    public void explain(ExplainRequest request, StreamObserver<ExplainResponse> observer) {
        MetadataImage now = image.get();
        int subjects = (request.getTopic().isEmpty() ? 0 : 1)
                + (request.getNodeId() == 0 ? 0 : 1)
                + (request.getGroup().isEmpty() ? 0 : 1);
        if (subjects > 1 || (request.hasPartition() && request.getTopic().isEmpty())) {
            throw ErrorReasons.toStatus(
                    ErrorReasons.error(
                            ErrorReason.ERROR_REASON_INVALID_REQUEST,
                            "one of topic, node_id and group can be asked about at a time, and a partition only with its topic"));
        }
        CompletableFuture<ExplainResponse> answer;
        if (!request.getTopic().isEmpty()) {
            CallContext.caller().require(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, request.getTopic());
            answer = explanations.ofTopic(
                    now,
                    request.getTopic(),
                    request.hasPartition() ? OptionalInt.of(request.getPartition()) : OptionalInt.empty());
        } else if (!request.getGroup().isEmpty()) {
            CallContext.caller().require(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_GROUP, request.getGroup());
            answer = groups.apply(request.getGroup()).thenApply(GroupExplanations::of);
        } else if (request.getNodeId() != 0) {
            answer = health().thenApply(health -> Explanations.ofNode(now, request.getNodeId(), health));
        } else {
            answer = health().thenApply(health -> Explanations.ofCluster(now, health));
        }
        Replies.send(answer, observer);
    }

    @Override
    public void raiseFeatureLevel(
            RaiseFeatureLevelRequest request, StreamObserver<RaiseFeatureLevelResponse> observer) {
        MetadataImage now = image.get();
        int common = FeatureLevels.common(now, leaders.voters());
        int wanted = request.getLevel() == 0 ? common : request.getLevel();
        if (request.getLevel() == 0 && common == 0) {
            throw ErrorReasons.toStatus(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION,
                    "not every voter of the metadata quorum has registered, so nobody knows what they understand",
                    "start them: varve quorum status",
                    Outcome.OUTCOME_NOT_APPLIED,
                    Map.of()));
        }
        CompletableFuture<Void> raised = request.getLevel() == 0 && common <= now.featureLevel()
                ? CompletableFuture.completedFuture(null)
                : controller.raiseFeatureLevel(wanted);
        Replies.send(
                raised.thenApply(done -> RaiseFeatureLevelResponse.newBuilder()
                        .setLevel(image.get().featureLevel())
                        .build()),
                observer);
    }

    @Override
    public void describeQuorum(DescribeQuorumRequest request, StreamObserver<DescribeQuorumResponse> observer) {
        Replies.send(leaders.quorum(), observer);
    }

    @Override
    public void listNodes(ListNodesRequest request, StreamObserver<ListNodesResponse> observer) {
        String listener = CallContext.caller().origin().listener();
        Replies.send(
                disks.reports(image.get())
                        .thenApply(told -> NodeListings.withTraffic(
                                NodeListings.list(image.get(), listener, leaders.voters(), NodeDisks.disks(told)),
                                told)),
                observer);
    }

    @Override
    public void listPartitions(ListPartitionsRequest request, StreamObserver<ListPartitionsResponse> observer) {
        observer.onNext(PartitionListings.list(image.get(), request, CallContext.caller()));
        observer.onCompleted();
    }

    @Override
    public void describePartition(
            DescribePartitionRequest request, StreamObserver<DescribePartitionResponse> observer) {
        Replies.send(descriptions.describe(image.get(), request.getTopic(), request.getPartition()), observer);
    }

    @Override
    public void electLeaders(ElectLeadersRequest request, StreamObserver<ElectLeadersResponse> observer) {
        Replies.send(elections.elect(image.get(), request), observer);
    }
}
