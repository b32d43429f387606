// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.Futures;
import io.varve.broker.inspection.LeaderQueries;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ConfigEntry;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.LeaderView;
import io.varve.proto.v1.PartitionDescription;
import io.varve.proto.v1.TopicDescription;
import io.varve.proto.v1.TopicMode;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** Describes topics from the image and from the leaders of their partitions. <i>Thread-safe.</i> */
record TopicDescriptions(LeaderQueries leaders, UnaryOperator<PartitionImage> view) {

    /** Never fails. A partition whose leader does not answer has only its metadata, and a status that gives the reason. */
    CompletableFuture<TopicDescription> describe(MetadataImage image, String name) {
        Optional<TopicImage> found = image.topic(name);
        if (found.isEmpty()) {
            return CompletableFuture.completedFuture(TopicDescription.newBuilder()
                    .setName(name)
                    .setError(AdminErrors.unknownTopic(name))
                    .build());
        }
        TopicImage topic = found.get();
        var description = TopicDescription.newBuilder()
                .setName(topic.name())
                .setTopicId(Uuids.toText(topic.id()))
                .setMode(mode(topic))
                .setTiered(topic.isTiered())
                .setLink(topic.mode().link())
                .setReplicationFactor(topic.replicationFactor())
                .setDurability(topic.durability().word());
        topic.partitions().stream()
                .mapToInt(PartitionImage::effectiveMinIsr)
                .findFirst()
                .ifPresent(description::setMinInsyncReplicas);
        TopicConfigCatalog.of(topic).stream()
                .map(TopicConfigKey::name)
                .forEach(config -> description.addConfigs(ConfigEntry.newBuilder()
                        .setName(config)
                        .setValue(TopicConfigCatalog.value(topic, config))
                        .setIsDefault(!topic.configs().containsKey(config))));
        return Futures.all(topic.partitions().stream()
                        .map(p -> describe(topic.id(), view.apply(p)))
                        .toList())
                .thenApply(
                        partitions -> description.addAllPartitions(partitions).build());
    }

    private CompletableFuture<PartitionDescription> describe(UUID topicId, PartitionImage partition) {
        var description = PartitionDescription.newBuilder()
                .setPartition(partition.partition())
                .setLeader(partition.leader())
                .setLeaderEpoch(partition.leaderEpoch())
                .setPartitionEpoch(partition.partitionEpoch())
                .addAllReplicas(partition.replicas())
                .addAllIsr(partition.isr())
                .addAllElr(partition.elr());
        if (!partition.hasLeader()) {
            return CompletableFuture.completedFuture(description
                    .setStatus(ErrorReasons.name(ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE))
                    .build());
        }
        return leaders.partition(topicId, partition).thenApply(response -> {
            LeaderView seen = response.getView();
            if (seen.hasTiers()) {
                description.setTiers(seen.getTiers());
            }
            return description
                    .setLogStartOffset(seen.getLogStartOffset())
                    .setHighWatermark(seen.getHighWatermark())
                    .setLogEndOffset(seen.getLogEndOffset())
                    .setFlushedEndOffset(seen.getFlushedEndOffset())
                    .setSizeBytes(seen.getSizeBytes())
                    .setStatus(
                            response.hasError()
                                    ? ErrorReasons.name(response.getError().getReason())
                                    : seen.getStatus())
                    .build();
        });
    }

    static TopicMode mode(TopicImage topic) {
        return switch (topic.mode().kind()) {
            case WRITABLE -> TopicMode.TOPIC_MODE_WRITABLE;
            case READ_ONLY -> TopicMode.TOPIC_MODE_READ_ONLY;
            case MIRROR -> TopicMode.TOPIC_MODE_MIRROR;
        };
    }
}
