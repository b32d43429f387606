// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The result of a command. <i>Immutable.</i> Results are stored in the image, so that a retry of a command with a
 * request id gets the original result and is not executed again.
 */
public sealed interface CommandResult {

    /** The command was refused. Nothing changed, except that a partition epoch may have been incremented (P21). */
    record Rejected(MetadataError error) implements CommandResult {}

    /** The command succeeded and has no result value. */
    record Done() implements CommandResult {}

    /**
     * The node was registered.
     *
     * @param brokerEpoch the node epoch of the new registration
     */
    record BrokerRegistered(long brokerEpoch) implements CommandResult {}

    /** One result for each topic of the command, in the same order. */
    record Topics(List<TopicResult> topics) implements CommandResult {
        public Topics {
            topics = List.copyOf(topics);
        }
    }

    /** One result for each partition of the command, in the same order. */
    record Partitions(List<PartitionResult> partitions) implements CommandResult {
        public Partitions {
            partitions = List.copyOf(partitions);
        }
    }

    /** The producer ids {@code first} to {@code first + count - 1} are allocated to the requesting node. */
    record ProducerIds(long first, int count) implements CommandResult {}

    /** The result for one topic. {@code error} is empty on success. */
    record TopicResult(
            String name, UUID topicId, int partitions, int replicationFactor, Optional<MetadataError> error) {

        public static TopicResult failed(String name, UUID topicId, MetadataError error) {
            return new TopicResult(name, topicId, 0, 0, Optional.of(error));
        }

        public static TopicResult of(TopicImage topic) {
            return new TopicResult(
                    topic.name(), topic.id(), topic.partitions().size(), topic.replicationFactor(), Optional.empty());
        }
    }

    /**
     * The result for one partition: its current state, which is empty if it does not exist, and the error if it was
     * refused.
     */
    record PartitionResult(
            UUID topicId, int partition, Optional<PartitionImage> state, Optional<MetadataError> error) {}

    /** Returns the error if the whole command was refused. */
    default Optional<MetadataError> rejection() {
        return this instanceof Rejected r ? Optional.of(r.error()) : Optional.empty();
    }
}
