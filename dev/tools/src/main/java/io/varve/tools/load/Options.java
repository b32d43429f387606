// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The {@code name=value} arguments of a command. */
record Options(Map<String, String> values) {
    /** Parses the words from this index on. */
    static Options parse(String[] words, int from) {
        return new Options(Arrays.stream(words, from, words.length)
                .map(word -> word.split("=", 2))
                .collect(Collectors.toMap(entry -> entry[0], entry -> entry[1], (earlier, later) -> later)));
    }

    Optional<String> find(String name) {
        return Optional.ofNullable(values.get(name));
    }

    String text(String name) {
        return find(name).orElseThrow(() -> new IllegalArgumentException("the option " + name + " is missing"));
    }

    /** Returns 0 if the option is missing. */
    int number(String name) {
        return find(name).map(Integer::parseInt).orElse(0);
    }

    int partitions() {
        return Integer.parseInt(text("partitions"));
    }
}
