// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import io.varve.metadata.topic.TopicConfigKey.OneOf;
import java.util.List;
import java.util.Map;

/** The topic configs of the schema registry. */
public final class SchemaConfigs {
    public static final String KEY_VALIDATION = "confluent.key.schema.validation";
    public static final String VALUE_VALIDATION = "confluent.value.schema.validation";

    // The values of schema.registry.
    public static final String NONE = "none";
    public static final String FOLLOW = "follow";
    public static final String OWN = "own";

    static final List<TopicConfigKey> KEYS = List.of(
            new TopicConfigKey(
                    TopicConfigCatalog.SCHEMA_REGISTRY,
                    new OneOf(List.of(NONE, FOLLOW, OWN)),
                    NONE,
                    false,
                    "Whether this topic stores the schema registry. With 'follow', the registry only reads it. With 'own', which"
                            + " only the registry can set, the registry is its only writer. At most one topic can store the"
                            + " registry, and it must have one partition and cleanup.policy=compact. That topic cannot be deleted or"
                            + " trimmed. Changing this config needs the permission 'alter' on the cluster. Kafka has no such config."),
            validation(KEY_VALIDATION, "key"),
            validation(VALUE_VALIDATION, "value"));

    private SchemaConfigs() {}

    private static TopicConfigKey validation(String name, String part) {
        String meaning = "Whether each " + part
                + " that is not null must begin with a zero byte and a schema id of the subject TOPIC-" + part
                + ". A batch with any other " + part
                + " is refused with INVALID_RECORD. The bytes after the id are not checked. The cluster"
                + " must have a schema registry, and the topic cannot receive MQTT messages.";
        return new TopicConfigKey(name, new OneOf(List.of("false", "true")), "false", false, meaning);
    }

    /** Returns the value of {@code schema.registry}. */
    public static String role(Map<String, String> configs) {
        return configs.getOrDefault(TopicConfigCatalog.SCHEMA_REGISTRY, NONE);
    }

    public static boolean isRegistry(Map<String, String> configs) {
        return !role(configs).equals(NONE);
    }

    public static boolean validatesKeys(Map<String, String> configs) {
        return "true".equals(configs.get(KEY_VALIDATION));
    }

    public static boolean validatesValues(Map<String, String> configs) {
        return "true".equals(configs.get(VALUE_VALIDATION));
    }

    public static boolean validates(Map<String, String> configs) {
        return validatesKeys(configs) || validatesValues(configs);
    }
}
