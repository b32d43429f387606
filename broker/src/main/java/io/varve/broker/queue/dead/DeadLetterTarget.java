// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.dead;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.core.QueuePartition;

/**
 * The dead-letter topic of a queue, as one metadata image shows it. Methods refuse with a {@link BrokerException}.
 * <i>Immutable.</i>
 *
 * @param maxBatchBytes the size limit of the topic, which only a single dead letter exceeds
 */
record DeadLetterTarget(String queue, TopicImage topic, int maxBatchBytes) {
    private static final String ENABLE = TopicConfigCatalog.DEAD_LETTERS_ENABLE;

    /** Finds the topic for a new batch, which must have opted in (Q22). */
    static DeadLetterTarget named(MetadataImage image, QueuePartition source, String name, int nodeMaxBytes) {
        String subject = "the dead-letter topic " + name + " of queue " + source.queue();
        TopicImage topic = image.topic(name)
                .orElseThrow(() -> new BrokerException(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        subject + " does not exist, so dead records wait until it does",
                        "create it with: varve topic create " + name + " -c " + ENABLE + "=true"));
        if (topic.id().equals(source.topicId())) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG,
                    subject + " is also a topic that the queue reads, so its dead letters would be delivered again",
                    "give the queue another dead-letter topic");
        }
        if (!topic.acceptsDeadLetters()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG,
                    subject + " does not accept dead letters, because its " + ENABLE + " is false",
                    "set it with: varve topic alter " + name + " --set " + ENABLE + "=true");
        }
        return of(source.queue(), topic, nodeMaxBytes);
    }

    /** Finds the topic of a stored batch. That batch may be in the log already, so it is repeated even if the topic has opted out. */
    static DeadLetterTarget ofBatch(MetadataImage image, String queue, DeadLetterBatch batch, int nodeMaxBytes) {
        TopicImage topic = image.topic(Uuids.fromBytes(batch.getTopicId()))
                .orElseThrow(() -> new BrokerException(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID,
                        "the dead-letter topic " + batch.getTopic() + " of queue " + queue + " was deleted"));
        return of(queue, topic, nodeMaxBytes);
    }

    private static DeadLetterTarget of(String queue, TopicImage topic, int nodeMaxBytes) {
        long topicMaxBytes = TopicConfigCatalog.number(topic, TopicConfigCatalog.MAX_MESSAGE_BYTES);
        return new DeadLetterTarget(queue, topic, (int) Math.min(nodeMaxBytes, topicMaxBytes));
    }

    boolean hasLeader(int partition) {
        return topic.partition(partition).filter(PartitionImage::hasLeader).isPresent();
    }

    /** Returns the first partition with a leader from this number on, so that the partitions of a queue spread out. */
    int choosePartition(int preferred) {
        int count = topic.partitions().size();
        for (int i = 0; i < count; i++) {
            if (hasLeader((preferred + i) % count)) {
                return (preferred + i) % count;
            }
        }
        throw noLeader(preferred % count);
    }

    void requireLeader(int partition) {
        if (!hasLeader(partition)) {
            throw noLeader(partition);
        }
    }

    private BrokerException noLeader(int partition) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
                "partition " + topic.name() + "-" + partition + ", which takes the dead letters of queue " + queue
                        + ", has no leader",
                "varve cluster health");
    }
}
