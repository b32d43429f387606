// SPDX-License-Identifier: Apache-2.0
package io.varve.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A node serves only at the baseline or above, so only raft-metadata, which replays old logs, may ask for a level up to it. This test reads the sources,
 * because the compiler inlines the constants of {@code FeatureRange}.
 */
@Tag("slow")
class BaselineChecksTest {

    private static final SourceTree TREE = SourceTree.ofThisRepository();
    private static final Pattern CONSTANT = Pattern.compile("int (\\w+) = (\\d+);");
    private static final Pattern NAMED = Pattern.compile("FeatureRange[.#]([A-Z_]+)");
    private static final Pattern NUMBERED = Pattern.compile(
            "(?:eatureLevel(?:\\(\\))?|features\\(\\)\\.max\\(\\))\\s*[<>=!]=?\\s*(\\d+)|int \\w+_LEVEL = (\\d+);");
    private static final Map<String, Integer> LEVELS = CONSTANT.matcher(SourceTree.text(
                    TREE.resolve("raft-metadata/src/main/java/io/varve/metadata/image/FeatureRange.java")))
            .results()
            .collect(Collectors.toMap(constant -> constant.group(1), constant -> Integer.valueOf(constant.group(2))));

    @Test
    void shouldCheckNoLevelUpToTheBaselineOutsideTheMetadata() {
        List<String> found = TREE.javaFiles().stream()
                .filter(BaselineChecksTest::isProductOutsideTheMetadata)
                .flatMap(file -> oldLevels(SourceTree.text(file)).map(check -> TREE.name(file) + ": " + check))
                .toList();
        assertThat(found)
                .as("uses of a level up to %d, which every serving node has: delete them", LEVELS.get("BASELINE"))
                .isEmpty();
    }

    @Test
    void shouldRecognizeALevelByItsNameAndByItsNumber() {
        assertThat(oldLevels("""
                        image.featureLevel() < FeatureRange.QUEUES, info.getFeatureLevel() >= 9, int QUOTAS_LEVEL = 9;
                        FeatureRange.SUPPORTED, image.featureLevel() < 1000
                        """)).hasSize(3);
    }

    private static boolean isProductOutsideTheMetadata(Path file) {
        String name = TREE.name(file);
        return name.contains("/src/main/") && !name.startsWith("raft-metadata/") && !name.startsWith("dev/");
    }

    private static Stream<String> oldLevels(String source) {
        int baseline = LEVELS.get("BASELINE");
        if (!source.contains("eature")) {
            return Stream.empty();
        }
        return Stream.concat(
                        NAMED.matcher(source)
                                .results()
                                .filter(use -> LEVELS.getOrDefault(use.group(1), Integer.MAX_VALUE) <= baseline),
                        NUMBERED.matcher(source)
                                .results()
                                .filter(use -> Integer.parseInt(use.group(use.group(1) == null ? 2 : 1)) <= baseline))
                .map(MatchResult::group);
    }
}
