// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.data.PartitionQueries;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.proto.internal.v1.LeadVoterChangeRequest;
import io.varve.proto.internal.v1.LeadVoterChangeResponse;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.ChangeVotersResponse;
import io.varve.proto.v1.DescribePartitionRequest;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.DescribeQuorumRequest;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListNodesRequest;
import io.varve.proto.v1.ListNodesResponse;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.ListPartitionsResponse;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.RaiseFeatureLevelRequest;
import io.varve.proto.v1.RaiseFeatureLevelResponse;
import io.varve.replication.PartitionStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Describes nodes, partitions and the metadata quorum, and changes voters and the feature level. {@link AdminOperations} states the contract. */
public final class ClusterAdmin {

    /** The quorum's leader responds within this time, even if the change takes longer. */
    private static final Duration VOTER_CHANGE_TIMEOUT = Duration.ofSeconds(5);

    private final AdminContext context;
    private final PartitionQueries partitions;

    /** This node's data directory, and its replicas by topic name. Only topics with a replica here are listed. */
    public record LogDirectory(NodeDisk disk, SortedMap<String, List<ReplicaSize>> replicas) {}

    /** @param offsetLag how far the log end offset is behind the high watermark */
    public record ReplicaSize(int partition, long sizeBytes, long offsetLag) {}

    ClusterAdmin(AdminContext context, PartitionQueries partitions) {
        this.context = context;
        this.partitions = partitions;
    }

    public CompletableFuture<ListNodesResponse> listNodes(Caller caller, ListNodesRequest request) {
        caller.authorize(request);
        return context.nodes()
                .reports(context.image().get())
                .thenApply(reports -> NodeListings.list(
                        context.image().get(),
                        caller.origin().listener(),
                        context.local().voters(),
                        reports))
                .thenCombine(
                        ClusterSnapshot.takeIfStale(context),
                        (nodes, stale) -> stale.map(cluster -> NodeListings.probed(nodes, cluster))
                                .orElse(nodes));
    }

    public CompletableFuture<ListPartitionsResponse> listPartitions(Caller caller, ListPartitionsRequest request) {
        return ClusterSnapshot.takeIfStale(context).thenApply(stale -> {
            ListPartitionsResponse listed =
                    PartitionListings.list(context.image().get(), request, caller, ClusterSnapshot.view(stale));
            return stale.map(cluster -> listed.toBuilder()
                            .setStaleMetadata(cluster.staleMetadata())
                            .build())
                    .orElse(listed);
        });
    }

    public CompletableFuture<DescribePartitionResponse> describePartition(
            Caller caller, DescribePartitionRequest request) {
        caller.authorize(request);
        MetadataImage image = context.image().get();
        return new PartitionDescriptions(context.nodes())
                .describe(image, request.getTopic(), request.getPartition())
                .thenCombine(
                        ClusterSnapshot.takeIfStale(context),
                        (described, stale) -> stale.map(
                                        cluster -> PartitionDescriptions.probed(described, image, cluster))
                                .orElse(described));
    }

    public LogDirectory logDirectory(Caller caller, Predicate<String> isWanted) {
        caller.requireOnCluster(Operation.OPERATION_DESCRIBE);
        SortedMap<String, List<ReplicaSize>> replicas = new TreeMap<>();
        for (TopicImage topic : context.image().get().topics().all()) {
            int count = isWanted.test(topic.name()) ? topic.partitions().size() : 0;
            for (int number = 0; number < count; number++) {
                PartitionStatus replica = partitions.status(topic.id(), number).orElse(null);
                if (replica != null) {
                    var at = replica.positions();
                    replicas.computeIfAbsent(topic.name(), name -> new ArrayList<>())
                            .add(new ReplicaSize(
                                    number, at.sizeBytes(), Math.max(0, at.highWatermark() - at.logEndOffset())));
                }
            }
        }
        return new LogDirectory(context.local().disk(), replicas);
    }

    public Authorized<DescribeQuorumRequest, DescribeQuorumResponse> quorumDescription(Caller caller) {
        caller.authorize(DescribeQuorumRequest.getDefaultInstance());
        return context.onCallThread(caller, request -> context.nodes().quorum());
    }

    public CompletableFuture<RaiseFeatureLevelResponse> raiseFeatureLevel(
            Caller caller, RaiseFeatureLevelRequest request) {
        caller.authorize(request);
        MetadataImage image = context.image().get();
        int common = FeatureLevels.common(image, context.local().voters());
        if (request.getLevel() == 0 && common == 0) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION,
                    "the feature level cannot be raised, because not every voter of the metadata quorum has"
                            + " registered and reported the levels that it supports",
                    "start the missing voters; varve quorum status lists them");
        }
        CompletableFuture<Void> raised = request.getLevel() == 0 && common <= image.featureLevel()
                ? CompletableFuture.completedFuture(null)
                : context.controllerFor(caller)
                        .raiseFeatureLevel(request.getLevel() == 0 ? common : request.getLevel());
        return Futures.withBrokerErrors(raised)
                .thenApply(done -> RaiseFeatureLevelResponse.newBuilder()
                        .setLevel(context.image().get().featureLevel())
                        .build());
    }

    /** Only the quorum's leader can change the voters. This node tries first, and may lose the leadership before it responds. */
    public CompletableFuture<ChangeVotersResponse> changeVoters(Caller caller, ChangeVotersRequest request) {
        caller.authorize(request);
        return context.local().changeVoters(request).exceptionallyCompose(failure -> {
            int lastLeader = context.image().get().controller().nodeId();
            Stream<Integer> others = Stream.concat(Stream.of(lastLeader), context.local().voterCandidates().stream());
            return retryAtNext(others.filter(node -> node != 0).distinct().iterator(), request, failure);
        });
    }

    /** Tries the next node, unless the failure is a leader's refusal. */
    private CompletableFuture<ChangeVotersResponse> retryAtNext(
            Iterator<Integer> nodes, ChangeVotersRequest request, Throwable failure) {
        if (BrokerException.unwrap(failure) instanceof BrokerException refused
                && refused.error().getReason() != ErrorReason.ERROR_REASON_NOT_CONTROLLER) {
            throw refused;
        }
        if (!nodes.hasNext()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE,
                    "the voters cannot be changed, because the metadata quorum has no leader that responds");
        }
        var forwarded = LeadVoterChangeRequest.newBuilder().setChange(request).build();
        return context.peers()
                .call(nodes.next(), forwarded, LeadVoterChangeResponse.class, VOTER_CHANGE_TIMEOUT)
                .thenApply(LeadVoterChangeResponse::getAnswer)
                .exceptionallyCompose(again -> retryAtNext(nodes, request, again));
    }
}
