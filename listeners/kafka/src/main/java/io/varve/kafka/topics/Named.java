// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** What a request names. Stateless. */
final class Named {
    private Named() {}

    /** Those that are there more than once: which of both is meant, nobody knows, so neither is done. */
    static Set<String> twice(Stream<String> names) {
        Set<String> seen = new HashSet<>();
        Set<String> twice = new TreeSet<>();
        names.filter(name -> !seen.add(name)).forEach(twice::add);
        return twice;
    }
}
