// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import static io.varve.proto.v1.TopicServiceGrpc.getDeleteRecordsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.ItemFailures;
import io.varve.cli.PartitionName;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.cli.records.Position;
import io.varve.client.TopicPartition;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DeleteRecordsResponse;
import io.varve.proto.v1.DeleteRecordsResult;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "trim",
        description = {
            "Permanently delete the records before an offset or a time.",
            "The command advances the log start offset on all replicas, as kafka-delete-records does."
        },
        footer = {"  varve topic trim orders --before @-1h --dry-run", "  varve topic trim orders:0 --before 1500"})
final class TopicTrim extends ReportCommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(
            paramLabel = "TOPIC[:PARTITION]",
            arity = "1..*",
            description = "The partitions. A topic name selects all of its partitions.")
    private List<PartitionName> names = List.of();

    @Option(
            names = "--before",
            required = true,
            paramLabel = "POSITION",
            description = "The first record to keep: an offset, a time (@2026-01-31T12:00:00Z or @-1h), or end to"
                    + " delete all records.")
    private String before = "";

    @Option(names = "--dry-run", description = "Show what would be deleted, and the disk space that it would free.")
    private boolean dryRun;

    @Override
    protected int run() throws IOException {
        names.forEach(name -> needs.topic(dryRun ? "describe" : "delete", name.topic()));
        Position position = position();
        AdminCalls calls = connect();
        TrimPlan plan = calls.await(() -> TrimPlan.create(calls.client(), names, position));
        List<DeleteRecordsResult> preview = plan.preview(calls);
        if (dryRun || plan.records() == 0) {
            return show(plan, preview);
        }
        if (!confirmation.given(console(), sentence(plan) + " " + FreedSpace.sentence(preview))) {
            return declined();
        }
        return trim(calls, plan);
    }

    private Position position() {
        try {
            return Position.parse(before, Instant.now());
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()), "see varve topic trim --help");
        }
    }

    /** Prints the plan without deleting anything. */
    private int show(TrimPlan plan, List<DeleteRecordsResult> preview) {
        Table table = new Table("PARTITION", ">START", ">WOULD BE", ">RECORDS", ">FREES");
        for (DeleteRecordsResult result : preview) {
            TrimPlan.Cut cut = plan.cut(result);
            table.row(name(result), cut.start(), cut.before(), Units.grouped(cut.records()), FreedSpace.cell(result));
        }
        print(
                DeleteRecordsResponse.newBuilder().addAllResults(preview).build(),
                () -> table.render() + (plan.records() == 0 ? "" : FreedSpace.sentence(preview) + "\n"));
        return ExitStatus.OK.code();
    }

    private int trim(AdminCalls calls, TrimPlan plan) {
        var request = DeleteRecordsRequest.newBuilder();
        plan.cuts().forEach((partition, cut) -> {
            if (cut.records() > 0) {
                request.addPartitionsBuilder()
                        .setTopic(partition.topic())
                        .setPartition(partition.partition())
                        .setBeforeOffset(cut.before());
            }
        });
        DeleteRecordsResponse answer = calls.call(getDeleteRecordsMethod(), request.build());
        ItemFailures failures = new ItemFailures();
        Table table = new Table("PARTITION", ">STARTED AT", ">STARTS AT", ">FREED");
        List<DeleteRecordsResult> trimmed = new ArrayList<>();
        for (DeleteRecordsResult result : answer.getResultsList()) {
            if (failures.noteWithOutcome(result.hasError(), result.getError())) {
                table.row(name(result), plan.cut(result).start(), result.getLogStartOffset(), FreedSpace.cell(result));
                trimmed.add(result);
            }
        }
        return finish(failures, answer, table.render() + FreedSpace.sentence(trimmed) + "\n");
    }

    private static String name(DeleteRecordsResult result) {
        return name(TopicPartition.of(result.getTopic(), result.getPartition()));
    }

    private static String name(TopicPartition partition) {
        return partition.topic() + ":" + partition.partition();
    }

    private static String sentence(TrimPlan plan) {
        StringBuilder text =
                new StringBuilder("This permanently deletes " + Units.grouped(plan.records()) + " records:");
        plan.cuts().forEach((partition, cut) -> {
            if (cut.records() > 0) {
                text.append(text.charAt(text.length() - 1) == ':' ? " " : ", ")
                        .append("%s from %d up to %d".formatted(name(partition), cut.start(), cut.before() - 1));
            }
        });
        return text.append('.').toString();
    }
}
