// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.util.List;
import picocli.CommandLine;

/** A command that only has subcommands, so running it without one is a usage error. */
public abstract class ParentCommand extends Subcommand {
    @Override
    public final Integer call() {
        String name = spec().qualifiedName();
        List<String> commands = spec().subcommands().values().stream()
                .map(CommandLine::getCommandName)
                .distinct()
                .toList();
        throw CommandFailure.usage(
                name + " needs a command: " + String.join(", ", commands), "see " + name + " --help");
    }
}
