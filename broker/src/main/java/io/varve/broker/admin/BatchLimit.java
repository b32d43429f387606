// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.Refusals;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.Sizes;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The {@code max.batch.bytes} of one node. Nodes publish theirs in the metadata, so that a topic cannot allow batches that one of its future leaders
 * would refuse. <i>Immutable.</i>
 */
public record BatchLimit(int nodeId, int bytes) {
    /** The lowest default. A node that has published no limit has this one. */
    public static final int BASE_BYTES = 8 << 20;

    /** It is stored among a node's overrides of cluster configs, whose readers ignore it because it is not in their catalog. */
    private static final String KEY = "published.max.batch.bytes";

    /** Returns the limit for the partitions that this node leads. */
    public static BatchLimit own(NodeProfile self) {
        return new BatchLimit(self.id(), self.maxBatchBytes());
    }

    /** Returns the limit for topics: that of the smallest node, even if it is down. */
    public static BatchLimit smallest(MetadataImage image, NodeProfile self) {
        BatchLimit smallest = own(self);
        for (BrokerImage node : image.brokers().values()) {
            // A node that is starting for the first time may not have published its limit yet.
            boolean counts = node.id() != self.id() && node.liveness().lastUnfencedEpoch() > 0;
            int published = publishedBytes(image, node.id());
            if (counts && published < smallest.bytes) {
                smallest = new BatchLimit(node.id(), published);
            }
        }
        return smallest;
    }

    private static int publishedBytes(MetadataImage image, int node) {
        String value = image.entityConfigs()
                .of(EntityType.CLUSTER, ClusterConfigs.entityName(node))
                .get(KEY);
        return value == null ? BASE_BYTES : Integer.parseInt(value);
    }

    /** Returns the command that publishes this limit, unless the image has it. */
    public Optional<AlterEntityConfigs> publication(MetadataImage image) {
        if (publishedBytes(image, nodeId) == bytes) {
            return Optional.empty();
        }
        var change = new TreeMap<>(Map.of(KEY, Optional.of(Integer.toString(bytes))));
        return Optional.of(
                new AlterEntityConfigs(EntityType.CLUSTER, ClusterConfigs.entityName(nodeId), false, change));
    }

    /** Says how a node comes to accept batches of this size. */
    public static String remedy(long batchBytes) {
        return batchBytes <= BASE_BYTES
                ? "raise max.batch.bytes"
                : "raise VARVE_MEMORY to %dm, which the default of max.batch.bytes follows, or set max.batch.bytes"
                        .formatted(memoryMib(batchBytes));
    }

    /** Returns the VARVE_MEMORY for batches of this size. It inverts the node's memory plan and the launcher's division of the memory. */
    public static long memoryMib(long batchBytes) {
        return 64 * ((batchBytes + (1 << 20) - 1) >> 20) + 256;
    }

    static Optional<Error> problem(MetadataImage image, NodeProfile self, String topic, Map<String, String> configs) {
        String wanted = configs.get(TopicConfigCatalog.MAX_MESSAGE_BYTES);
        BatchLimit limit = smallest(image, self);
        if (wanted == null
                || TopicConfigCatalog.problem(TopicConfigCatalog.MAX_MESSAGE_BYTES, wanted)
                        .isPresent()
                || Long.parseLong(wanted) <= limit.bytes) {
            return Optional.empty(); // The controller reports a value that is not a number.
        }
        return Optional.of(Refusals.of(
                ErrorReason.ERROR_REASON_INVALID_CONFIG,
                "topic " + topic + ": " + limit.exceededBy(TopicConfigCatalog.MAX_MESSAGE_BYTES, wanted),
                hint(Long.parseLong(wanted)),
                Map.of("topic", topic, "limit", Integer.toString(limit.bytes))));
    }

    String exceededBy(String config, String value) {
        return "%s = %s exceeds node %d's limit of %s per batch".formatted(config, value, nodeId, Sizes.exact(bytes));
    }

    static String hint(long wantedBytes) {
        return "on each node with a lower limit, " + remedy(wantedBytes);
    }
}
