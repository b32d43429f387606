// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static io.varve.proto.AclWords.shell;

import io.varve.client.TopicPartition;
import io.varve.proto.AclWords;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Writes the command that continues a {@code varve consume} after a malformed batch, without repeating or omitting another record.
 *
 * @param limit the value of {@code --num}, or null
 */
record ResumeHint(
        CommandSpec command, List<String> topics, @Nullable Long limit) {
    /** The options that a new {@code --resume} replaces. */
    private static final Set<String> START_OPTIONS = Set.of("--from", "--tail", "--partitions", "--resume");

    private static final String INTRODUCTION = "to continue after the batch, run: ";

    /** Returns a partition's name as options take it. */
    static String name(TopicPartition partition) {
        return partition.topic() + ":" + partition.partition();
    }

    /** @param positions the next offset of each unfinished partition */
    String at(Map<TopicPartition, Long> positions, long printed) {
        String from = command.findOption("--from").getValue();
        // A time also selects among the records that follow.
        boolean keepsFrom = from != null && Position.parse(from, Instant.now()) instanceof Position.Time;
        return INTRODUCTION
                + consume(option -> !START_OPTIONS.contains(option) || (keepsFrom && option.equals("--from")), printed)
                + " --resume "
                + shell(positions.entrySet().stream()
                        .map(entry -> name(entry.getKey()) + "=" + entry.getValue())
                        .collect(Collectors.joining(",")));
    }

    String inGroup(String group, MalformedBatch batch, long printed) {
        CommandSpec connection = Objects.requireNonNull(command.mixins().get("connection"));
        return "stop the group's other members; " + INTRODUCTION + varve() + " group reset-offsets " + shell(group)
                + " --topic " + shell(name(batch.partition())) + " --to " + batch.endOffset() + " --execute"
                + options(command, connection.optionsMap()::containsKey) + " && " + consume(option -> true, printed);
    }

    private String varve() {
        return "varve" + options(command.root(), option -> true);
    }

    private String consume(Predicate<String> keeps, long printed) {
        return varve() + " consume " + topics.stream().map(AclWords::shell).collect(Collectors.joining(" "))
                + options(command, keeps.and(option -> !option.equals("--num")))
                + (limit == null ? "" : " --num " + (limit - printed));
    }

    /** Formats the selected options for a shell. No option holds a secret, so all can be printed. */
    static String options(CommandSpec of, Predicate<String> keeps) {
        StringBuilder text = new StringBuilder();
        for (OptionSpec option : of.commandLine().getParseResult().matchedOptionsSet()) {
            if (!keeps.test(option.longestName())) {
                continue;
            }
            if (option.arity().max() > 0) {
                option.originalStringValues()
                        .forEach(value -> text.append(" " + option.longestName() + " " + shell(value)));
            } else if (Boolean.TRUE.equals(option.getValue())) {
                text.append(' ').append(option.longestName());
            }
        }
        return text.toString();
    }
}
