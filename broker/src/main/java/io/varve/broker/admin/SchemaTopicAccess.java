// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.Refusals;
import io.varve.broker.schema.RegistryTopic;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.SchemaConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.AclWords;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.Map;
import java.util.Optional;

/** R1: who may choose or release the schema registry's topic. Each refusal is empty if the caller may. */
final class SchemaTopicAccess {
    private SchemaTopicAccess() {}

    static Optional<Error> creationRefusal(Caller caller, String topic, Map<String, String> configs) {
        return SchemaConfigs.isRegistry(configs)
                ? refusal(caller, topic, SchemaConfigs.role(configs))
                : Optional.empty();
    }

    static Optional<Error> deletionRefusal(Caller caller, MetadataImage image, String name) {
        return image.topic(name)
                .filter(topic -> SchemaConfigs.isRegistry(topic.configs()))
                .flatMap(topic ->
                        refusal(caller, name, SchemaConfigs.NONE).or(() -> RegistryTopic.removalRefusal(topic)));
    }

    /**
     * Kafka's tools repeat the configs that they keep, so a caller may repeat a value that it could not set. This method then removes it from
     * {@code changes}, because this node's metadata may be stale, and the repetition would undo a newer change.
     */
    static Optional<Error> screen(Caller caller, TopicImage topic, Map<String, Optional<String>> changes) {
        Optional<String> change = changes.get(TopicConfigCatalog.SCHEMA_REGISTRY);
        if (change == null || caller.isCluster()) {
            return Optional.empty();
        }
        String role = change.orElse(SchemaConfigs.NONE);
        if (role.equals(SchemaConfigs.role(topic.configs()))
                && (role.equals(SchemaConfigs.OWN)
                        || !caller.sees(Operation.OPERATION_ALTER, Resource.RESOURCE_CLUSTER, AclWords.CLUSTER))) {
            changes.remove(TopicConfigCatalog.SCHEMA_REGISTRY);
            return Optional.empty();
        }
        return refusal(caller, topic.name(), role);
    }

    private static Optional<Error> refusal(Caller caller, String topic, String role) {
        if (role.equals(SchemaConfigs.OWN) && !caller.isCluster()) {
            return Optional.of(Refusals.of(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG,
                    "topic " + topic
                            + ": schema.registry=own cannot be set directly, because the registry must check the topic's records first",
                    "run varve schema adopt " + topic,
                    Map.of("topic", topic)));
        }
        return Optional.ofNullable(
                        caller.denial(Operation.OPERATION_ALTER, Resource.RESOURCE_CLUSTER, AclWords.CLUSTER))
                .map(denial -> denial.toBuilder()
                        .setMessage(denial.getMessage()
                                + ", which is needed to choose or remove the schema registry's topic")
                        .build());
    }
}
