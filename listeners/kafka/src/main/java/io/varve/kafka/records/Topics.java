// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.broker.security.Caller;
import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.replication.Partition;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Finds what requests name: old ones by name, new ones by id. *Thread-safe.* */
final class Topics {
    private final KafkaNode node;

    Topics(KafkaNode node) {
        this.node = node;
    }

    /**
     * A topic as a request named it.
     *
     * @param image null if there is none, or if the client may not do this to it
     * @param isRefused whether it may not
     */
    record Named(@Nullable TopicImage image, boolean byId, boolean isRefused) {
        UUID id() {
            return image == null ? new UUID(0, 0) : image.id();
        }

        /** Why a partition of it is not on this node. */
        Errors whyMissing(int partition) {
            if (isRefused) {
                return Errors.TOPIC_AUTHORIZATION_FAILED;
            }
            if (image == null) {
                return byId ? Errors.UNKNOWN_TOPIC_ID : Errors.UNKNOWN_TOPIC_OR_PARTITION;
            }
            Optional<PartitionImage> known = image.partition(partition);
            return known.isEmpty() ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.NOT_LEADER_OR_FOLLOWER;
        }
    }

    /**
     * @param operation what is to be done to it
     * @param name empty, or null, if the request has ids
     */
    Named find(Caller permissions, Operation operation, @Nullable String name, Uuid id) {
        MetadataImage now = node.image().get();
        String asked = name == null ? "" : name;
        boolean byId = asked.isEmpty();
        TopicImage found = (byId ? now.topic(Ids.ours(id)) : now.topic(asked)).orElse(null);
        String told = found == null ? asked : found.name();
        boolean isRefused = !told.isEmpty() && !permissions.may(operation, Resource.RESOURCE_TOPIC, told);
        return new Named(isRefused ? null : found, byId, isRefused);
    }

    @Nullable
    Partition here(Named topic, int partition) {
        return topic.image() == null ? null : node.records().find(topic.id(), partition);
    }
}
