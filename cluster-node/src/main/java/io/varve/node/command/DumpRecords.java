// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.debug.RecordDump;
import io.varve.node.debug.StoredTopic;
import io.varve.node.debug.TopicDump;
import io.varve.node.debug.TopicNamesFile;
import io.varve.proto.ShellWord;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code varve debug dump-records}: prints the records in a node's files. */
@Command(
        name = "dump-records",
        description = "Print the records in a node's files, including uncommitted ones, as one JSON object per"
                + " line. Records of aborted transactions are omitted. The output can be piped to varve produce -f jsonl. Stop the node first. Exits with 1"
                + " if damaged records were skipped, and with 3 if a path or the topic does not exist.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  varve debug dump-records /var/lib/varve --topic orders",
            "  # Copy a topic's records from a node's disk into a running cluster.",
            "  varve debug dump-records data -t orders | varve produce orders -f jsonl"
        },
        mixinStandardHelpOptions = true)
public final class DumpRecords implements Callable<Integer> {
    @Parameters(
            paramLabel = "PATH",
            arity = "1..*",
            description = "With --topic, the storage directories of one or more nodes; each partition is read from its"
                    + " most up-to-date replica, whose gaps are filled from the other replicas and from .damaged logs. Without --topic, a partition's directory, such as logs/TOPIC_ID-0,"
                    + " or a segment file.")
    private List<Path> paths = List.of();

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "NAME|ID",
            description = "The name or id of the topic to print, as varve debug list-topics shows it.")
    private @Nullable String topic;

    @Option(
            names = "--transactions",
            description =
                    "Also print aborted records and transaction markers, and add the producer id and the outcome to"
                            + " each transactional record. This output cannot be piped to varve produce.")
    private boolean showsTransactions;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Override
    public Integer call() throws StartFailure, DebugFailure, IOException {
        RecordDump dump = new RecordDump(spec.commandLine().getOut(), showsTransactions);
        List<String> lost = new ArrayList<>();
        if (topic == null) {
            requireLogs();
            for (Path path : paths) {
                lost.addAll(dump.print(path));
            }
        } else {
            StoredTopic found = find(topic.strip());
            noteMissingPartitions(found);
            lost.addAll(new TopicDump(dump).print(found));
        }
        noteTransactions(dump);
        if (dump.damagedBatches() > 0) {
            lost.add(dump.damagedBatches() + " damaged batches were skipped");
            lost.addAll(dump.unreadableBatches());
        }
        if (!lost.isEmpty()) {
            throw new StartFailure(
                    Reason.DIRECTORY_DAMAGED,
                    String.join("\n", lost),
                    "all other records were printed; varve debug dump-segment FILE shows the damaged batches of a segment");
        }
        return 0;
    }

    private void noteTransactions(RecordDump dump) {
        PrintWriter err = spec.commandLine().getErr();
        if (!showsTransactions && dump.abortedRecords() > 0) {
            err.println("note: records of aborted transactions were omitted (" + dump.abortedRecords()
                    + "); --transactions prints them");
        }
        if (!showsTransactions && dump.openRecords() > 0) {
            err.println("note: records of transactions that have no marker in these files were printed ("
                    + dump.openRecords() + "); --transactions labels them as open");
        }
        err.flush();
    }

    private void requireLogs() throws StartFailure, DebugFailure {
        for (Path path : paths) {
            if (!Files.exists(path)) {
                throw DebugFailure.noSuchFile(
                        "there is no " + path,
                        "look for partition directories under logs/ in the node's storage directory");
            }
            if (StoredTopic.isNodeDirectory(path)) {
                throw new StartFailure(
                        Reason.USAGE, path + " is a node's directory, so --topic must name a topic", listHint());
            }
        }
    }

    private StoredTopic find(String wanted) throws StartFailure, DebugFailure, IOException {
        List<StoredTopic> all = ListTopics.read(paths);
        List<StoredTopic> matching = all.stream()
                .filter(one -> one.label().equals(wanted) || one.id().equals(wanted))
                .toList();
        List<StoredTopic> inUse =
                matching.stream().filter(one -> !one.copies().isEmpty()).toList();
        if (inUse.size() == 1) {
            return inUse.get(0);
        }
        if (inUse.size() > 1) {
            throw new StartFailure(
                    Reason.USAGE,
                    "%d topics were named %s: %s"
                            .formatted(
                                    inUse.size(),
                                    wanted,
                                    inUse.stream().map(StoredTopic::id).collect(Collectors.joining(", "))),
                    "pass one of these ids to --topic; " + listHint());
        }
        if (!matching.isEmpty()) {
            throw DebugFailure.noSuchTopic(
                    "all logs of topic " + wanted + " were set aside",
                    "print each by its path, for example: varve debug dump-records "
                            + ShellWord.of(
                                    matching.get(0).logs().get(0).folder().toString()));
        }
        boolean unnamed = all.stream().anyMatch(one -> one.known() == null);
        throw DebugFailure.noSuchTopic(
                "there are no records of a topic named " + wanted + " in " + pathsText(),
                unnamed ? ListTopics.UNNAMED + "; " + listHint() : listHint());
    }

    private void noteMissingPartitions(StoredTopic found) {
        TopicNamesFile.Topic known = found.known();
        Set<Integer> present = found.copies().keySet();
        if (known != null && present.size() < known.partitions()) {
            PrintWriter err = spec.commandLine().getErr();
            err.println(("note: these files have records of %d of the %d partitions of topic %s; the remaining"
                            + " partitions (%s) are empty or on other nodes")
                    .formatted(
                            present.size(),
                            known.partitions(),
                            known.name(),
                            ListTopics.ranges(IntStream.range(0, known.partitions())
                                    .boxed()
                                    .filter(partition -> !present.contains(partition))
                                    .toList())));
            err.flush();
        }
    }

    private String listHint() {
        return "list the topics: varve debug list-topics " + pathsText();
    }

    private String pathsText() {
        return paths.stream().map(path -> ShellWord.of(path.toString())).collect(Collectors.joining(" "));
    }
}
