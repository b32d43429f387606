// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.remote;

import static io.varve.proto.v1.RemoteServiceGrpc.getRestoreTopicsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.ItemFailures;
import io.varve.cli.ProgressLine;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.cli.schema.AdoptionNote;
import io.varve.client.internal.messages.RemotePolling;
import io.varve.proto.v1.RestoreProgress;
import io.varve.proto.v1.RestoreState;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.proto.v1.TopicRestorePlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "restore",
        description = {
            "Restore topics from the remote store, with their configs and the offsets of groups and queues.",
            "Without --execute, the command only prints its plan. Records keep their offsets. Groups and queues resume at the restore point, so"
                    + " they may repeat records, but skip none. Start the clients after the restore has ended.",
            "The cluster continues a restore if the command is interrupted or a node fails. Repeat the command to follow it again, or delete"
                    + " the topic to cancel it."
        },
        footer = {
            "  varve remote restore orders",
            "  varve remote restore orders --as orders-copy --execute",
            "  # Fill a new cluster from the store of a lost one.",
            "  varve remote restore --all --execute"
        })
final class RemoteRestore extends ReportCommand {
    @Parameters(paramLabel = "TOPIC", arity = "0..*", description = "The names that the topics had.")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--all", description = "Restore every unowned prefix whose topic was not deleted.")
    private boolean all;

    @Option(
            names = "--id",
            paramLabel = "ID",
            description = "The prefix to use for a name that has several. Can be repeated.")
    private List<String> ids = new ArrayList<>();

    @Option(names = "--as", paramLabel = "NAME", description = "Restore one topic under another name.")
    private @Nullable String newName;

    @Option(
            names = {"-r", "--replicas", "--replication-factor"},
            paramLabel = "N",
            description = "The number of replicas. Default: as many as each topic had.")
    private int replicationFactor;

    @Option(
            names = "--force",
            description =
                    "Restore topics that have no common restore point. A group may then be ahead of what it wrote to another topic.")
    private boolean force;

    @Option(names = "--execute", description = "Carry out the plan, and wait until it is done.")
    private boolean execute;

    @Override
    protected int run() {
        if (all != topics.isEmpty()) {
            throw CommandFailure.usage(
                    all ? "--all and topic names exclude each other" : "no topic is named",
                    "name the topics to restore, or add --all; varve remote list shows them");
        }
        if (newName != null && (newName.isBlank() || topics.size() != 1)) {
            throw CommandFailure.usage(
                    "--as needs one topic and a new name", "for example: varve remote restore orders --as orders-copy");
        }
        RestoreTopicsRequest request = RestoreTopicsRequest.newBuilder()
                .addAllTopics(topics)
                .setAll(all)
                .addAllIds(ids)
                .setNewName(newName == null ? "" : newName)
                .setReplicationFactor(replicationFactor)
                .setForce(force)
                .setExecute(execute)
                .build();
        AdminCalls calls = connect();
        RestoreTopicsResponse plan = calls.longCall("the plan", getRestoreTopicsMethod(), request);
        if (!execute) {
            print(plan, () -> render(plan) + "This is only the plan. Add --execute to restore.\n");
            return ExitStatus.OK.code();
        }
        if (!output.json()) {
            console().print(render(plan));
        }
        List<RestoreProgress> results;
        try (ProgressLine line = new ProgressLine(console(), output.json())) {
            results = RemotePolling.awaitRestores(calls.messages(), plan, progress -> show(line, plan, progress))
                    .join();
        }
        int code = report(plan, results);
        AdoptionNote.print(
                calls,
                results.stream()
                        .filter(RemoteRestore::isDone)
                        .map(RestoreProgress::getTopic)
                        .toList());
        return code;
    }

    private static String render(RestoreTopicsResponse plan) {
        Table table = new Table("TOPIC", "FROM", "PARTITIONS", "REPLICAS", "SIZE", "GROUPS", "RESTORE POINT", "STATE");
        for (TopicRestorePlan topic : plan.getTopicsList()) {
            table.row(
                    topic.getTopic(),
                    topic.getId(),
                    topic.getPartitions(),
                    topic.getReplicationFactor(),
                    Units.humanBytes(topic.getSizeBytes()),
                    topic.getGroups(),
                    RemoteCommand.when(topic.getRestorePointMs()),
                    topic.getState().name().replace("RESTORE_STATE_", "").toLowerCase(Locale.ROOT));
        }
        return table.render()
                + (plan.getTopicsList().stream().anyMatch(topic -> topic.getGroups() > 0)
                        ? "If a queue's dead-letter topic neither exists nor is listed here, the restore creates it empty.\n"
                        : "")
                + plan.getOmittedIdsList().stream()
                        .map(id -> "warning: prefix " + id + " is left out, because it has no readable checkpoint\n")
                        .collect(Collectors.joining())
                + (plan.getForced()
                        ? "warning: the topics have no common restore point, so a group may be ahead of what it wrote\n"
                        : "");
    }

    private static void show(ProgressLine line, RestoreTopicsResponse plan, List<RestoreProgress> progress) {
        long total = 0;
        long copied = 0;
        for (int i = 0; i < progress.size(); i++) { // Both lists are ordered by name.
            long size = plan.getTopics(i).getSizeBytes();
            total += size;
            copied += progress.get(i).getState() == RestoreState.RESTORE_STATE_COPYING
                    ? Math.min(size, progress.get(i).getCopiedBytes())
                    : size;
        }
        long done = progress.stream().filter(RemoteRestore::isDone).count();
        if (done < progress.size()) {
            line.show("restoring: " + done + " of " + Units.counted(progress.size(), "topic") + " done, "
                    + Units.humanBytes(copied) + " of "
                    + Units.humanBytes(total) + " copied"
                    + progress.stream()
                            .filter(one -> !one.getWaiting().isEmpty())
                            .findFirst()
                            .map(one -> "; " + one.getWaiting())
                            .orElse(""));
        }
    }

    private static boolean isDone(RestoreProgress topic) {
        return topic.getState() == RestoreState.RESTORE_STATE_DONE;
    }

    private int report(RestoreTopicsResponse plan, List<RestoreProgress> results) {
        ItemFailures failures = new ItemFailures();
        StringBuilder text = new StringBuilder();
        for (RestoreProgress topic : results) {
            failures.note(topic.hasError(), topic.getError());
            topic.getSkippedGroupsList()
                    .forEach(group -> text.append(
                            "warning: group " + Table.printable(group.getGroup()) + " was not fully restored in topic "
                                    + topic.getTopic() + ": " + Table.printable(group.getReason()) + "\n"));
        }
        boolean hasSkipped = !text.isEmpty();
        text.append("restored "
                        + Units.counted(
                                results.stream().filter(RemoteRestore::isDone).count(), "topic") + "\n")
                .append(
                        "Restored topics expire no records. Check their retention, and then run: varve topic alter TOPIC --unset remote.retention.hold\n");
        int code = finish(failures, plan.toBuilder().addAllResults(results), text);
        return hasSkipped ? ExitStatus.PARTIAL.code() : code;
    }
}
