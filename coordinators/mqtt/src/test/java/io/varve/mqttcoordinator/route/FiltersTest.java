// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.MqttFilters;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Compares the filter relations and the trie with a regular expression, for all filters of up to three levels. */
class FiltersTest {
    private static final List<String> FILTERS = paths(List.of("a", "$s", "", "+", "#"), 3).stream()
            .filter(filter -> MqttFilters.filterProblem(filter) == null)
            .toList();
    private static final List<String> NAMES = paths(List.of("a", "b", "$s", ""), 4);

    @Test
    void shouldMatchAsTheStandardDefines() {
        FilterTrie<String> trie = new FilterTrie<>();
        FILTERS.forEach(filter -> trie.add(filter, filter));
        for (String name : NAMES) {
            List<String> expected =
                    FILTERS.stream().filter(filter -> matches(filter, name)).toList();
            assertThat(FILTERS.stream().filter(filter -> MqttFilters.matches(filter, name)))
                    .as(name)
                    .containsExactlyElementsOf(expected);
            assertThat(trie.match(name)).as(name).containsExactlyInAnyOrderElementsOf(expected);
            assertThat(trie.filtersMatching(name)).as(name).containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    @Test
    void shouldCoverAndOverlapExactlyAsTheMatchedNamesDo() {
        Map<String, Set<String>> matched = new HashMap<>();
        for (String filter : FILTERS) {
            matched.put(
                    filter, NAMES.stream().filter(name -> matches(filter, name)).collect(Collectors.toSet()));
        }
        for (String a : FILTERS) {
            for (String b : FILTERS) {
                assertThat(MqttFilters.covers(a, b))
                        .as("%s covers %s", a, b)
                        .isEqualTo(matched.get(a).containsAll(matched.get(b)));
                assertThat(MqttFilters.overlap(a, b))
                        .as("%s overlaps %s", a, b)
                        .isEqualTo(!Collections.disjoint(matched.get(a), matched.get(b)));
            }
        }
    }

    @Test
    void shouldKeepNoNodeOfARemovedFilter() {
        FilterTrie<Integer> trie = new FilterTrie<>();
        FILTERS.forEach(filter -> trie.add(filter, 1));
        trie.add("a/+", 2);
        FILTERS.forEach(filter -> trie.remove(filter, 1));
        assertThat(trie.match("a/b")).containsExactly(2);
        trie.remove("a/+", 2);
        assertThat(trie.isEmpty()).isTrue();
    }

    @Test
    void shouldNameWhatIsWrongWithAFilter() {
        assertThat(MqttFilters.filterProblem("a/b+")).isEqualTo("a wildcard must be a whole level");
        assertThat(MqttFilters.filterProblem("#/a")).isEqualTo("# must be the last level");
        assertThat(MqttFilters.filterProblem("a/".repeat(64))).isEqualTo("it has 65 levels, and the limit is 64");
        assertThat(MqttFilters.filterProblem("é".repeat(2049))).isEqualTo("it has 4098 bytes, and the limit is 4096");
        assertThat(List.of("$share/g", "$share/g/", "$share//a", "$share/+/a", "", "a\0"))
                .allMatch(filter -> MqttFilters.filterProblem(filter) != null);
        assertThat(MqttFilters.filterProblem("$share/g/a/#")).isNull();
        assertThat(MqttFilters.unshared("$share/g/a/#")).isEqualTo("a/#");
    }

    private static boolean matches(String filter, String name) {
        if (name.startsWith("$") && !filter.startsWith("$")) {
            return false;
        }
        return name.matches(filter.replace("$", "\\$")
                .replace("+", "[^/]*")
                .replace("/#", "(/.*)?")
                .replace("#", ".*"));
    }

    /** Returns all paths of these levels, including the empty one, which the relations treat like any other name. */
    private static List<String> paths(List<String> levels, int depth) {
        List<String> paths = new ArrayList<>(levels);
        if (depth > 1) {
            paths(levels, depth - 1).forEach(rest -> levels.forEach(level -> paths.add(level + "/" + rest)));
        }
        return paths;
    }
}
