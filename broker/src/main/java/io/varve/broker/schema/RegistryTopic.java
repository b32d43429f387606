// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.schema;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.SchemaTopic;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ErrorReason;

/** Protects the topic of the schema registry from other writers. */
public final class RegistryTopic {
    private RegistryTopic() {}

    /**
     * R2: refuses to change the records of a topic that the schema registry owns.
     *
     * @throws BrokerException if it owns this topic
     */
    public static void requireNotOwned(TopicImage topic) {
        if (SchemaTopic.isOwned(topic)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "topic " + topic.name() + " belongs to the schema registry, which alone can change its records",
                    "use varve schema or the registry's REST API");
        }
    }
}
