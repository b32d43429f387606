// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import io.varve.metadata.image.TopicImage;
import java.util.Set;

/**
 * The goal of a reassignment plan. <i>Immutable.</i>
 *
 * @param topics topic names, or empty for all; replicas of other topics do not move, but count towards the balance
 * @param leaving ids of nodes to empty, in addition to those being decommissioned
 * @param onlyLeaving whether to plan only the required moves, without balancing
 * @param replicationFactor the new replication factor of the topics, or 0 to keep it
 */
public record Goal(Set<String> topics, Set<Integer> leaving, boolean onlyLeaving, int replicationFactor) {

    /** Balances all topics and empties the nodes that are being decommissioned. */
    public static final Goal EVEN = new Goal(Set.of(), Set.of(), false, 0);

    public Goal {
        topics = Set.copyOf(topics);
        leaving = Set.copyOf(leaving);
    }

    boolean includes(TopicImage topic) {
        return topics.isEmpty() || topics.contains(topic.name());
    }
}
