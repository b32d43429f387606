// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Warns where the replica count and {@code min.insync.replicas} give less durability or availability than an operator may expect. */
public final class MinIsrWarning {
    private MinIsrWarning() {}

    /** Returns empty if {@code replicas}, which the partition has or is to get, are enough. With fewer, it stays writable (P25). */
    public static Optional<String> of(String topic, PartitionImage partition, List<Integer> replicas) {
        int count = replicas.size();
        if (count == 0 || count >= partition.minIsr()) {
            return Optional.empty();
        }
        return Optional.of("%s:%d %s %d %s although min.insync.replicas is %d, so acks=all waits for only %d"
                .formatted(
                        topic,
                        partition.partition(),
                        replicas.equals(partition.replicas()) ? "has" : "is left with",
                        count,
                        count == 1 ? "replica" : "replicas",
                        partition.minIsr(),
                        count));
    }

    /**
     * Warns of a new topic with two replicas, whose default min ISR is 2. Kafka's is 1, so its users expect such a topic to survive a failure.
     *
     * @param subject names the topic or the topics
     */
    public static Optional<String> ofNewTopic(String subject, int replicationFactor, Map<String, String> configs) {
        return replicationFactor != 2 || configs.containsKey(TopicConfigCatalog.MIN_INSYNC_REPLICAS)
                ? Optional.empty()
                : Optional.of(
                        subject
                                + " has 2 replicas and the default min.insync.replicas of 2, so unlike in Kafka it refuses acks=all"
                                + " and idempotent writes while either node is down; use 3 replicas, or set min.insync.replicas=1 to accept the lower durability");
    }
}
