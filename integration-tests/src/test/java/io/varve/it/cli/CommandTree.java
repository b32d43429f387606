// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import io.varve.cli.Console;
import io.varve.cli.VarveCommand;
import io.varve.node.DebugMain;
import io.varve.node.NodeMain;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.platform.commons.support.ReflectionSupport;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** The parsers of all commands, joined as the launcher script joins them: it hands {@code node} and {@code debug} to the node's programs. */
final class CommandTree {
    private final CommandLine varve = commandLine(
            VarveCommand.class,
            new Console(InputStream.nullInputStream(), OutputStream.nullOutputStream(), System.err, "", Map.of()));
    private final Map<String, CommandLine> programs =
            Map.of("varve node", commandLine(NodeMain.class), "varve debug", commandLine(DebugMain.class));

    CommandSpec root() {
        return varve.getCommandSpec();
    }

    /** Returns the command and everything below it, parents first. */
    Stream<CommandSpec> from(CommandSpec command) {
        CommandLine real = programs.getOrDefault(command.qualifiedName(), command.commandLine());
        return Stream.concat(
                Stream.of(real.getCommandSpec()),
                real.getSubcommands().values().stream().distinct().flatMap(next -> from(next.getCommandSpec())));
    }

    List<CommandSpec> all() {
        return from(root()).toList();
    }

    /** Parses the words after {@code varve} without running anything, and returns the command that they select. */
    CommandSpec parse(List<String> words) {
        CommandLine program = words.isEmpty() ? null : programs.get("varve " + words.get(0));
        List<CommandLine> path = (program == null ? varve : program)
                .parseArgs(words.stream().skip(program == null ? 0 : 1).toArray(String[]::new))
                .asCommandLineList();
        return path.get(path.size() - 1).getCommandSpec();
    }

    private static CommandLine commandLine(Class<?> program, Object... arguments) {
        Class<?>[] types = Stream.of(arguments).map(Object::getClass).toArray(Class<?>[]::new);
        Method factory =
                ReflectionSupport.findMethod(program, "commandLine", types).orElseThrow();
        return (CommandLine) Objects.requireNonNull(ReflectionSupport.invokeMethod(factory, null, arguments));
    }
}
