// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static io.varve.metadata.image.ClusterConfigs.CLUSTER;

import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigKey;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.ChangedConfig;
import io.varve.proto.v1.ConfigKey;
import io.varve.proto.v1.ConfigSource;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.DescribeClusterConfigsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Describes cluster configs, and their effect on the settings of a node. */
final class ClusterConfigDescriptions {

    private ClusterConfigDescriptions() {}

    static DescribeClusterConfigsResponse describe(MetadataImage image) {
        ClusterConfigs configs = ClusterConfigs.of(image);
        var response = DescribeClusterConfigsResponse.newBuilder();
        for (ClusterConfigKey key : ClusterConfigCatalog.all().values()) {
            response.addConfigs(
                    stored(configs, CLUSTER, key).orElseGet(() -> byDefault(key).build()));
        }
        image.brokers().keySet().stream()
                .sorted()
                .forEach(node -> ClusterConfigCatalog.all()
                        .values()
                        .forEach(key -> stored(configs, node, key).ifPresent(response::addOverrides)));
        return response.build();
    }

    /** Returns the settings that a node was started with, of which the cluster configs that are set replace their namesakes. */
    static List<ConfigValue> effective(MetadataImage image, int node, List<ConfigValue> started) {
        ClusterConfigs configs = ClusterConfigs.of(image);
        SortedMap<String, ConfigValue> settings = new TreeMap<>();
        started.forEach(setting -> settings.put(setting.getName(), setting));
        for (ClusterConfigKey key : ClusterConfigCatalog.all().values()) {
            settings.computeIfPresent(
                    key.name(),
                    (name, setting) -> setting.toBuilder().setFixed(false).build());
            stored(configs, node, key)
                    .or(() -> stored(configs, CLUSTER, key))
                    .ifPresent(value -> settings.put(key.name(), value));
        }
        return List.copyOf(settings.values());
    }

    private static Optional<ConfigValue> stored(ClusterConfigs configs, int node, ClusterConfigKey key) {
        return configs.stored(node, key.name())
                .map(value -> byDefault(key)
                        .setValue(value)
                        .setSource(source(node))
                        .setOrigin(node == CLUSTER ? "cluster" : "override for node " + node)
                        .build());
    }

    private static ConfigValue.Builder byDefault(ClusterConfigKey key) {
        return ConfigValue.newBuilder()
                .setName(key.name())
                .setValue(key.definition().defaultValue())
                .setDefaultValue(key.definition().defaultValue())
                .setSource(ConfigSource.CONFIG_SOURCE_DEFAULT)
                .setUnit(key.unit());
    }

    static List<ConfigKey> keys() {
        return ClusterConfigCatalog.all().values().stream()
                .map(key -> ConfigKey.newBuilder()
                        .setName(key.name())
                        .setDefaultValue(key.definition().defaultValue())
                        .setUnit(key.unit())
                        .setAllowed(key.definition().kind().allowed())
                        .setMeaning(key.definition().meaning())
                        .setTakesEffect(key.takesEffect())
                        .build())
                .toList();
    }

    /** @param changes valid, and under their stored names */
    static List<ChangedConfig> changed(ClusterConfigs before, int node, SortedMap<String, Optional<String>> changes) {
        List<ChangedConfig> changed = new ArrayList<>();
        changes.forEach((name, value) -> {
            Optional<String> inherited = node == CLUSTER ? Optional.empty() : before.stored(CLUSTER, name);
            ConfigSource unset = inherited.isPresent() ? source(CLUSTER) : ConfigSource.CONFIG_SOURCE_DEFAULT;
            changed.add(ChangedConfig.newBuilder()
                    .setName(name)
                    .setBefore(before.value(node, name).orElse(""))
                    .setAfter(value.or(() -> inherited).orElse(""))
                    .setSource(value.isPresent() ? source(node) : unset)
                    .setTakesEffect(
                            Objects.requireNonNull(ClusterConfigCatalog.all().get(name))
                                    .takesEffect())
                    .build());
        });
        return changed;
    }

    private static ConfigSource source(int node) {
        return node == CLUSTER ? ConfigSource.CONFIG_SOURCE_CLUSTER : ConfigSource.CONFIG_SOURCE_NODE_OVERRIDE;
    }
}
