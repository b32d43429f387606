// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.metadata.topic.TopicConfigKey.WholeNumber;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;
import org.jspecify.annotations.Nullable;

/** Converts between Kafka's config requests and the configs of a group. An invalid request throws Kafka's exception for it. */
final class GroupConfigRequests {

    /** @param replaces whether the configs that are not set return to their defaults */
    record Change(Map<String, String> set, Set<String> unset, boolean replaces) {}

    private GroupConfigRequests() {}

    /** Returns every config, including those that have their default. */
    static List<TopicConfigValues.Value> values(MetadataImage image, String group) {
        GroupConfig config = image.groupConfig(group);
        GroupConfig effective = config.withDefaultsOf(image);
        return GroupConfigCatalog.all().values().stream()
                .filter(key -> GroupConfigCatalog.namesAt(image.featureLevel()).contains(key.name()))
                .map(key -> new TopicConfigValues.Value(
                        key.name(),
                        effective.value(key.name()),
                        key.defaultValue(),
                        config.values().containsKey(key.name())
                                ? ConfigSource.GROUP_CONFIG
                                : ConfigSource.DEFAULT_CONFIG,
                        type(key),
                        false,
                        key.meaning()))
                .toList();
    }

    private static ConfigType type(TopicConfigKey key) {
        return key.kind() instanceof WholeNumber ? ConfigType.INT : TopicConfigValues.type(key);
    }

    static Change replace(List<AlterConfigsRequestData.AlterableConfig> configs) {
        Map<String, String> set = new TreeMap<>();
        configs.forEach(config -> set.put(config.name(), value(config.name(), config.value())));
        return new Change(set, Set.of(), true);
    }

    static Change change(List<IncrementalAlterConfigsRequestData.AlterableConfig> configs) {
        Map<String, String> set = new TreeMap<>();
        Set<String> unset = new TreeSet<>();
        Set<String> seen = new HashSet<>();
        for (var config : configs) {
            String name = config.name();
            OpType operation = OpType.forId(config.configOperation());
            if (!seen.add(name)) {
                throw Errors.INVALID_REQUEST.exception("group config " + name + " is changed twice");
            } else if (operation == null) {
                throw Errors.INVALID_REQUEST.exception("group config " + name + ": the operation is "
                        + config.configOperation() + ", but must be 0 to 3");
            } else if (operation == OpType.SET) {
                set.put(name, value(name, config.value()));
            } else if (operation != OpType.DELETE) {
                throw Errors.INVALID_CONFIG.exception(
                        "group config " + name + " is not a list: use SET instead of " + operation);
            } else if (GroupConfigCatalog.all().containsKey(name)) { // Deleting an unknown config changes nothing.
                unset.add(name);
            }
        }
        return new Change(set, unset, false);
    }

    private static String value(String name, @Nullable String value) {
        if (value == null) {
            throw Errors.INVALID_REQUEST.exception(
                    "group config " + name + " has no value: leave it out or delete it to restore the default");
        }
        return value;
    }
}
