// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.Optional;

/**
 * The configs and partitions of a topic. <i>Immutable.</i>
 *
 * @param topicId the topic id, a UUID in Kafka's text format
 * @param minInsyncReplicas the effective value of {@code min.insync.replicas}
 * @param durability {@code flushed} if acknowledged records are on disk, or {@code written} if they are in the page
 *     cache
 * @param error present if the topic could not be described, in which case only the name is valid
 */
public record TopicDescription(
        String name,
        String topicId,
        int replicationFactor,
        int minInsyncReplicas,
        String durability,
        List<ConfigEntry> configs,
        List<PartitionDescription> partitions,
        Optional<VarveException> error) {
    public TopicDescription {
        configs = List.copyOf(configs);
        partitions = List.copyOf(partitions);
    }
}
