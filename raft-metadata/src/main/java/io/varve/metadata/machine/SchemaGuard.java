// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.SchemaTopic;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.SchemaConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.AclWords;
import io.varve.proto.v1.ErrorReason;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/** What R1, R2 and the validation of schema ids require of the metadata. Each refusal is empty if the change is allowed. */
final class SchemaGuard {
    private SchemaGuard() {}

    /** @param topic has the wanted configs, each of which is valid by itself */
    static Optional<MetadataError> registryRefusal(MetadataImage image, TopicImage topic, int partitions) {
        if (!SchemaConfigs.isRegistry(topic.configs())) {
            return Optional.empty();
        }
        TopicImage current = SchemaTopic.find(image);
        if (current != null && !current.id().equals(topic.id())) {
            return refuse(
                    topic.name(),
                    "topic " + current.name() + " already stores the schema registry",
                    "to replace it, first run varve topic alter " + current.name() + " --set schema.registry=none");
        }
        if (topic.internal()) {
            return refuse(topic.name(), "an internal topic cannot store the schema registry", "choose another topic");
        }
        if (partitions != 1) {
            return refuse(
                    topic.name(),
                    "the schema registry's topic must have 1 partition, not " + partitions,
                    "use a topic with one partition");
        }
        if (!TopicConfigCatalog.isCompacted(topic) || TopicConfigCatalog.hasDeletePolicy(topic)) {
            return refuse(
                    topic.name(),
                    "the schema registry's topic must have cleanup.policy=compact, not \""
                            + TopicConfigCatalog.value(topic, TopicConfigCatalog.CLEANUP_POLICY) + "\"",
                    "set cleanup.policy=compact; for a mirror, do that on its source");
        }
        if (SchemaConfigs.validates(topic.configs())) {
            return refuse(
                    topic.name(),
                    "the schema registry's topic cannot validate schema ids",
                    "validate the topics of your applications instead");
        }
        return SchemaTopic.isOwned(topic) && topic.acceptsDeadLetters()
                ? refuse(
                        topic.name(),
                        "a topic that the schema registry owns cannot accept dead letters",
                        "unset " + TopicConfigCatalog.DEAD_LETTERS_ENABLE)
                : Optional.empty();
    }

    /** @param configs the wanted ones, each of which is valid by itself */
    static Optional<MetadataError> changeRefusal(
            MetadataImage image, TopicImage topic, SortedMap<String, String> configs) {
        TopicImage next = TopicImage.of(topic.id(), topic.name(), configs, topic.durability());
        Optional<MetadataError> refusal =
                registryRefusal(image, next, topic.partitions().size());
        if (topic.mode().isMirror()) { // It gets its source's validation configs, which do not apply to copies.
            return SchemaTopic.isOwned(next)
                    ? Optional.of(MirrorGuard.refusal(topic, "the schema registry can only follow it"))
                    : refusal;
        }
        // A promoted or restored topic may already validate, which must not block changes of its other configs.
        if (SchemaConfigs.validates(topic.configs()) && !SchemaTopic.isOwned(next)) {
            return refusal;
        }
        return refusal.or(() -> validationRefusal(image, topic.name(), configs))
                .or(() -> image.mqttRoutes().list().stream()
                        .filter(route -> route.topicId().equals(topic.id()))
                        .flatMap(route -> routeRefusal(next, route).stream())
                        .findFirst());
    }

    /** Refuses validation without a registry. Links and restores skip this check, because they may create a topic before its registry. */
    static Optional<MetadataError> validationRefusal(MetadataImage image, String topic, Map<String, String> configs) {
        // Below the level, the configs are refused as unknown, in the same words as on older voters.
        return image.featureLevel() >= FeatureRange.SCHEMAS
                        && SchemaConfigs.validates(configs)
                        && SchemaTopic.find(image) == null
                ? refuse(
                        topic,
                        "schema ids cannot be validated, because the cluster has no schema registry yet",
                        "first register a schema with varve schema create")
                : Optional.empty();
    }

    static Optional<MetadataError> routeRefusal(TopicImage topic, MqttRoute route) {
        boolean isOwned = SchemaTopic.isOwned(topic);
        if (!isOwned && !(route.direction().inward() && SchemaConfigs.validates(topic.configs()))) {
            return Optional.empty();
        }
        String conflict = isOwned
                ? "a topic that the schema registry owns cannot have"
                : "a topic that validates schema ids cannot receive messages from";
        return refuse(
                topic.name(),
                conflict + " the MQTT route " + AclWords.shell(route.filter()),
                "route these messages to another topic");
    }

    /** Stops the registry's writes to a topic that may lack ids, until an operator adopts it again (R8). */
    static void returnToFollow(Draft draft, UUID topicId) {
        TopicImage topic = draft.image().topic(topicId).orElseThrow();
        if (SchemaTopic.isOwned(topic)) {
            var configs = new TreeMap<>(topic.configs());
            configs.put(TopicConfigCatalog.SCHEMA_REGISTRY, SchemaConfigs.FOLLOW);
            draft.emit(new TopicRecord(topicId, topic.name(), configs, topic.durability()));
        }
    }

    private static Optional<MetadataError> refuse(String topic, String problem, String hint) {
        return Optional.of(
                MetadataError.of(ErrorReason.ERROR_REASON_INVALID_CONFIG, "topic " + topic + ": " + problem, hint));
    }
}
