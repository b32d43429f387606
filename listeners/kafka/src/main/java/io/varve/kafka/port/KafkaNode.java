// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.port;

import io.varve.broker.data.DataPlane;
import io.varve.broker.security.Authentication;
import io.varve.group.GroupCoordinator;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/**
 * The node that a listener belongs to. *Thread-safe.*
 *
 * @param image the newest here
 * @param groupsReady completes when the topic that keeps groups is there, which it makes first where it is missing
 */
public record KafkaNode(
        int id,
        UUID clusterId,
        Supplier<MetadataImage> image,
        DataPlane data,
        Administration administration,
        GroupCoordinator groups,
        Supplier<CompletableFuture<Void>> groupsReady,
        Authentication authentication) {

    /** Empty if there is no such topic. */
    public String topicName(Uuid topic) {
        return image.get().topic(Ids.ours(topic)).map(TopicImage::name).orElse("");
    }
}
