// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.Map;
import java.util.Optional;

/** The checks and errors that several operations share. */
public final class AdminErrors {

    /** The most items of one {@code varve.v1} request, and of one metadata command. */
    static final int MAX_ITEMS = 1000;

    private AdminErrors() {}

    public static BrokerException invalid(String message) {
        return new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, message);
    }

    static void requireItems(String field, int count) {
        if (count < 1 || count > MAX_ITEMS) {
            throw invalid("%s must have 1 to %d elements, but has %d".formatted(field, MAX_ITEMS, count));
        }
    }

    /** Converts the controller's refusal of one item. */
    static Error of(MetadataError refusal) {
        return BrokerException.errorOf(refusal, Outcome.OUTCOME_NOT_APPLIED);
    }

    static Error unknownTopic(String name) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                "there is no topic " + name,
                "create it with: varve topic create " + name,
                Map.of("topic", name));
    }

    public static Error unknownPartition(Optional<TopicImage> topic, String name, int partition) {
        if (topic.isEmpty()) {
            return unknownTopic(name);
        }
        return Refusals.of(
                ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                "topic %s has partitions 0 to %d, not %d"
                        .formatted(name, topic.get().partitions().size() - 1, partition),
                "list its partitions with varve topic describe " + name,
                Map.of("topic", name, "partition", Integer.toString(partition)));
    }

    public static TopicImage requireTopic(MetadataImage image, String name) {
        return image.topic(name).orElseThrow(() -> new BrokerException(unknownTopic(name)));
    }

    /** Returns the topic, or throws a {@link BrokerException} unless it has this partition. */
    static TopicImage requirePartition(MetadataImage image, String name, int partition) {
        Optional<TopicImage> topic = image.topic(name);
        return topic.filter(found -> found.partition(partition).isPresent())
                .orElseThrow(() -> new BrokerException(unknownPartition(topic, name, partition)));
    }

    /** Returns the node, or throws a {@link BrokerException} whose message ends with the consequence, which may be empty. */
    public static BrokerImage requireNode(MetadataImage image, int id, String consequence) {
        return image.broker(id)
                .orElseThrow(() -> new BrokerException(Refusals.of(
                        ErrorReason.ERROR_REASON_BROKER_ID_NOT_REGISTERED,
                        "node " + id + " is not registered" + consequence,
                        "list the nodes with varve broker list",
                        Map.of("broker", Integer.toString(id)))));
    }
}
