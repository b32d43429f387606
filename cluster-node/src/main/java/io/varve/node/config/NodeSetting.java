// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.util.Optional;

/**
 * The effective value of one node setting. <i>Immutable.</i>
 *
 * @param fallback the default; empty if the setting is required or has no fixed default
 * @param unit the unit of the value; empty for none
 * @param origin where the value was set, such as {@code node.yaml:3} or the name of a variable; empty for a default
 */
public record NodeSetting(String name, String value, String fallback, String unit, String origin) {

    /** Returns whether the value was set explicitly. */
    public boolean isSet() {
        return !origin.isEmpty();
    }

    public boolean isFromEnvironment() {
        return origin.startsWith(ConfigReader.ENVIRONMENT_PREFIX);
    }

    /** Returns the value, followed by its origin if it was set explicitly. */
    String line() {
        return value + (isSet() ? "   # " + origin : "");
    }

    NodeSetting withValue(String resolved) {
        return new NodeSetting(name, resolved, fallback, unit, origin);
    }

    static String text(Object value) {
        return value instanceof Optional<?> optional
                ? optional.map(String::valueOf).orElse("")
                : String.valueOf(value);
    }
}
