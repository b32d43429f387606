// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigKey.OneOf;
import java.util.List;

/** Decides which topics get more partitions only by force. Nodes check this before they submit the command, so links are exempt. */
public final class PartitionIncrease {
    public static final String FORCE = "force.partition.increase";

    static final TopicConfigKey KEY = new TopicConfigKey(
            FORCE,
            new OneOf(List.of("false", "true")),
            "false",
            false,
            "Whether a compacted topic gets more partitions from a request that is not forced, which Kafka's requests cannot be."
                    + " Otherwise they are refused with POLICY_VIOLATION, because most keys would map to another partition, where their"
                    + " new values and tombstones never remove their old values. Kafka has no such config.");

    private PartitionIncrease() {}

    public static boolean needsForce(TopicImage topic) {
        return TopicConfigCatalog.isCompacted(topic)
                && !"true".equals(topic.configs().get(FORCE));
    }
}
