// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

@Command(
        name = "help",
        description = "Show the help of a command.",
        footerHeading = "%nExamples:%n",
        footer = "  varve help topic create")
final class HelpCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(
            paramLabel = "COMMAND",
            arity = "0..*",
            description = "A command and its subcommand, such as topic create (default: list all commands).")
    private List<String> words = List.of();

    @Spec
    private @Nullable CommandSpec spec;

    HelpCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        if (spec != null) {
            CommandLine found = spec.root().commandLine();
            for (String word : words) {
                CommandLine next = found.getSubcommands().get(word);
                if (next == null) {
                    throw UsageErrors.describe(new UnmatchedArgumentException(found, List.of(word)));
                }
                found = next;
            }
            console.print(VarveCommand.usage(found));
        }
        return ExitStatus.OK.code();
    }
}
