// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;

/**
 * The version, features and limits of a node. To detect a capability, check the features rather than the version.
 * <i>Immutable.</i>
 *
 * @param minProtocolVersion the oldest supported protocol version (inclusive)
 * @param maxProtocolVersion the newest supported protocol version (inclusive)
 * @param featureLevel the cluster's feature level
 * @param clusterId the cluster id, a UUID in Kafka's text format
 */
public record ServerInfo(
        String version,
        int minProtocolVersion,
        int maxProtocolVersion,
        int featureLevel,
        List<String> features,
        String clusterId,
        int nodeId,
        Limits limits) {
    public ServerInfo {
        features = List.copyOf(features);
    }

    /**
     * The limits that a node enforces.
     *
     * @param maxBatchBytes the maximum batch size for any topic
     * @param maxInFlightBatches the maximum number of unacknowledged batches per partition for an idempotent producer
     * @param maxTopicNameLength the maximum length of a topic name, in characters
     * @param maxPartitions the maximum number of partitions of a topic
     */
    public record Limits(int maxBatchBytes, int maxInFlightBatches, int maxTopicNameLength, int maxPartitions) {}
}
