// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.debug.StoredLog;
import io.varve.node.debug.StoredTopic;
import io.varve.node.debug.TopicNamesFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code varve debug list-topics}: lists the topics in storage directories. */
@Command(
        name = "list-topics",
        description = "List the topics that have records in the storage directories of one or more nodes. Exits"
                + " with 3 if a directory does not exist.",
        footerHeading = "%nExamples:%n",
        footer = {"  varve debug list-topics /var/lib/varve", "  varve debug list-topics /mnt/node1 /mnt/node2 -o jsonl"
        },
        mixinStandardHelpOptions = true)
public final class ListTopics implements Callable<Integer> {
    static final String UNNAMED = "these files lack the names of some topics: add the storage directory or the"
            + " raft.directory of a voter to the command, or give --topic the id";

    @Parameters(
            paramLabel = "DIR",
            arity = "1..*",
            description =
                    "A node's storage directory, or a voter's raft.directory, which supplies missing topic names.")
    private List<Path> directories = List.of();

    @Option(
            names = {"-o", "--output"},
            paramLabel = "table|jsonl",
            defaultValue = "table",
            description =
                    "The output format: table, or jsonl for one JSON object per topic (default: ${DEFAULT-VALUE}).")
    private OutputStyle style = OutputStyle.TABLE;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    static List<StoredTopic> read(List<Path> directories) throws StartFailure, DebugFailure, IOException {
        String hint =
                "name the directory that contains logs/ and meta.properties, as storage.directories does in the node's configuration";
        for (Path directory : directories) {
            if (!Files.exists(directory)) {
                throw DebugFailure.noSuchFile("there is no directory " + directory, hint);
            }
            if (!StoredTopic.isNodeDirectory(directory)) {
                throw new StartFailure(Reason.USAGE, directory + " is not a node's storage directory", hint);
            }
        }
        return StoredTopic.in(directories);
    }

    @Override
    public Integer call() throws StartFailure, DebugFailure, IOException {
        PrintWriter out = spec.commandLine().getOut();
        PrintWriter err = spec.commandLine().getErr();
        List<StoredTopic> topics = read(directories);
        int width = topics.stream()
                .mapToInt(topic -> topic.known() == null ? 0 : topic.label().length())
                .max()
                .orElse(0);
        String row = "%-" + Math.max(width, "TOPIC".length()) + "s  %-22s  %10s  %13s  %s%n";
        if (style == OutputStyle.TABLE) {
            out.printf(row, "TOPIC", "ID", "PARTITIONS", "BYTES", "WITH RECORDS");
        }
        for (StoredTopic topic : topics) {
            TopicNamesFile.Topic known = topic.known();
            List<Integer> present = List.copyOf(topic.partitions().keySet());
            if (style == OutputStyle.TABLE) {
                out.printf(
                        row,
                        known == null ? "?" : known.name(),
                        topic.id(),
                        known == null ? "?" : known.partitions(),
                        sizeBytes(topic),
                        ranges(present));
                setAside(topic)
                        .forEach(folder ->
                                err.println("note: a log of topic " + topic.label() + " was set aside: " + folder));
            } else {
                out.println(json(topic, present));
            }
        }
        if (topics.stream().anyMatch(topic -> topic.known() == null)) {
            err.println("note: " + UNNAMED);
        }
        out.flush();
        err.flush();
        return 0;
    }

    private static String json(StoredTopic topic, List<Integer> present) throws IOException {
        TopicNamesFile.Topic known = topic.known();
        ObjectNode object = JsonNodeFactory.instance.objectNode().put("id", topic.id());
        if (known != null) {
            object.put("topic", known.name()).put("partitions", known.partitions());
        }
        object.put("sizeBytes", sizeBytes(topic));
        present.forEach(object.putArray("withRecords")::add);
        setAside(topic).forEach(object.putArray("setAside")::add);
        return object.toString();
    }

    private static List<String> setAside(StoredTopic topic) {
        return topic.logs().stream()
                .filter(StoredLog::isSetAside)
                .map(log -> log.folder().toString())
                .toList();
    }

    /** Counts the largest replica of each partition. */
    private static long sizeBytes(StoredTopic topic) throws IOException {
        long total = 0;
        for (List<StoredLog> replicas : topic.partitions().values()) {
            long largest = 0;
            for (StoredLog log : replicas) {
                largest = Math.max(largest, log.sizeBytes());
            }
            total += largest;
        }
        return total;
    }

    /** Writes ascending numbers as {@code 0-3,7}. */
    static String ranges(List<Integer> numbers) {
        StringJoiner text = new StringJoiner(",").setEmptyValue("-");
        int first = 0;
        for (int i = 0; i < numbers.size(); i++) {
            if (i + 1 == numbers.size() || numbers.get(i + 1) != numbers.get(i) + 1) {
                text.add(first == i ? numbers.get(i).toString() : numbers.get(first) + "-" + numbers.get(i));
                first = i + 1;
            }
        }
        return text.toString();
    }
}
