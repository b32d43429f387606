// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Translates topic configs from Kafka's names and values. <i>Immutable.</i>
 *
 * @param featureLevel the cluster's feature level, which decides whether the newest configs can be stored
 */
record ConfigDialect(int featureLevel) {
    static final String UNCLEAN_ELECTION = TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG;

    /** Kafka 4 removed this config. It is accepted at its default, which programs copy from Kafka 3. */
    static final String TIMESTAMP_DIFFERENCE = "message.timestamp.difference.max.ms";

    static final String UNLIMITED = Long.toString(Long.MAX_VALUE);

    /** Returns the name under which the config is stored, or empty if the cluster stores no such config. */
    Optional<String> storedName(String name) {
        return Optional.of(name.equals(UNCLEAN_ELECTION) ? TopicConfigCatalog.UNCLEAN_RECOVERY : name)
                .filter(stored -> TopicConfigCatalog.acceptedAt(featureLevel).containsKey(stored));
    }

    /** Adds the config under the name that is stored. Unknown names and wrong values are left for the controller to refuse. */
    void put(String name, @Nullable String value, Map<String, String> configs) {
        if (value == null) {
            throw Errors.INVALID_CONFIG.exception("topic config " + name + " has no value");
        }
        String plain = TopicConfigCatalog.plain(name, value.strip());
        if (name.equals(UNCLEAN_ELECTION)) {
            configs.put(TopicConfigCatalog.UNCLEAN_RECOVERY, recovery(plain));
        } else if (name.equals(TIMESTAMP_DIFFERENCE)) {
            requireUnlimited(plain);
        } else if (!isDefaultThatCannotBeStored(name, plain)) {
            configs.put(name, plain);
        }
    }

    /** Until an upgrade is finalized, the defaults of newer configs are accepted and dropped, because DescribeConfigs shows them. */
    private boolean isDefaultThatCannotBeStored(String name, String value) {
        TopicConfigKey key = TopicConfigCatalog.accepted().get(name);
        return key != null && storedName(name).isEmpty() && key.defaultValue().equals(value);
    }

    private static void requireUnlimited(String difference) {
        if (!difference.equals(UNLIMITED)) {
            throw Errors.INVALID_CONFIG.exception("topic config %s = \"%s\" was replaced in Kafka 4: set %s and %s"
                    .formatted(
                            TIMESTAMP_DIFFERENCE,
                            difference,
                            TopicConfigCatalog.MESSAGE_TIMESTAMP_BEFORE_MAX_MS,
                            TopicConfigCatalog.MESSAGE_TIMESTAMP_AFTER_MAX_MS));
        }
    }

    static String recovery(String unclean) {
        return switch (unclean.toLowerCase(Locale.ROOT)) {
            case "true" -> TopicConfigCatalog.BALANCED;
            case "false" -> TopicConfigCatalog.MANUAL;
            default ->
                throw Errors.INVALID_CONFIG.exception(
                        "topic config " + UNCLEAN_ELECTION + " = \"" + unclean + "\" is neither true nor false");
        };
    }

    /** Translates a value of {@link TopicConfigCatalog#UNCLEAN_RECOVERY} to Kafka's boolean. */
    static String unclean(String recovery) {
        return Boolean.toString(recovery.equals(TopicConfigCatalog.BALANCED));
    }
}
