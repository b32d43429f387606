// SPDX-License-Identifier: Apache-2.0
package io.varve.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that a job of {@code dev/check} runs every test and script that CI does not run. */
class TiersTest {
    private static final SourceTree TREE = SourceTree.ofThisRepository();
    private static final Pattern COMMAND = Pattern.compile("(?ms)^(?:smoke|full|gate) = (\"{3}|'{3}|\"|')(.*?)\\1$");

    /** These programs serve other programs or tests, or run in CI. */
    private static final Set<String> NOT_JOBS = Set.of(
            "dev/bench/mqtt-load",
            "dev/bench/run",
            "dev/check",
            "dev/docker-engine",
            "dev/kafka/client_kcat",
            "dev/lint-console",
            "dev/python-client");

    @Test
    void shouldRunExactlyTheClassesOfTheReleaseTierInJobs() throws IOException {
        List<String> tagged = TREE.javaFiles().stream()
                .filter(file -> SourceTree.text(file).contains("@Tag(\"release\")"))
                .map(file -> file.getFileName().toString().replace(".java", ""))
                .toList();

        assertThat(wordsOfCommands())
                .filteredOn(word -> word.matches("[A-Z]\\w+(Test|IT)"))
                .as("the test classes in dev/checks/*.toml, compared with those tagged as release")
                .hasSameElementsAs(tagged);
    }

    @Test
    void shouldRunEveryCampaignAndBenchmarkInAJob() throws IOException {
        List<String> words = wordsOfCommands();
        List<Path> programs = new ArrayList<>();
        for (String directory : List.of("", "bench", "campaigns", "interop", "kafka")) {
            programs.addAll(filesIn("dev/" + directory));
        }

        assertThat(programs.stream()
                        .filter(Files::isExecutable)
                        .map(TREE::name)
                        .filter(name -> !name.contains(".") && !NOT_JOBS.contains(name) && !words.contains(name)))
                .as("programs without a job in dev/checks/*.toml")
                .isEmpty();
    }

    private static List<String> wordsOfCommands() throws IOException {
        List<String> words = new ArrayList<>();
        for (Path file : filesIn("dev/checks")) {
            COMMAND.matcher(SourceTree.text(file))
                    .results()
                    .forEach(command -> words.addAll(List.of(command.group(2).split("[\\s;]+"))));
        }
        return words;
    }

    private static List<Path> filesIn(String directory) throws IOException {
        try (Stream<Path> files = Files.list(TREE.resolve(directory))) {
            return files.filter(Files::isRegularFile).toList();
        }
    }
}
