// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.inspection.NodeSurvey;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeQuorumResponse;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Everything that one diagnosis is based on: this node's metadata, the quorum's state and a probe of each node. <i>Immutable.</i>
 *
 * @param voters the ids of the quorum's voters, as far as this node knows them
 * @param confirmed whether the controller has just committed a probe that this node has applied
 * @param nowMillis the cluster time, in milliseconds since 1970
 */
public record ClusterSnapshot(
        MetadataImage image,
        Set<Integer> voters,
        DescribeQuorumResponse quorum,
        NodeSurvey survey,
        boolean confirmed,
        long nowMillis) {

    private static final long ELECTION_MILLIS = 10_000;

    /** Completes on a call thread, because a diagnosis scans all partitions and must not hold up the loop that answered last. */
    public static CompletableFuture<ClusterSnapshot> take(AdminContext context, CompletableFuture<Boolean> confirmed) {
        var quorum = context.nodes().quorumOrError();
        var survey = context.nodes().survey(context.image().get());
        return CompletableFuture.allOf(quorum, survey, confirmed)
                .thenApplyAsync(
                        done -> new ClusterSnapshot(
                                context.image().get(),
                                context.local().voters(),
                                quorum.join(),
                                survey.join(),
                                confirmed.join(),
                                context.local().nowMillis()),
                        context.calls());
    }

    /** Returns a snapshot only if the metadata is stale. It calls no other node while this one has contact with the quorum. */
    public static CompletableFuture<Optional<ClusterSnapshot>> takeIfStale(AdminContext context) {
        return context.local().metadataAge().isEmpty()
                ? CompletableFuture.completedFuture(Optional.empty())
                : take(context, CompletableFuture.completedFuture(false))
                        .thenApply(snapshot -> Optional.of(snapshot).filter(ClusterSnapshot::isStale));
    }

    /** Whether the image may be arbitrarily wrong, because the quorum has no leader or this node does not follow it. */
    public boolean isStale() {
        return !hasQuorumLeader() || survey.report(survey.self()).getMetadataStale();
    }

    boolean hasQuorumLeader() {
        return quorum.getLeader() != 0 && !quorum.hasError();
    }

    /** Says how old the metadata is, and how to restore the quorum. Call it only if the metadata is stale. */
    public ClusterProblem staleMetadata() {
        return StaleMetadata.of(this);
    }

    /**
     * Whether the metadata calls the node alive although it does not serve. A probe overrules only stale metadata, because a busy node
     * can miss one, and a working controller fences a dead node within seconds.
     */
    public boolean isMissing(int node) {
        return !survey.isServing(node)
                && isStale()
                && !isElecting()
                && !hasQuorumElsewhere()
                && image.broker(node).filter(BrokerImage::fenced).isEmpty();
    }

    /** Whether not even the host of another node has answered. This node then cannot tell their failure from its own. */
    public boolean reachesNoPeer() {
        return isStale()
                && survey.reports().size() == 1
                && !survey.errors().isEmpty()
                && !survey.errors().containsValue(NodeSurvey.REFUSED);
    }

    /** Whether another node still has current metadata, long after this one lost the controller. The fault is then likely to be here. */
    boolean hasQuorumElsewhere() {
        return survey.report(survey.self()).getMetadataAgeMs() >= ELECTION_MILLIS
                && survey.reports().keySet().stream()
                        .filter(survey::isServing)
                        .map(survey::report)
                        .anyMatch(report -> !report.getMetadataStale() && report.getMetadataAgeMs() == 0);
    }

    /** Whether enough voters run that a new controller will soon correct the metadata. */
    private boolean isElecting() {
        long able = voters.stream().filter(survey::canVote).count();
        return able > voters.size() / 2 && survey.report(survey.self()).getMetadataAgeMs() < ELECTION_MILLIS;
    }

    public boolean isDown(int node) {
        return !image.isEligible(node) || isMissing(node);
    }

    public boolean hasLeader(PartitionImage partition) {
        return partition.hasLeader() && !isMissing(partition.leader());
    }

    /** A missing node neither leads the partition nor is in sync. */
    PartitionImage probed(PartitionImage partition) {
        return new PartitionImage(
                partition.partition(),
                partition.assignment(),
                new PartitionImage.InSync(inSync(partition), partition.elr(), partition.lastKnownElr()),
                new PartitionImage.Leadership(
                        hasLeader(partition) ? partition.leader() : PartitionImage.NO_LEADER, partition.leaderEpoch()),
                partition.partitionEpoch(),
                partition.minIsr(),
                partition.durability(),
                partition.lastUncleanEpoch());
    }

    /** Returns how a listing shows partitions, so that it agrees with the health check. */
    static UnaryOperator<PartitionImage> view(Optional<ClusterSnapshot> stale) {
        return stale.isPresent() ? stale.get()::probed : UnaryOperator.identity();
    }

    /** The members of the ISR, without the nodes that are missing. */
    public List<Integer> inSync(PartitionImage partition) {
        return isStale()
                ? partition.isr().stream().filter(node -> !isMissing(node)).toList()
                : partition.isr();
    }

    public List<Integer> outOfSync(PartitionImage partition) {
        return isStale()
                ? Stream.concat(
                                partition.outOfSync().stream(),
                                partition.isr().stream().filter(this::isMissing))
                        .toList()
                : partition.outOfSync();
    }
}
