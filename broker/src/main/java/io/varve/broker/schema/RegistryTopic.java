// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.schema;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.metadata.image.SchemaTopic;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.SchemaConfigs;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.Optional;

/** Protects the topic of the schema registry from other writers, and from deletion. */
public final class RegistryTopic {
    private RegistryTopic() {}

    /** R2: returns why the topic cannot be deleted or trimmed, or empty if it does not store the registry. */
    public static Optional<Error> removalRefusal(TopicImage topic) {
        return SchemaConfigs.isRegistry(topic.configs())
                ? Optional.of(Refusals.of(
                        ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                        "topic " + topic.name()
                                + " stores the schema registry, without which records with schema ids cannot be decoded",
                        "to give up all schemas, first run varve topic alter " + topic.name()
                                + " --set schema.registry=none"))
                : Optional.empty();
    }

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
