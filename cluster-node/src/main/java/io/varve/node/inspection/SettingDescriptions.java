// SPDX-License-Identifier: Apache-2.0
package io.varve.node.inspection;

import io.varve.node.config.FeatureSettings;
import io.varve.node.config.NodeSetting;
import io.varve.node.config.SettingsHelp;
import io.varve.proto.v1.ConfigKey;
import io.varve.proto.v1.ConfigSource;
import io.varve.proto.v1.ConfigValue;
import java.util.Collection;
import java.util.List;

/** Describes the settings of a node in {@code varve.v1} messages. */
public final class SettingDescriptions {

    private static final String TAKES_EFFECT = "when the node is restarted";

    private SettingDescriptions() {}

    public static List<ConfigValue> values(List<NodeSetting> settings) {
        return settings.stream()
                .map(setting -> ConfigValue.newBuilder()
                        .setName(setting.name())
                        .setValue(setting.value())
                        .setDefaultValue(setting.fallback())
                        .setSource(source(setting))
                        .setOrigin(setting.origin())
                        .setUnit(setting.unit())
                        .setFixed(true)
                        .build())
                .toList();
    }

    private static ConfigSource source(NodeSetting setting) {
        if (!setting.isSet()) {
            return ConfigSource.CONFIG_SOURCE_DEFAULT;
        }
        return setting.isFromEnvironment()
                ? ConfigSource.CONFIG_SOURCE_NODE_ENVIRONMENT
                : ConfigSource.CONFIG_SOURCE_NODE_FILE;
    }

    public static List<ConfigKey> keys(Collection<FeatureSettings> features) {
        return SettingsHelp.entries(features).stream()
                .map(entry -> ConfigKey.newBuilder()
                        .setName(entry.name())
                        .setDefaultValue(entry.fallback().equals(SettingsHelp.REQUIRED) ? "" : entry.fallback())
                        .setUnit(entry.unit())
                        .setAllowed(entry.allowed())
                        .setMeaning(entry.explanation())
                        .setTakesEffect(TAKES_EFFECT)
                        .build())
                .toList();
    }
}
