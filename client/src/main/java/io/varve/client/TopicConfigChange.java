// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * An atomic change to the configs of one topic, for example
 * {@code TopicConfigChange.of("orders").set("retention.ms", "7d")}. Configs that the change does not name keep their
 * values. <i>Immutable.</i>
 *
 * @param set the configs to set, by name
 * @param unset the names of the configs to reset to their defaults
 */
public record TopicConfigChange(String topic, Map<String, String> set, Set<String> unset) {
    public TopicConfigChange {
        set = Map.copyOf(set);
        unset = Set.copyOf(unset);
    }

    /** Returns an empty change for a topic. */
    public static TopicConfigChange of(String topic) {
        return new TopicConfigChange(topic, Map.of(), Set.of());
    }

    /** Returns a copy that also sets a config to the string form of the value. */
    public TopicConfigChange set(String key, Object value) {
        Map<String, String> more = new HashMap<>(set);
        more.put(key, String.valueOf(value));
        return new TopicConfigChange(topic, more, unset);
    }

    /** Returns a copy that also resets a config to its default. */
    public TopicConfigChange unset(String key) {
        Set<String> more = new HashSet<>(unset);
        more.add(key);
        return new TopicConfigChange(topic, set, more);
    }
}
