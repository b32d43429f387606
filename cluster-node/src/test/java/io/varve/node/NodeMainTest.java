// SPDX-License-Identifier: Apache-2.0
package io.varve.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class NodeMainTest {

    private final StringWriter err = new StringWriter();

    @TempDir
    private Path dir;

    @Test
    void shouldSayWhatWasMeantByAMistypedCommand() {
        assertThat(run("rum")).isEqualTo(2);
        assertThat(err.toString())
                .startsWith("error: USAGE: ")
                .contains("'rum'")
                .contains("hint: did you mean run?")
                .doesNotContain("\tat ");
    }

    @Test
    void shouldAskForTheConfigurationFile() {
        assertThat(run("run")).isEqualTo(2);
        assertThat(err.toString()).contains("--config");
    }

    @Test
    void shouldReportEveryConfigurationError() throws Exception {
        Path file = Files.writeString(dir.resolve("node.yaml"), "node.id: 0\nio.thread: 4\n");

        assertThat(run("run", "--config", file.toString())).isEqualTo(2);

        assertThat(err.toString().lines())
                .anyMatch(line -> line.startsWith("error: INVALID_CONFIG: node.id must be from 1"))
                .anyMatch(line -> line.contains("io.thread is not a setting") && line.contains("io.threads?"))
                .anyMatch(line -> line.startsWith("hint: "))
                .noneMatch(line -> line.startsWith("\tat "));
    }

    @Test
    void shouldNameAMissingFile() {
        assertThat(run("format", "--config", dir.resolve("nope.yaml").toString()))
                .isEqualTo(2);
        assertThat(err.toString()).contains("there is no configuration file").contains("nope.yaml");
    }

    @Test
    void shouldTakeAnArgumentThatBeginsWithAnAtSignAsItStands() throws Exception {
        String at = "@" + Files.writeString(dir.resolve("words"), "one two");

        assertThat(NodeMain.commandLine()
                        .parseArgs("run", "--config", at)
                        .subcommand()
                        .matchedOptionValue("--config", Path.of("")))
                .isEqualTo(Path.of(at));
        assertThat(DebugMain.commandLine()
                        .parseArgs("dump-segment", "--", at)
                        .subcommand()
                        .matchedPositionalValue(0, Path.of("")))
                .isEqualTo(Path.of(at));
    }

    @Test
    void shouldAcceptAClusterIdThatBeginsLikeAShortOption() {
        for (String id : new String[] {"-VHLyXpgRx6NLKnQDQAvvg", "-hHLyXpgRx6NLKnQDQAvvg", "--HLyXpgRx6NLKnQDQAvvg"}) {
            assertThat(NodeMain.commandLine()
                            .parseArgs("format", "--config", "node.yaml", "--cluster-id", id)
                            .subcommand()
                            .matchedOptionValue("--cluster-id", ""))
                    .isEqualTo(id);
        }
    }

    @Test
    void shouldSayFormattedOnlyWhenTheDirectoryWasEmpty() throws Exception {
        Path data = dir.resolve("data");
        Path config = Files.writeString(dir.resolve("node.yaml"), "node.id: 1\nstorage.directories: [" + data + "]\n");
        StringWriter out = new StringWriter();

        for (int start = 0; start < 2; start++) {
            assertThat(NodeMain.commandLine()
                            .setOut(new PrintWriter(out, true))
                            .execute("format", "--config", config.toString(), "--ignore-formatted"))
                    .isZero();
        }

        assertThat(out.toString().lines().map(line -> line.substring(0, line.indexOf(": "))))
                .containsExactly("formatted " + data, "keeping the existing data in " + data);
    }

    @Test
    void shouldPrintItsVersion() {
        StringWriter out = new StringWriter();
        CommandLine node = NodeMain.commandLine().setOut(new PrintWriter(out, true));

        assertThat(node.execute("--version") + node.execute("run", "--version")).isZero();

        assertThat(out.toString()).matches("(varve \\S+( \\(commit \\S+\\))?\\R){2}");
    }

    private int run(String... args) {
        return NodeMain.commandLine().setErr(new PrintWriter(err, true)).execute(args);
    }
}
