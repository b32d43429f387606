// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import static io.varve.proto.v1.GroupServiceGrpc.getResetOffsetsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.EncodingOption;
import io.varve.cli.ItemFailures;
import io.varve.cli.PartitionName;
import io.varve.cli.ReportCommand;
import io.varve.client.TopicPartition;
import io.varve.proto.ShellWord;
import io.varve.proto.UserPath;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.OffsetResetResult;
import io.varve.proto.v1.ResetOffsetsRequest;
import io.varve.proto.v1.ResetOffsetsResponse;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "reset-offsets",
        description = {
            "Reset the committed offsets of a consumer group.",
            "Without --execute, the command only shows the new offsets. Stop the group's consumers"
                    + " first: the offsets of a group that has members cannot be reset."
        },
        footer = {
            "  # Preview a reset, then apply it.",
            "  varve group reset-offsets billing --to beginning",
            "  varve group reset-offsets billing --to beginning --execute",
            "  varve group reset-offsets billing -t orders:0 --to @-1h --execute",
            "  varve group reset-offsets billing --to file:offsets.csv --execute"
        })
final class GroupReset extends ReportCommand {
    private static final String FILE = "file:";

    @Parameters(paramLabel = "GROUP", description = "The group id.")
    private String group = "";

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC[:PARTITION]",
            description = "The topic or partition to reset. May be repeated (default: every topic in which the"
                    + " group has committed offsets).")
    private List<PartitionName> names = List.of();

    @Option(
            names = "--to",
            required = true,
            paramLabel = "POSITION",
            description = {
                "The new position: beginning, end, an offset, a time (@2026-01-31T12:00:00Z, @2026-01-31"
                        + " in UTC, or @-1h), a shift from the committed offset (+100 or -100), offsets of single partitions (orders:0=42,orders:1=7), or file:NAME.",
                "The file has one line TOPIC,PARTITION,OFFSET per partition. It may have a header that"
                        + " names the columns, and a group column as in Kafka's export. It may also be the output of group lag or of an"
                        + " earlier reset, which stands for the offsets that the group had before that command."
            })
    private String to = "";

    @Option(names = "--execute", description = "Apply the reset (default: only show it).")
    private boolean execute;

    @Mixin
    private EncodingOption encoding = new EncodingOption();

    @Override
    protected int run() {
        ResetOffsetsRequest.Builder request =
                ResetOffsetsRequest.newBuilder().setGroup(group).setDryRun(!execute);
        try {
            boolean isList = !to.startsWith(FILE) && to.contains("=");
            if (!names.isEmpty() && (isList || to.startsWith(FILE))) {
                throw CommandFailure.usage(
                        "--topic cannot be combined with --to "
                                + (isList ? "TOPIC:PARTITION=OFFSET, because that" : "file:NAME, because the file")
                                + " names the topics",
                        "omit --topic, or give --to another position");
            }
            if (isList) {
                request.addAllResets(ResetPosition.parseList(to));
            } else if (to.startsWith(FILE)) {
                request.addAllResets(OffsetsFile.read(
                        UserPath.of(to.substring(FILE.length()), console().environment()),
                        encoding.charset(),
                        group,
                        this::note));
            } else {
                OffsetReset position = ResetPosition.parse(to, Instant.now()).build();
                targets(connect()).forEach(name -> request.addResets(ResetPosition.of(name, position)));
            }
            ResetOffsetsResponse answer = connect().call(getResetOffsetsMethod(), request.build());
            noteAdjusted(request.getResetsList(), answer);
            return show(answer);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()), "see varve group reset-offsets --help");
        }
    }

    private List<PartitionName> targets(AdminCalls calls) {
        if (!names.isEmpty()) {
            return names;
        }
        needs.group("read", group);
        List<PartitionName> all = calls.admin(admin -> admin.groups().listOffsets(group)).keySet().stream()
                .map(TopicPartition::topic)
                .distinct()
                .map(topic -> new PartitionName(topic, java.util.OptionalInt.empty()))
                .toList();
        if (all.isEmpty()) {
            calls.noteFiltered("topic");
            throw CommandFailure.usage(
                    "group " + group + " has no committed offsets yet",
                    "name a topic: varve group reset-offsets " + ShellWord.of(group) + " -t TOPIC --to "
                            + ShellWord.of(to));
        }
        return all;
    }

    /** The node moves an offset that the log does not have to the nearest one that it has. */
    private void noteAdjusted(List<OffsetReset> wanted, ResetOffsetsResponse answer) {
        Map<String, Long> offsets = new HashMap<>();
        wanted.stream()
                .filter(OffsetReset::hasOffset)
                .forEach(reset -> offsets.put(
                        reset.getTopic() + (reset.hasPartition() ? ":" + reset.getPartition() : ""),
                        reset.getOffset()));
        for (OffsetResetResult one : answer.getResultsList()) {
            String name = one.getTopic() + ":" + one.getPartition();
            long offset = offsets.getOrDefault(name, offsets.getOrDefault(one.getTopic(), one.getNewOffset()));
            if (!one.hasError() && offset != one.getNewOffset() && !output.json()) {
                note("%s has no offset %d; the nearest is %d".formatted(name, offset, one.getNewOffset()));
            }
        }
    }

    private int show(ResetOffsetsResponse answer) {
        ItemFailures failures = new ItemFailures();
        String table = ResetPosition.table(answer.getResultsList(), execute, failures);
        print(answer, () -> table);
        if (!execute && !table.isEmpty()) {
            printlnToErr(
                    answer.getMembers() > 0
                            ? "note: nothing was done, and offsets cannot be reset while the group has "
                                    + answer.getMembers() + (answer.getMembers() == 1 ? " member" : " members")
                                    + ": stop its consumers first"
                            : "note: nothing was done; add --execute to reset the offsets");
        }
        if (execute && !output.json()) {
            noteUndo(answer);
        }
        return failures.finish(output.json(), console());
    }

    private void noteUndo(ResetOffsetsResponse answer) {
        String before = answer.getResultsList().stream()
                .filter(one -> !one.hasError() && one.getOldOffset() >= 0 && one.getOldOffset() != one.getNewOffset())
                .map(one -> one.getTopic() + ":" + one.getPartition() + "=" + one.getOldOffset())
                .collect(Collectors.joining(","));
        if (!before.isEmpty()) {
            note("to undo this: varve group reset-offsets " + ShellWord.of(group) + " --to " + before + " --execute");
        }
    }
}
