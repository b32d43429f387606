// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * One config of a topic. <i>Immutable.</i>
 *
 * @param isDefault true if the config is not set on the topic, so that the default applies
 */
public record ConfigEntry(String name, String value, boolean isDefault) {}
