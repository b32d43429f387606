// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Finds the names that a request repeats. It is unclear which of the entries is meant, so handlers refuse all of them. */
public final class DuplicateNames {
    private DuplicateNames() {}

    public static Set<String> of(Stream<String> names) {
        Set<String> seen = new HashSet<>();
        Set<String> twice = new TreeSet<>();
        names.filter(name -> !seen.add(name)).forEach(twice::add);
        return twice;
    }
}
