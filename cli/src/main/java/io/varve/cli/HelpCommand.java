// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.UnmatchedArgumentException;

@Command(name = "help", description = "Show the help of a command.", footer = "  varve help topic create")
final class HelpCommand extends Subcommand {
    @Parameters(
            paramLabel = "COMMAND",
            arity = "0..*",
            description = "A command and its subcommand, such as topic create (default: list all commands).")
    private List<String> words = List.of();

    @Override
    public Integer call() {
        CommandLine found = spec().root().commandLine();
        for (String word : words) {
            CommandLine next = found.getSubcommands().get(word);
            if (next == null) {
                throw UsageErrors.describe(new UnmatchedArgumentException(found, List.of(word)));
            }
            found = next;
        }
        console().print(VarveCommand.usage(found));
        return ExitStatus.OK.code();
    }
}
