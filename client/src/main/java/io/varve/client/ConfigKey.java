// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * The definition of a topic config or node setting. <i>Immutable.</i>
 *
 * @param defaultValue the default; empty if the default is derived or a value is required
 * @param unit the unit, such as {@code ms} or {@code bytes}; empty if there is none
 * @param allowed a human-readable description of the valid values
 * @param meaning a human-readable description of the config or setting
 * @param takesEffect when a change takes effect, as a phrase such as {@code with the next batch}
 */
public record ConfigKey(
        String name, String defaultValue, String unit, String allowed, String meaning, String takesEffect) {}
