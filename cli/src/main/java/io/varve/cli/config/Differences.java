// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import io.varve.cli.Console;
import io.varve.proto.Quantities;
import io.varve.proto.v1.ConfigEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Collects how something that exists differs from what {@code --if-not-exists} would have created. Confined to one thread. */
public final class Differences {
    private final List<String> found = new ArrayList<>();

    /** @param wanted null if the command has not named a value */
    public Differences of(String what, Object actual, @Nullable Object wanted) {
        if (wanted != null && !wanted.equals(actual)) {
            found.add(what + " " + actual + " instead of " + wanted);
        }
        return this;
    }

    public Differences ofConfigs(List<ConfigEntry> actual, Map<String, String> wanted) {
        new TreeMap<>(wanted).forEach((name, value) -> {
            String stored = actual.stream()
                    .filter(entry -> entry.getName().equals(name.strip()))
                    .map(ConfigEntry::getValue)
                    .findFirst()
                    .orElse("none");
            if (!meaning(name.strip(), stored).equals(meaning(name.strip(), value))) {
                of(name, stored, value);
            }
        });
        return this;
    }

    /** A value may have a unit, another letter case, or its words in another order. */
    private static Object meaning(String name, String value) {
        try {
            return name.endsWith(".ms") ? Quantities.millis(value) : Quantities.bytes(value);
        } catch (NumberFormatException e) {
            return new TreeSet<>(List.of(value.strip().toLowerCase(Locale.ROOT).split("\\s*,\\s*")));
        }
    }

    /** Prints a note if there is a difference, and returns whether there is. */
    public boolean note(Console console, String subject, String remedy) {
        if (!found.isEmpty()) {
            console.note(subject + " exists and is unchanged, but has " + String.join(", ", found) + "; " + remedy);
        }
        return !found.isEmpty();
    }
}
