// SPDX-License-Identifier: Apache-2.0
package io.varve.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that a test follows the advice for each problem in the manual's table. {@link ManualTest} compares the manual with the code. */
class AdviceCoverageTest {
    /** The problems that no test can provoke or end, each with the cause. */
    private static final Map<String, String> UNTESTABLE = Map.of();

    private static final SourceTree TREE = SourceTree.ofThisRepository();
    private static final Pattern FIRST_CELL = Pattern.compile("(?m)^[|]([^|]+)[|]");
    private static final Pattern ANNOTATION = Pattern.compile("(?m)^ +@FollowsAdvice[(]([^)]+)[)]");
    private static final Pattern REASON = Pattern.compile("[`\"]([A-Z_]+)[`\"]");

    @Test
    void shouldHaveATestThatFollowsTheAdviceForExactlyTheProblemsOfTheManual() {
        String page = SourceTree.text(TREE.resolve("docs/reference/health.md"));
        List<String> problems = reasons(
                        FIRST_CELL, page.substring(page.indexOf("## Problems"), page.indexOf("## Notices")))
                .toList();
        List<String> tested = TREE.javaFiles().stream()
                .map(SourceTree::text)
                .filter(source -> source.contains("@FollowsAdvice"))
                .flatMap(source -> reasons(ANNOTATION, source))
                .toList();

        assertThat(problems)
                .as(
                        "problems in docs/reference/health.md without a test that has @FollowsAdvice (HACKING.md#add-a-health-check)")
                .isNotEmpty()
                .filteredOn(reason -> !tested.contains(reason) && !UNTESTABLE.containsKey(reason))
                .isEmpty();
        assertThat(Stream.concat(tested.stream(), UNTESTABLE.keySet().stream()))
                .as("reasons that docs/reference/health.md does not list under Problems")
                .filteredOn(reason -> !problems.contains(reason))
                .isEmpty();
        assertThat(tested)
                .as("reasons that have a test, but are listed as untestable")
                .filteredOn(UNTESTABLE::containsKey)
                .isEmpty();
    }

    private static Stream<String> reasons(Pattern place, String text) {
        return place.matcher(text)
                .results()
                .flatMap(found -> REASON.matcher(found.group(1)).results())
                .map(reason -> reason.group(1));
    }
}
