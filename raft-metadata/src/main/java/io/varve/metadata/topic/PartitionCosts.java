// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;

/** Estimates the heap that topics take on a node. A node and the controller compute it from the same metadata, so they agree. */
public final class PartitionCosts {
    /** A replica with its log and its first segment. */
    public static final long REPLICA_BYTES = 4100;

    /** Each further segment of a replica. */
    public static final long SEGMENT_BYTES = 400;

    /** The metadata of one partition of the cluster, which every node holds. */
    public static final long PARTITION_BYTES = 270;

    /** The metadata of one topic of the cluster, and the coordinators' views of it. */
    public static final long TOPIC_BYTES = 1500;

    /** The mode of a mirror topic, with the longest message of a pause. */
    public static final long MIRROR_BYTES = 1200;

    private PartitionCosts() {}

    /** Returns what a topic takes on every node, without its partitions. */
    public static long ofTopic(TopicImage topic) {
        return TOPIC_BYTES + (topic.mode().isMirror() ? MIRROR_BYTES : 0);
    }

    /** Returns what a topic takes on a node, without the further segments of its replicas. */
    public static long onNode(TopicImage topic, int nodeId) {
        long bytes = ofTopic(topic);
        for (PartitionImage partition : topic.partitions()) {
            bytes += PARTITION_BYTES + (partition.replicas().contains(nodeId) ? REPLICA_BYTES : 0);
        }
        return bytes;
    }
}
