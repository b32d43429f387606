// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.metadata.topic.TopicConfigKey.OneOf;
import io.varve.metadata.topic.TopicConfigKey.WholeNumber;
import io.varve.proto.Quantities;
import java.util.Locale;
import java.util.Optional;

/**
 * One cluster config. <i>Immutable.</i>
 *
 * @param definition the stored name, the valid values, the default and the description
 * @param kafkaName the name under which a Kafka broker has the config, or else the stored name
 * @param perNode whether a single node can have a value of its own
 * @param takesEffect when a change takes effect, as the end of a sentence
 */
public record ClusterConfigKey(TopicConfigKey definition, String kafkaName, boolean perNode, String takesEffect) {

    public String name() {
        return definition.name();
    }

    public String unit() {
        return isRate() ? "bytes" : definition.unit();
    }

    /** Returns the topic config whose default this is, if it is one. */
    public Optional<String> topicConfig() {
        return name().startsWith(ClusterConfigCatalog.TOPIC_DEFAULT)
                ? Optional.of(name().substring(ClusterConfigCatalog.TOPIC_DEFAULT.length()))
                : Optional.empty();
    }

    /** Returns the value as it is stored: a decimal number, or a word in its own letter case. An invalid value remains invalid. */
    public String plain(String value) {
        String text = value.strip();
        if (definition.kind() instanceof OneOf oneOf && oneOf.words().contains("false")) {
            return flag(text);
        }
        try {
            if (isRate()) {
                return Long.toString(rate(text));
            }
            String plain = topicConfig()
                    .map(config -> TopicConfigCatalog.plain(config, text))
                    .orElseGet(() -> definition.plain(text));
            return definition.kind() instanceof WholeNumber ? Long.toString(Long.parseLong(plain)) : plain;
        } catch (NumberFormatException e) {
            return text; // problem() names the mistake.
        }
    }

    /** Returns what is wrong with a {@link #plain} value, as a sentence; empty if it is valid. */
    public Optional<String> problem(String value) {
        if (isRate() && !value.matches("-[0-9]+")) {
            try {
                rate(value);
            } catch (NumberFormatException e) {
                return Optional.of(name() + " = " + e.getMessage());
            }
        }
        return definition.problem(value);
    }

    private boolean isRate() {
        return name().endsWith(".bytes.per.second") || name().endsWith(".throttled.rate");
    }

    private static long rate(String text) {
        return Quantities.bytes(text.replaceFirst("(?i)/s$", ""));
    }

    private static String flag(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "true", "on", "yes" -> "true";
            case "false", "off", "no" -> "false";
            default -> text;
        };
    }
}
