// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.CommandHelp;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The help of every command, {@code node} and {@code debug} included, is complete, and its examples are valid. */
@Tag("slow")
class CommandExamplesTest {
    /** A shell operator, or a word with its quoted parts. */
    private static final Pattern TOKEN =
            Pattern.compile("(?<operator>[<$]\\(|\\d?>|[|&;<)])|(?:'[^']*'|\"[^\"]*\"|[^\\s'\"|&;<>)])+");

    private static final Pattern QUOTED = Pattern.compile("'([^']*)'|\"([^\"]*)\"");

    private final CommandTree tree = new CommandTree();

    @Test
    void shouldGiveAnExampleOfEveryCommandThatAcceptsAnything() {
        assertThat(tree.all().stream()
                        .filter(command -> command != tree.root()
                                && inputs(command).findAny().isPresent())
                        .filter(command -> calls(command).noneMatch(words -> tree.parse(words) == command))
                        .map(CommandSpec::qualifiedName))
                .as("commands without an example in their footer")
                .isEmpty();
    }

    @Test
    void shouldParseEveryExample() {
        List<String> problems = new ArrayList<>();
        List<List<String>> calls =
                tree.all().stream().flatMap(CommandExamplesTest::calls).toList();
        for (List<String> words : calls) {
            try {
                assertThat(tree.parse(words).subcommands())
                        .as("missing subcommand after %s", words)
                        .isEmpty();
            } catch (CommandLine.ParameterException e) {
                problems.add(words + ": " + e.getMessage());
            }
        }
        assertThat(problems).isEmpty();
        assertThat(calls).hasSizeGreaterThan(40);
    }

    @Test
    void shouldPrintEveryExampleOnOneLine() {
        for (CommandSpec command : tree.all()) {
            String help = command.commandLine().getUsageMessage(CommandLine.Help.Ansi.OFF);
            examples(command).forEach(example -> {
                assertThat(callsIn(example)).as(example).isNotEmpty();
                assertThat(help).contains("\n  " + example + "\n");
            });
        }
    }

    @Test
    void shouldDescribeEveryCommandArgumentAndOption() {
        for (CommandSpec command : tree.all()) {
            assertThat(CommandHelp.summary(command)).as(command.qualifiedName()).isNotBlank();
            inputs(command)
                    .forEach(input -> assertThat(String.join(" ", input.description()))
                            .as("%s: %s", command.qualifiedName(), input)
                            .isNotBlank());
        }
    }

    @Test
    void shouldNameTheValuesOfEveryEnumAndEveryDeclaredDefault() {
        List<String> problems = new ArrayList<>();
        for (CommandSpec command : tree.all()) {
            inputs(command).forEach(input -> {
                String text =
                        (input.paramLabel() + " " + String.join(" ", input.description())).toLowerCase(Locale.ROOT);
                // A converter has spellings of its own.
                Stream<String> values = input.type().isEnum() && input.converters().length == 0
                        ? Stream.of(input.type().getEnumConstants()).map(Object::toString)
                        : Stream.empty();
                Stream.concat(values, Stream.ofNullable(input.defaultValue()))
                        .filter(value -> !text.contains(value.toLowerCase(Locale.ROOT)))
                        .forEach(value -> problems.add(command.qualifiedName() + ": " + input + " omits " + value));
            });
        }
        assertThat(problems).isEmpty();
    }

    @Test
    void shouldFindTheCommandsInAShellLine() {
        assertThat(callsIn("printf 'a|b' | X=1 varve produce t -f '%k %v' && source <(varve completion bash) > f"))
                .containsExactly(List.of("produce", "t", "-f", "%k %v"), List.of("completion", "bash"));
    }

    private static Stream<ArgSpec> inputs(CommandSpec command) {
        return command.args().stream()
                .filter(input -> !(input instanceof OptionSpec option && (option.usageHelp() || option.versionHelp())));
    }

    private static Stream<String> examples(CommandSpec command) {
        return new CommandHelp(command).examples().stream().filter(line -> !line.startsWith("#"));
    }

    private static Stream<List<String>> calls(CommandSpec command) {
        return examples(command).flatMap(example -> callsIn(example).stream());
    }

    /** Returns the arguments of each {@code varve} in a shell line. */
    private static List<List<String>> callsIn(String line) {
        List<List<String>> calls = new ArrayList<>();
        List<String> current = null;
        for (Matcher token = TOKEN.matcher(line); token.find(); ) {
            if (token.group("operator") != null) {
                current = null;
            } else if (current != null) {
                current.add(QUOTED.matcher(token.group()).replaceAll("$1$2"));
            } else if (token.group().equals("varve")) {
                current = new ArrayList<>();
                calls.add(current);
            }
        }
        return calls;
    }
}
