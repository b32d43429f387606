// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

/** How much of a thing there may be. */
public final class TopicLimits {

    /** Of one topic. */
    public static final int MAX_PARTITIONS = 10_000;

    private static final int DEFAULT_REPLICATION_FACTOR = 3;

    private TopicLimits() {}

    /** Of a topic that is created without one in a cluster of so many nodes. */
    public static int defaultReplicationFactor(int nodes) {
        return Math.min(DEFAULT_REPLICATION_FACTOR, nodes);
    }
}
