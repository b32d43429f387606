// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.metadata.ratis.RaftCheck;
import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.debug.StoredTopic;
import io.varve.record.Sizes;
import io.varve.storage.StorageCheck;
import io.varve.storage.StorageCheck.Finding;
import io.varve.storage.StorageCheck.Severity;
import io.varve.storage.file.RealFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code varve debug verify}: checks the files of a storage directory for corruption. */
@Command(
        name = "verify",
        description =
                "Check every file of a storage directory and its Raft directory, or of one partition's log, for corruption. On a"
                        + " running node, a write in progress may be reported as incomplete. Exits with 1 if there are"
                        + " problems, and with 3 if the directory does not exist.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  varve debug verify /var/lib/varve",
            "  varve debug verify /var/lib/varve --raft-directory /var/lib/varve-raft --json"
        },
        mixinStandardHelpOptions = true)
public final class VerifyDirectory implements Callable<Integer> {

    @Parameters(
            paramLabel = "DIR",
            description = "A storage directory, a Raft directory, or a partition's directory, such as logs/TOPIC_ID-0.")
    private Path directory = Path.of("");

    @Option(
            names = "--raft-directory",
            paramLabel = "DIR",
            description = "The node's raft.directory, if it is not raft/ in the storage directory.")
    private @Nullable Path raftDirectory;

    @Option(names = "--json", description = "Print the result as one JSON object.")
    private boolean json;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Override
    public Integer call() throws StartFailure, DebugFailure, IOException {
        PrintWriter out = spec.commandLine().getOut();
        if (!Files.isDirectory(directory)) {
            throw DebugFailure.noSuchFile(
                    "there is no directory " + directory,
                    "pass the directory that storage.directories names in the node's configuration");
        }
        StorageCheck check = check();
        if (json) {
            out.println(new ObjectMapper().writeValueAsString(object(check)));
        } else {
            check.findings().forEach(finding -> out.println(line(finding)));
            out.println("%d files, %s, %d batches: %s"
                    .formatted(
                            check.fileCount(),
                            Sizes.of(check.bytes()),
                            check.batches(),
                            check.problems() == 0 ? "sound" : check.problems() + " problems"));
        }
        out.flush();
        if (check.problems() > 0) {
            throw new StartFailure(
                    Reason.DIRECTORY_DAMAGED,
                    "%s: %d files are damaged".formatted(directory, check.problems()),
                    "see the remedy that is printed with each finding");
        }
        return 0;
    }

    private StorageCheck check() throws DebugFailure, IOException {
        if (raftDirectory != null && !Files.isDirectory(raftDirectory)) {
            throw DebugFailure.noSuchFile(
                    "there is no directory " + raftDirectory,
                    "pass the directory that raft.directory names in the node's configuration");
        }
        boolean isRaft = RaftCheck.isRaftDirectory(directory);
        StorageCheck check = isRaft ? new StorageCheck() : StorageCheck.of(new RealFiles(), directory);
        Path raft = raftDirectory != null ? raftDirectory : isRaft ? directory : directory.resolve("raft");
        if (Files.isDirectory(raft)) {
            RaftCheck.Result result = RaftCheck.run(raft);
            result.fileSizes().forEach(bytes -> check.read(bytes, 0));
            for (RaftCheck.Finding found : result.findings()) {
                Severity severity = Severity.valueOf(found.severity().name());
                check.found(new Finding(found.file(), severity, -1, -1, found.problem(), found.remedy()));
            }
        } else if (StoredTopic.isNodeDirectory(directory)) {
            check.found(new Finding(
                    raft,
                    Severity.NOTE,
                    -1,
                    -1,
                    "the Raft files are not here, and were not checked",
                    "name their directory with --raft-directory"));
        }
        return check;
    }

    private String line(Finding finding) {
        String where = (finding.position() < 0 ? "" : ", byte " + finding.position())
                + (finding.offset() < 0 ? "" : ", offset " + finding.offset());
        return "%-8s %s%s: %s; %s"
                .formatted(finding.severity(), relative(finding), where, finding.problem(), finding.remedy());
    }

    private Path relative(Finding finding) {
        return finding.file().startsWith(directory) ? directory.relativize(finding.file()) : finding.file();
    }

    private Map<String, Object> object(StorageCheck check) {
        Map<String, Object> object = new LinkedHashMap<>();
        object.put("directory", directory.toString());
        object.put("files", check.fileCount());
        object.put("bytes", check.bytes());
        object.put("batches", check.batches());
        object.put("problems", check.problems());
        object.put("findings", check.findings().stream().map(this::object).toList());
        return object;
    }

    private Map<String, Object> object(Finding finding) {
        Map<String, Object> object = new LinkedHashMap<>();
        object.put("file", relative(finding).toString());
        object.put("severity", finding.severity().name().toLowerCase(Locale.ROOT));
        if (finding.position() >= 0) {
            object.put("position", finding.position());
        }
        if (finding.offset() >= 0) {
            object.put("offset", finding.offset());
        }
        object.put("problem", finding.problem());
        object.put("remedy", finding.remedy());
        return object;
    }
}
