// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A configuration with the origins of its values. <i>Immutable.</i>
 *
 * @param settings all effective settings, sorted by name
 */
public record LoadedConfig(NodeConfig config, List<NodeSetting> settings) {

    public LoadedConfig {
        settings = List.copyOf(settings);
    }

    /** Returns the value of every setting, sorted by name. An explicitly set value is followed by its origin. */
    public Map<String, String> effective() {
        Map<String, String> lines = new TreeMap<>();
        settings.forEach(setting -> lines.put(setting.name(), setting.line()));
        return lines;
    }
}
