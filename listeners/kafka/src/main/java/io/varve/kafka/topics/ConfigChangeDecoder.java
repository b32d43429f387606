// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.proto.v1.TopicConfigChange;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Decodes the two requests that alter configs into the configs to set and to unset. An invalid request throws Kafka's exception for it. */
final class ConfigChangeDecoder {
    private ConfigChangeDecoder() {}

    /** Every config that the request omits returns to its default, except that an omission never turns the schema registry off. */
    static TopicConfigChange replace(
            ConfigDialect dialect, TopicImage topic, List<AlterConfigsRequestData.AlterableConfig> configs) {
        Map<String, String> set = new TreeMap<>();
        configs.forEach(config -> dialect.put(config.name(), config.value(), set));
        List<String> unset = TopicConfigCatalog.accepted().values().stream()
                .filter(key -> !key.fixedAtCreation())
                .map(TopicConfigKey::name)
                .filter(name -> !name.equals(TopicConfigCatalog.SCHEMA_REGISTRY))
                .filter(name -> topic.configs().containsKey(name) && !set.containsKey(name))
                .toList();
        return change(topic, set, unset);
    }

    static TopicConfigChange change(
            ConfigDialect dialect, TopicImage topic, List<IncrementalAlterConfigsRequestData.AlterableConfig> configs) {
        Map<String, String> set = new TreeMap<>();
        Set<String> unset = new TreeSet<>();
        Set<String> seen = new HashSet<>();
        for (IncrementalAlterConfigsRequestData.AlterableConfig config : configs) {
            if (!seen.add(config.name())) {
                throw Errors.INVALID_REQUEST.exception("topic config " + config.name() + " is changed twice");
            }
            OpType operation = OpType.forId(config.configOperation());
            if (operation == null) {
                throw Errors.INVALID_REQUEST.exception("topic config " + config.name() + ": the operation is "
                        + config.configOperation() + ", but must be 0 to 3");
            }
            if (config.value() == null && operation != OpType.DELETE) {
                throw Errors.INVALID_REQUEST.exception(
                        "topic config " + config.name() + " has no value: use DELETE to restore the default");
            }
            switch (operation) {
                case SET -> dialect.put(config.name(), config.value(), set);
                // Deleting an unknown config changes nothing.
                case DELETE -> dialect.storedName(config.name()).ifPresent(unset::add);
                case APPEND, SUBTRACT ->
                    dialect.put(config.name(), list(topic, config.name(), operation, config.value()), set);
            }
        }
        return change(topic, set, unset);
    }

    /** Returns the list that results from appending or subtracting these items. */
    private static String list(TopicImage topic, String name, OpType operation, @Nullable String value) {
        TopicConfigKey key = TopicConfigCatalog.accepted().get(name);
        if (key == null || !key.isList() || value == null) {
            throw Errors.INVALID_CONFIG.exception(
                    "topic config " + name + " is not a list: use SET instead of " + operation);
        }
        Set<String> items = new LinkedHashSet<>(TopicConfigKey.items(TopicConfigCatalog.value(topic, name)));
        List<String> given = TopicConfigKey.items(TopicConfigCatalog.plain(name, value));
        if (operation == OpType.APPEND) {
            items.addAll(given);
        } else {
            given.forEach(items::remove);
        }
        return String.join(",", items);
    }

    private static TopicConfigChange change(TopicImage topic, Map<String, String> set, Collection<String> unset) {
        return TopicConfigChange.newBuilder()
                .setTopic(topic.name())
                .putAllSet(set)
                .addAllUnset(unset)
                .build();
    }
}
