// SPDX-License-Identifier: Apache-2.0
package io.varve.node;

import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.command.ConfigFileOption;
import io.varve.node.command.FormatCommand;
import io.varve.node.command.PathConverter;
import io.varve.node.command.RecoverQuorumCommand;
import io.varve.node.command.RunCommand;
import io.varve.node.command.SettingsCommand;
import io.varve.node.peer.NameLookups;
import io.varve.proto.Release;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Entry point of the node process: {@code format}, {@code run}, {@code settings} and {@code recover-quorum}. */
@Command(
        name = "varve node",
        description = "Format, run and recover a Varve node.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(format | run | settings | recover-quorum)",
        subcommands = {FormatCommand.class, RunCommand.class, SettingsCommand.class, RecoverQuorumCommand.class})
public final class NodeMain implements Runnable {

    @CommandLine.Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandLine.Model.CommandSpec spec;

    private NodeMain() {}

    /** Runs the command and exits the process with its exit code. */
    public static void main(String[] args) {
        NameLookups.shortenCaching();
        int exitCode =
                isPlainRun(args) ? runNode(Path.of(args[2])) : commandLine().execute(args);
        // A running node returns here only when it has been stopped.
        System.exit(exitCode);
    }

    /** Recognizes the usual command line, which skips picocli. Its classes load slowly, because their format is too old for the start-up cache. */
    private static boolean isPlainRun(String[] args) {
        return args.length == 3
                && args[0].equals("run")
                && args[1].equals("--config")
                && args[2].startsWith("/")
                && Files.isRegularFile(Path.of(args[2]));
    }

    private static int runNode(Path config) {
        try {
            return RunCommand.run(ConfigFileOption.load(config));
        } catch (Exception e) {
            return printFailure(e, new PrintWriter(System.err, true, StandardCharsets.UTF_8));
        }
    }

    static CommandLine commandLine() {
        return prepared(new CommandLine(new NodeMain()))
                // A cluster id may begin like a short option, such as -V.
                .setAllowOptionsAsOptionParameters(true)
                .setParameterExceptionHandler(NodeMain::printUsageError)
                .setExecutionExceptionHandler((e, commandLine, parsed) -> printFailure(e, commandLine.getErr()));
    }

    /** Applies the options that {@code varve node} and {@code varve debug} share. */
    static CommandLine prepared(CommandLine program) {
        String version = "varve " + Release.text();
        program.getCommandSpec().version(version);
        program.getSubcommands()
                .values()
                .forEach(command -> command.getCommandSpec().version(version));
        // An argument that begins with @ is a value, not the name of an argument file.
        return program.setExpandAtFiles(false).registerConverter(Path.class, new PathConverter());
    }

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(), "a command is missing: format, run, settings or recover-quorum");
    }

    static int printUsageError(ParameterException e, String[] args) {
        String command = e.getCommandLine().getCommandSpec().qualifiedName(" ");
        String hint = e instanceof UnmatchedArgumentException unmatched
                        && !unmatched.getSuggestions().isEmpty()
                ? "did you mean " + unmatched.getSuggestions().get(0) + "? See " + command + " --help"
                : "see " + command + " --help";
        return print(
                new StartFailure(Reason.USAGE, String.valueOf(e.getMessage()), hint),
                e.getCommandLine().getErr());
    }

    static int printFailure(Exception e, PrintWriter err) {
        if (e instanceof StartFailure failure) {
            return print(failure, err);
        }
        err.println("error: UNKNOWN_SERVER_ERROR: " + e);
        e.printStackTrace(err);
        err.flush();
        return Reason.UNKNOWN_SERVER_ERROR.exitCode();
    }

    private static int print(StartFailure failure, PrintWriter err) {
        // A configuration with several mistakes has a line for each.
        for (String line : String.valueOf(failure.getMessage()).split("\n", -1)) {
            err.println("error: " + failure.reason() + ": " + line);
        }
        if (!failure.hint().isEmpty()) {
            err.println("hint: " + failure.hint());
        }
        err.flush();
        return failure.reason().exitCode();
    }
}
