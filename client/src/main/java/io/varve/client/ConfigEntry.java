// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.proto.Quantities;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * One config of a topic. <i>Immutable.</i>
 *
 * @param isDefault true if the config is not set on the topic, so that the default applies
 */
public record ConfigEntry(String name, String value, boolean isDefault) {
    /** Returns whether a text means this value, such as {@code 1d} for {@code 86400000}, or a list in another order. */
    public boolean hasValue(String text) {
        try {
            return Long.parseLong(value) == (name.endsWith(".ms") ? Quantities.millis(text) : number(text));
        } catch (NumberFormatException notANumber) {
            return words(value).equals(words(text));
        }
    }

    private long number(String text) {
        return name.contains("bytes") ? Quantities.bytes(text) : Quantities.count(text);
    }

    private static Set<String> words(String list) {
        return Set.copyOf(List.of(list.strip().toLowerCase(Locale.ROOT).split("\\s*,\\s*", -1)));
    }
}
