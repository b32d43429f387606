// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

/** The partition limit and the default replication factor of topics. */
public final class TopicLimits {

    /** The maximum number of partitions of one topic. */
    public static final int MAX_PARTITIONS = 10_000;

    private static final int DEFAULT_REPLICATION_FACTOR = 3;

    private TopicLimits() {}

    /** Returns the default replication factor in a cluster with this many nodes. */
    public static int defaultReplicationFactor(int nodes) {
        return Math.min(DEFAULT_REPLICATION_FACTOR, nodes);
    }
}
