// SPDX-License-Identifier: Apache-2.0
package io.varve.node;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.debug.DumpedBatch;
import io.varve.node.debug.RecordDump;
import io.varve.node.logging.NodeLogging;
import io.varve.storage.LogException;
import io.varve.storage.SegmentDump;
import io.varve.storage.file.RealFiles;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Entry point of the tools that look into a node's files. */
@Command(
        name = "varve debug",
        description = "Inspect the files in a node's storage directory. These commands do not change any file.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(verify|list-topics|dump-records|dump-segment)",
        subcommands = {VerifyDirectory.class, ListTopics.class, DumpRecords.class, DebugMain.DumpSegment.class})
public final class DebugMain implements Runnable {

    static final int NOT_FOUND = 3;

    enum Style {
        TABLE,
        JSONL
    }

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
        return e instanceof DebugFailure ? NOT_FOUND : 1;
    }

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(), "a command is missing: verify, list-topics, dump-records or dump-segment");
    }

    /** Exit code 0 if the file is sound, 1 if not, 3 if it is not there. */
    @Command(
            name = "dump-segment",
            description = "Print the header of each record batch in a segment file, and report damaged batches. Exits"
                    + " with 1 if a batch is damaged, and with 3 if the file does not exist.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  # In a partition's directory, print the batches of the first segment.",
                "  varve debug dump-segment 00000000000000000000.log",
                "  varve debug dump-segment 00000000000000000000.log -o jsonl"
            },
            mixinStandardHelpOptions = true)
    static final class DumpSegment implements Callable<Integer> {

        @Parameters(
                paramLabel = "FILE",
                description =
                        "A segment file, such as logs/TOPIC_ID-0/00000000000000000000.log in a storage directory.")
        private Path file = Path.of("");

        @Option(
                names = {"-o", "--output"},
                paramLabel = "table|jsonl",
                defaultValue = "table",
                description =
                        "The output format: table prints one line of text per batch, and jsonl one JSON object per"
                                + " batch (default: ${DEFAULT-VALUE}).")
        private Style style = Style.TABLE;

        @Spec
        @SuppressWarnings("NullAway.Init") // set by picocli
        private CommandSpec spec;

        private final ObjectMapper json = new ObjectMapper();

        @Override
        public Integer call() throws StartFailure, DebugFailure, LogException {
            PrintWriter out = spec.commandLine().getOut();
            if (!Files.isRegularFile(file)) {
                throw DebugFailure.noSuchFile(
                        "there is no file " + file,
                        "look for segment files under logs/ in the node's storage directory");
            }
            AtomicLong batches = new AtomicLong();
            AtomicLong damaged = new AtomicLong();
            SegmentDump.read(new RealFiles(), file, found -> {
                DumpedBatch batch = DumpedBatch.of(found);
                batches.incrementAndGet();
                damaged.addAndGet(batch.damaged() ? 1 : 0);
                out.println(line(batch));
            });
            out.flush();
            if (damaged.get() > 0) {
                throw new StartFailure(
                        Reason.DIRECTORY_DAMAGED,
                        "%s: %d of %d batches are damaged".formatted(file, damaged.get(), batches.get()),
                        "the node truncates an incomplete write at the end of a log at its next start; it reports"
                                + " other damage and keeps the file");
            }
            return 0;
        }

        private String line(DumpedBatch batch) {
            if (style == Style.TABLE) {
                return batch.fields().entrySet().stream()
                        .map(field -> field.getKey() + " " + field.getValue())
                        .collect(Collectors.joining("  "));
            }
            try {
                return json.writeValueAsString(batch.fields());
            } catch (JsonProcessingException e) {
                throw new IllegalStateException("numbers and names are always JSON", e);
            }
        }
    }
}
