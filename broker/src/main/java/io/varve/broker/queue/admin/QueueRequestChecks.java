// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ErrorReason;

/** The checks that the calls of workers and of administrators share. Each refuses with a {@link BrokerException}. */
public final class QueueRequestChecks {
    private QueueRequestChecks() {}

    public static void requireName(String queue) {
        if (queue.isEmpty() || queue.length() > GroupConfigCatalog.MAX_GROUP_ID_LENGTH) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_GROUP_ID,
                    "the name of a queue must have 1 to " + GroupConfigCatalog.MAX_GROUP_ID_LENGTH
                            + " characters, but this one has " + queue.length(),
                    "choose another name");
        }
    }

    /** Returns the topic unless it is internal. */
    public static TopicImage requireOrdinary(TopicImage topic) {
        if (topic.internal()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION,
                    "topic " + topic.name() + " is internal, and a queue reads only ordinary topics",
                    "read it with a consumer instead");
        }
        return topic;
    }
}
