// SPDX-License-Identifier: Apache-2.0
package io.varve.node;

import io.varve.node.command.DebugFailure;
import io.varve.node.command.DumpRecords;
import io.varve.node.command.DumpSegment;
import io.varve.node.command.ListTopics;
import io.varve.node.command.VerifyDirectory;
import io.varve.node.debug.RecordDump;
import io.varve.node.logging.NodeLogging;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Entry point of {@code varve debug}, which inspects a node's files. */
@Command(
        name = "varve debug",
        description = "Inspect the files in a node's storage directory. These commands do not change any file.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(verify|list-topics|dump-records|dump-segment)",
        subcommands = {VerifyDirectory.class, ListTopics.class, DumpRecords.class, DumpSegment.class})
public final class DebugMain implements Runnable {

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    private DebugMain() {}

    public static void main(String[] args) {
        // Standard output carries data: it is UTF-8 in every locale, and log lines stay out of it.
        var out = new PrintWriter(new FileOutputStream(FileDescriptor.out), false, StandardCharsets.UTF_8);
        System.setOut(System.err);
        int exitCode = commandLine().setOut(out).execute(args);
        out.flush();
        NodeLogging.flush();
        System.exit(exitCode);
    }

    static CommandLine commandLine() {
        return NodeMain.prepared(new CommandLine(new DebugMain()))
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setParameterExceptionHandler(NodeMain::printUsageError)
                .setExecutionExceptionHandler((e, line, parsed) -> printFailure(e, line.getErr()));
    }

    private static int printFailure(Exception e, PrintWriter err) {
        if (e instanceof DebugFailure failure) {
            err.println("error: " + failure.getMessage());
            err.println("hint: " + failure.hint());
        } else if (e instanceof RecordDump.OutputFailed) {
            err.println(
                    "error: IO_ERROR: the output was closed, or its disk filled up, before all records were written");
        } else if (e instanceof IOException) {
            err.println("error: IO_ERROR: could not read a file: " + e);
            err.println("hint: run the command as the user that owns the node's files");
        } else {
            return NodeMain.printFailure(e, err);
        }
        err.flush();
        return e instanceof DebugFailure ? DebugFailure.EXIT_CODE : 1;
    }

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(), "a command is missing: verify, list-topics, dump-records or dump-segment");
    }
}
