// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.hold;

import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.internal.v1.QueuePositions;
import io.varve.replication.RetentionHold;
import io.varve.storage.LogId;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * How far all queues have come, as their coordinators have answered one round of questions. <i>Immutable.</i>
 *
 * @param isComplete whether every shard has answered
 */
record Positions(MetadataImage image, Map<UUID, List<QueuePositions>> byTopic, boolean isComplete) {

    static final Positions NONE = new Positions(MetadataImage.EMPTY, Map.of(), true);

    /** Returns the offset at which retention by time must stop (Q30). */
    long heldOffset(LogId id) {
        if (!isComplete
                && image.topic(id.topicId()).filter(TopicImage::hasQueues).isPresent()) { // Q31
            return 0;
        }
        return queues(id).stream()
                .mapToLong(queue -> heldOffset(queue, id.partition()))
                .min()
                .orElse(RetentionHold.NONE);
    }

    List<QueuePositions> queues(LogId id) {
        return byTopic.getOrDefault(id.topicId(), List.of());
    }

    long heldOffset(QueuePositions queue, int partition) {
        GroupConfig config = image.groupConfig(queue.getQueue());
        if (!config.holdsRetention()) {
            return RetentionHold.NONE;
        }
        if (queue.containsPartitions(partition)) {
            return queue.getPartitionsOrThrow(partition).getFirstUnfinishedOffset();
        }
        boolean wasAdded = partition >= queue.getInitialPartitions(); // Q20
        return wasAdded || config.startsAtEarliest() || config.lookBack().isPresent() ? 0 : RetentionHold.NONE;
    }
}
