// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class HelpLayoutTest {
    private final CommandLine varve = VarveCommand.commandLine(Console.ofProcess());

    @Test
    void shouldListEveryCommandUnderOnePurpose() {
        List<CommandHelp.CommandGroup> groups = new CommandHelp(varve.getCommandSpec()).commandGroups();

        assertThat(groups.stream().flatMap(group -> group.commands().stream()).map(command -> command.name()))
                .containsExactlyInAnyOrderElementsOf(
                        subcommands(varve).map(CommandLine::getCommandName).toList());
        assertThat(CommandRun.of("--help").out())
                .containsSubsequence("\nProduce and consume:\n  produce ", "\nManage security:\n  user ");
    }

    @Test
    void shouldPutOwnOptionsBeforeOutputAndConnectionOptions() {
        assertThat(CommandRun.of("bench", "consume", "--help").out())
                .containsSubsequence(
                        "Usage: varve bench consume [OPTIONS]\n",
                        "\nOptions:\n      --topic=TOPIC",
                        "-h, --help",
                        "\nOutput options:\n  -o, --output=table|json",
                        "\nConnection options:\n  -b, --bootstrap=",
                        "--password-file=FILE",
                        "\nExamples:\n  varve bench consume\n");
    }

    @Test
    void shouldTreatOptionsThatAProfileStoresAsTheCommandsOwn() {
        assertThat(CommandRun.of("profile", "create", "--help").out())
                .startsWith("Usage: varve profile create [OPTIONS] --bootstrap=HOST:PORT[,...] NAME\n")
                .doesNotContain(CommandHelp.CONNECTION_OPTIONS);
    }

    @Test
    void shouldPrintPercentSignsAndDefaultsAsTheUserTypesThem() {
        assertThat(CommandRun.of("produce", "--help").out())
                .contains("-f '%k\\t%v\\n'", "'%v\\n'", "%% is a percent sign", "none)")
                .doesNotContain("%%k", "%%v", "%n", "${");
    }

    @Test
    void shouldFitEverythingButExamplesInto80Columns() {
        assertThat(tree(varve).flatMap(command -> {
                    List<String> examples = new CommandHelp(command.getCommandSpec()).examples();
                    return VarveCommand.usage(command)
                            .lines()
                            .filter(line -> line.length() > HelpLayout.COLUMNS && !examples.contains(line.strip()));
                }))
                .isEmpty();
    }

    private static Stream<CommandLine> tree(CommandLine command) {
        return Stream.concat(Stream.of(command), subcommands(command).flatMap(HelpLayoutTest::tree));
    }

    private static Stream<CommandLine> subcommands(CommandLine command) {
        return command.getSubcommands().values().stream().distinct();
    }
}
