// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Placeholders for the commands that the launcher passes to the node's programs, so that help, completion and spelling suggestions include them. */
abstract class LauncherCommands extends Subcommand {
    @Parameters(hidden = true)
    private List<String> arguments = List.of();

    @Command(
            name = "node",
            description = "Format, run and recover a node, and list its settings.",
            footer = "Run `varve node --help` to list the subcommands.")
    static final class Node extends LauncherCommands {}

    @Command(
            name = "debug",
            description = "Verify and dump the files in a node's storage directory.",
            footer = "Run `varve debug --help` to list the subcommands.")
    static final class Debug extends LauncherCommands {}

    @Override
    public Integer call() {
        String name = spec().name();
        String line = String.join(" ", arguments);
        throw new CommandFailure(
                ExitStatus.FAILURE,
                "NO_LAUNCHER",
                name + " is a separate program, which only the launcher script can start",
                "use ./varve " + name + " " + line);
    }
}
