// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * P63: remembers in the metadata for which nodes the last rebalance was completed, so that only a change of the nodes starts another one. The
 * record is a digest, in an entity of its own beside the cluster's configs.
 */
public final class BalancedNodes {

    private static final String ENTITY = "healing";
    private static final String KEY = "balanced.nodes";

    private BalancedNodes() {}

    /** Returns whether a rebalance was completed for exactly the nodes that are up. */
    public static boolean isCurrent(MetadataImage image) {
        return digest(image).equals(recorded(image));
    }

    static boolean isRecorded(MetadataImage image) {
        return recorded(image) != null;
    }

    static CommandBody record(MetadataImage image) {
        return set(Optional.of(digest(image)));
    }

    static CommandBody forget() {
        return set(Optional.empty());
    }

    /** Identifies the nodes that are up, and their disks. A restart does not change it. */
    static String digest(MetadataImage image) {
        String nodes = image.brokers().values().stream()
                .filter(BrokerImage::eligible)
                .map(node -> node.id() + ":" + node.identity().directoryId())
                .collect(Collectors.joining(","));
        return UUID.nameUUIDFromBytes(nodes.getBytes(StandardCharsets.UTF_8)).toString();
    }

    private static @Nullable String recorded(MetadataImage image) {
        return image.entityConfigs().of(EntityType.CLUSTER, ENTITY).get(KEY);
    }

    private static CommandBody set(Optional<String> value) {
        return new AlterEntityConfigs(EntityType.CLUSTER, ENTITY, false, new TreeMap<>(Map.of(KEY, value)));
    }
}
