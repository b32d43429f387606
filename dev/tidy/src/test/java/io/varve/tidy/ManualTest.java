// SPDX-License-Identifier: Apache-2.0
package io.varve.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the manual's pages can be reached, and that links to them lead somewhere. */
class ManualTest {
    private static final Pattern CITED_SECTION = Pattern.compile("\\bdocs/[\\w/-]+[.]md#[\\w-]+");

    private static final Pattern CITED_CLASS = Pattern.compile("`(?!Xxx)([A-Z][a-z]\\w+)(?:[.](\\w+))?(?:[(][)])?`");
    private static final Pattern GUIDE = Pattern.compile("docs/(?!adr/|internals/|reference/).*");
    private static final Pattern FEATURE_LEVEL = Pattern.compile("feature\\s+level(\\]\\(\\S+\\))?\\s+\\d");

    private static final SourceTree TREE = SourceTree.ofThisRepository();
    private static final List<Path> FILES = TREE.textFiles();
    private static final List<Path> PAGES =
            FILES.stream().filter(file -> file.toString().endsWith(".md")).toList();
    private static final Map<Path, Set<String>> ANCHORS = new HashMap<>();

    @Test
    void shouldLinkOnlyToFilesAndHeadingsThatExist() {
        List<String> broken = new ArrayList<>();
        for (Path page : PAGES) {
            MarkdownLinks.localTargets(SourceTree.text(page)).stream()
                    .filter(target -> !exists(page, target))
                    .forEach(target -> broken.add(TREE.name(page) + ": " + target));
        }
        assertThat(broken).as("links to files or headings that do not exist").isEmpty();
    }

    @Test
    void shouldCiteOnlyHeadingsThatExistInMessagesAndComments() {
        List<String> broken = new ArrayList<>();
        for (Path file : TREE.textFilesWith(".md#")) {
            CITED_SECTION
                    .matcher(SourceTree.text(file))
                    .results()
                    .filter(cited -> !exists(TREE.resolve("README.md"), cited.group()))
                    .forEach(cited -> broken.add(TREE.name(file) + ": " + cited.group()));
        }
        assertThat(broken).as("citations of headings that do not exist").isEmpty();
    }

    @Test
    void shouldListEveryPageInAnIndex() {
        List<Path> listed = new ArrayList<>(List.of(TREE.resolve("docs/README.md")));
        for (Path index : List.of(TREE.resolve("docs/README.md"), TREE.resolve("docs/adr/README.md"))) {
            MarkdownLinks.localTargets(SourceTree.text(index))
                    .forEach(target -> listed.add(index.resolveSibling(target).normalize()));
        }
        assertThat(PAGES)
                .filteredOn(page -> TREE.name(page).startsWith("docs/"))
                .isSubsetOf(listed);
    }

    @Test
    void shouldNameOnlyClassesAndMembersThatExistInTheGuideForContributors() {
        String protocols = FILES.stream()
                .filter(file -> file.toString().endsWith(".proto"))
                .map(SourceTree::text)
                .collect(Collectors.joining());
        assertThat(CITED_CLASS
                        .matcher(SourceTree.text(TREE.resolve("HACKING.md")))
                        .results()
                        .filter(cited -> !protocols.contains("enum " + cited.group(1) + " {")
                                && !protocols.contains("message " + cited.group(1) + " {"))
                        .filter(cited -> FILES.stream()
                                .noneMatch(file -> file.endsWith(cited.group(1) + ".java")
                                        && (cited.group(2) == null
                                                || SourceTree.text(file).contains(cited.group(2)))))
                        .map(MatchResult::group))
                .as("names in HACKING.md that the code does not have")
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "console",
                "containers",
                "kafka",
                "kubernetes",
                "operations",
                "security",
                "operations/installation",
                "operations/recovery",
                "operations/scaling"
            })
    void shouldKeepThePathOfAPageThatAReleaseCites(String page) {
        assertThat(TREE.resolve("docs/" + page + ".md")).exists();
    }

    @Test
    void shouldNameFeatureLevelsOnlyInTheUpgradePageAndTheReferences() {
        assertThat(PAGES)
                .filteredOn(page -> GUIDE.matcher(TREE.name(page)).matches())
                .filteredOn(page -> FEATURE_LEVEL.matcher(SourceTree.text(page)).find())
                .as("pages that name a feature level, which docs/reference/feature-levels.md does instead")
                .containsExactly(TREE.resolve("docs/operations/upgrade.md"));
    }

    @Test
    void shouldReadLinksAndHeadingsAsGitHubDoes() {
        String page = """
                # Set `min.insync.replicas`, or not?
                ## Steps
                ## Steps
                See [this](a.md#b), ![that](c.png), [elsewhere](https://example.com) and `x[0](y)`.
                ```
                # A comment with a [link](d.md)
                ```
                """;

        assertThat(MarkdownLinks.localTargets(page)).containsExactly("a.md#b", "c.png");
        assertThat(MarkdownLinks.anchors(page))
                .containsExactlyInAnyOrder("set-mininsyncreplicas-or-not", "steps", "steps-1");
    }

    private static boolean exists(Path from, String target) {
        String[] parts = target.split("#", 2);
        Path file = parts[0].isEmpty() ? from : from.resolveSibling(parts[0]);
        if (parts.length == 1) {
            return Files.exists(file);
        }
        return Files.isRegularFile(file)
                && ANCHORS.computeIfAbsent(file.normalize(), page -> MarkdownLinks.anchors(SourceTree.text(page)))
                        .contains(parts[1]);
    }
}
