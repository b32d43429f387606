// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.Refusals;
import io.varve.broker.inspection.LeaderDescriptions;
import io.varve.broker.inspection.LeaderQueries;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ReplicaState;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Describes a partition from the image and from its leader. <i>Thread-safe.</i> */
public record PartitionDescriptions(LeaderQueries leaders) {

    private static final long UNKNOWN = -1;

    public CompletableFuture<DescribePartitionResponse> describe(MetadataImage image, String topicName, int partition) {
        Optional<TopicImage> topic = image.topic(topicName);
        Optional<PartitionImage> found = topic.flatMap(t -> t.partition(partition));
        if (topic.isEmpty() || found.isEmpty()) {
            return CompletableFuture.completedFuture(DescribePartitionResponse.newBuilder()
                    .setError(AdminErrors.unknownPartition(topic, topicName, partition))
                    .build());
        }
        PartitionImage p = found.get();
        CompletableFuture<InspectPartitionResponse> fromLeader = p.hasLeader()
                ? leaders.partition(topic.get().id(), p)
                : CompletableFuture.completedFuture(LeaderDescriptions.missing(noLeader(topicName, p)));
        return fromLeader.thenApply(seen -> answer(image, topic.get(), p, seen));
    }

    /** Corrects a description of stale metadata with the result of the probes. */
    static DescribePartitionResponse probed(
            DescribePartitionResponse described, MetadataImage image, ClusterSnapshot stale) {
        var corrected = described.toBuilder().setStaleMetadata(stale.staleMetadata());
        String topic = described.getMetadata().getTopic();
        image.topic(topic)
                .flatMap(found -> found.partition(described.getMetadata().getPartition()))
                .ifPresent(
                        partition -> corrected.setMetadata(PartitionListings.listing(topic, stale.probed(partition))));
        corrected.getReplicasBuilderList().stream()
                .filter(replica -> stale.isMissing(replica.getNodeId()))
                .forEach(replica -> replica.setInSync(false).setFenced(true));
        return corrected.build();
    }

    private static Error noLeader(String topic, PartitionImage partition) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
                "partition %s:%d has no leader since epoch %d"
                        .formatted(topic, partition.partition(), partition.leaderEpoch()),
                "start a node that hosts a replica: one of "
                        + (partition.elr().isEmpty() ? partition.replicas() : partition.elr()),
                Map.of("topic", topic, "partition", Integer.toString(partition.partition())));
    }

    private static DescribePartitionResponse answer(
            MetadataImage image, TopicImage topic, PartitionImage partition, InspectPartitionResponse fromLeader) {
        var answer = DescribePartitionResponse.newBuilder()
                .setMetadata(PartitionListings.listing(topic.name(), partition))
                .setTopicId(Uuids.toText(topic.id()))
                .setDurability(topic.durability().word());
        if (fromLeader.hasView()) {
            answer.setLeaderView(fromLeader.getView());
        }
        if (fromLeader.hasError()) {
            answer.setError(fromLeader.getError());
        }
        for (int node : partition.replicas()) {
            answer.addReplicas(replicaState(fromLeader, node)
                    .setNodeId(node)
                    .setInSync(partition.isr().contains(node))
                    .setEligible(partition.elr().contains(node))
                    .setFenced(!image.isEligible(node)));
        }
        return answer.build();
    }

    private static ReplicaState.Builder replicaState(InspectPartitionResponse fromLeader, int node) {
        return fromLeader.getReplicasList().stream()
                .filter(replica -> replica.getNodeId() == node)
                .findFirst()
                .map(ReplicaState::toBuilder)
                .orElseGet(() -> ReplicaState.newBuilder()
                        .setLogEndOffset(UNKNOWN)
                        .setFlushedEndOffset(UNKNOWN)
                        .setLagRecords(UNKNOWN)
                        .setLagBytes(UNKNOWN)
                        .setLagMs(UNKNOWN)
                        .setCaughtUpMs(UNKNOWN)
                        .setBytesPerSecond(UNKNOWN));
    }
}
