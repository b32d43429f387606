// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.debug.DumpedBatch;
import io.varve.storage.LogException;
import io.varve.storage.SegmentDump;
import io.varve.storage.file.RealFiles;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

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
public final class DumpSegment implements Callable<Integer> {

    @Parameters(
            paramLabel = "FILE",
            description = "A segment file, such as logs/TOPIC_ID-0/00000000000000000000.log in a storage directory.")
    private Path file = Path.of("");

    @Option(
            names = {"-o", "--output"},
            paramLabel = "table|jsonl",
            defaultValue = "table",
            description = "The output format: table prints one line of text per batch, and jsonl one JSON object per"
                    + " batch (default: ${DEFAULT-VALUE}).")
    private OutputStyle style = OutputStyle.TABLE;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    private final ObjectMapper json = new ObjectMapper();

    @Override
    public Integer call() throws StartFailure, DebugFailure, LogException {
        PrintWriter out = spec.commandLine().getOut();
        if (!Files.isRegularFile(file)) {
            throw DebugFailure.noSuchFile(
                    "there is no file " + file, "look for segment files under logs/ in the node's storage directory");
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
        if (style == OutputStyle.TABLE) {
            return batch.fields().entrySet().stream()
                    .map(field -> field.getKey() + " " + field.getValue())
                    .collect(Collectors.joining("  "));
        }
        return json.valueToTree(batch.fields()).toString();
    }
}
