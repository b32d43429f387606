// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.remote;

import static io.varve.proto.v1.RemoteServiceGrpc.getRestoreClusterStateMethod;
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
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.RemotePolling;
import io.varve.proto.v1.PendingState;
import io.varve.proto.v1.RestoreClusterStateRequest;
import io.varve.proto.v1.RestoreNote;
import io.varve.proto.v1.RestoreProgress;
import io.varve.proto.v1.RestoreState;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.proto.v1.TopicRestorePlan;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "restore",
        description = {
            "Restore a cluster, or topics with their configs and committed offsets, from the remote store.",
            "Without --execute, the command only prints its plan. Records keep their offsets. Groups and queues resume at the restore point, so"
                    + " they may repeat records, but skip none. Start the clients after the restore has ended.",
            "The cluster continues a restore if the command is interrupted or a node fails. Repeat the command to follow it again, or delete"
                    + " the topic to cancel it. With --cluster, you must repeat it, because the command imports the remaining state."
        },
        footer = {
            "  varve remote restore orders",
            "  varve remote restore orders --as orders-copy --execute",
            "  # Fill a new cluster from the store of a lost one.",
            "  varve remote restore --cluster --consistent --execute"
        })
final class RemoteRestore extends ReportCommand {
    @Parameters(paramLabel = "TOPIC", arity = "0..*", description = "The names that the topics had.")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--all", description = "Restore every unowned prefix whose topic was not deleted.")
    private boolean all;

    @Option(
            names = "--cluster",
            description = "Restore all topics, cluster configs, quotas, schemas, MQTT state, users, roles and ACLs"
                    + " of a cluster that had backup.enable=true, and then set that config here.")
    private boolean cluster;

    @Option(
            names = "--consistent",
            description = "Omit the records after the newest consistent restore point, so that each transaction,"
                    + " with its offsets, is restored wholly or not at all.")
    private boolean consistent;

    @Option(
            names = "--from",
            paramLabel = "WRITER",
            description = "The cluster whose backup to use, as varve remote list shows it.")
    private @Nullable String writer;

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
                    "Restore topics that have no common restore point. A group may then be ahead of what it wrote to another topic."
                            + " With --cluster, also continue without damaged topics and state.")
    private boolean force;

    @Option(names = "--execute", description = "Carry out the plan, and wait until it is done.")
    private boolean execute;

    private RestoreTopicsRequest request() {
        if (cluster && !(topics.isEmpty() && ids.isEmpty())) {
            throw CommandFailure.usage("--cluster restores all topics", "leave out the topic names and --id");
        }
        if (writer != null && writer.isBlank()) {
            throw CommandFailure.usage("--from needs a writer id", "varve remote list shows the writers");
        }
        if (!cluster && all != topics.isEmpty()) {
            throw CommandFailure.usage(
                    all ? "--all and topic names exclude each other" : "no topic is named",
                    "name the topics to restore, or add --all or --cluster; varve remote list shows them");
        }
        if (newName != null && (newName.isBlank() || topics.size() != 1)) {
            throw CommandFailure.usage(
                    "--as needs one topic and a new name", "for example: varve remote restore orders --as orders-copy");
        }
        var request = RestoreTopicsRequest.newBuilder();
        if (cluster || consistent || writer != null) {
            request.getSourceBuilder()
                    .addAllTopics(topics)
                    .setCluster(cluster)
                    .setConsistent(consistent)
                    .setWriter(writer == null ? "" : writer.strip());
        } else {
            request.addAllTopics(topics).setAll(all);
        }
        return request.addAllIds(ids)
                .setNewName(newName == null ? "" : newName)
                .setReplicationFactor(replicationFactor)
                .setForce(force)
                .setExecute(execute)
                .build();
    }

    @Override
    protected int run() {
        RestoreTopicsRequest request = request();
        AdminCalls calls = connect();
        RestoreTopicsResponse plan = calls.longCall("the plan", getRestoreTopicsMethod(), request);
        if (!execute) {
            print(plan, () -> render(plan) + warnings(plan) + "This is only the plan. Add --execute to restore.\n");
            return ExitStatus.OK.code();
        }
        if (!output.json()) {
            console().print(render(plan));
        }
        List<RestoreProgress> results;
        Set<RestoreNote> notes = new LinkedHashSet<>(plan.getNotesList());
        try (ProgressLine line = new ProgressLine(console(), output.json())) {
            results = RemotePolling.awaitRestores(calls.messages(), plan, progress -> show(line, plan, progress))
                    .join();
            if (cluster && (force || results.stream().allMatch(RemoteRestore::isDone))) {
                notes.addAll(restoreState(calls, line, plan));
            } else if (cluster) {
                notes.add(RestoreNote.newBuilder()
                        .setNeedsAction(true)
                        .setMessage("the cluster's state waits for all topics; repeat the command, or add --force")
                        .build());
            }
        }
        int code = report(plan.toBuilder().clearNotes().addAllNotes(notes).build(), results);
        if (cluster) {
            return code;
        }
        AdoptionNote.print(
                calls,
                results.stream()
                        .filter(RemoteRestore::isDone)
                        .map(RestoreProgress::getTopic)
                        .toList());
        return code;
    }

    private List<RestoreNote> restoreState(AdminCalls calls, ProgressLine line, RestoreTopicsResponse plan) {
        List<RestoreNote> notes = new ArrayList<>();
        List<PendingState> steps = new ArrayList<>(plan.getPendingStateList());
        steps.add(PendingState.newBuilder().setPages(1).build());
        try {
            for (PendingState step : steps) {
                var request = RestoreClusterStateRequest.newBuilder()
                        .setKind(step.getKind())
                        .setForce(force);
                for (int page = 0; page < step.getPages(); page++) {
                    String progress = "restoring " + step.getKind() + ": page " + (page + 1) + " of " + step.getPages();
                    line.show(step.getKind().isEmpty() ? "ending the restore" : progress);
                    notes.addAll(AdminMessages.of(calls.client())
                            .call(
                                    getRestoreClusterStateMethod(),
                                    request.setPage(page).build())
                            .join()
                            .getNotesList());
                }
            }
        } catch (CompletionException e) { // A repetition would not report the earlier pages again.
            notes.forEach(note -> console().note(Table.printable(note.getMessage())));
            console().note("the restore has not ended; repeat the command to continue it");
            throw e;
        }
        return notes;
    }

    private static String warnings(RestoreTopicsResponse plan) {
        return plan.getNotesList().stream()
                .map(note -> (note.getNeedsAction() ? "action needed: " : "warning: ")
                        + Table.printable(note.getMessage()) + "\n")
                .collect(Collectors.joining());
    }

    private String render(RestoreTopicsResponse plan) {
        StringBuilder summary = new StringBuilder();
        if (cluster || consistent) {
            summary.append("Restore point: " + RemoteCommand.when(plan.getRestorePointMs()) + " of writer "
                    + Table.printable(plan.getWriter()) + "\n");
        }
        if (cluster) {
            summary.append("State to restore: "
                    + Table.orDash(plan.getPendingStateList().stream()
                            .map(PendingState::getKind)
                            .collect(Collectors.joining(", ")))
                    + "\n");
        }
        Table table = new Table("TOPIC", "FROM", "PARTITIONS", "REPLICAS", "SIZE", "GROUPS", "RESTORE POINT", "STATE");
        for (TopicRestorePlan topic : plan.getTopicsList()) {
            long unstable = topic.getUnstableRecords();
            if (topic.getOmittedRecords() + unstable > 0) {
                summary.append(
                        "Topic " + topic.getTopic() + " omits " + Units.counted(topic.getOmittedRecords(), "record")
                                + " after the restore point, counting transaction markers"
                                + (unstable > 0 ? ", and at most " + unstable + " in open transactions.\n" : ".\n"));
            }
            table.row(
                    topic.getTopic(),
                    topic.getId(),
                    topic.getPartitions(),
                    topic.getReplicationFactor(),
                    Units.humanBytes(topic.getSizeBytes()),
                    topic.getGroups(),
                    RemoteCommand.when(topic.getRestorePointMs()),
                    Table.word(topic.getState(), "RESTORE_STATE_"));
        }
        return (plan.getTopicsCount() == 0 ? "" : table.render())
                + summary
                + (!cluster && plan.getTopicsList().stream().anyMatch(topic -> topic.getGroups() > 0)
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
        ItemFailures failures = cluster ? ItemFailures.ofPartialList(List.of()) : new ItemFailures();
        StringBuilder text = new StringBuilder();
        for (RestoreProgress topic : results) {
            failures.note(topic.hasError(), topic.getError());
            topic.getSkippedGroupsList()
                    .forEach(group -> text.append(
                            "warning: group " + Table.printable(group.getGroup()) + " was not fully restored in topic "
                                    + topic.getTopic() + ": " + Table.printable(group.getReason()) + "\n"));
        }
        boolean hasSkipped = !text.isEmpty() || plan.getNotesList().stream().anyMatch(RestoreNote::getNeedsAction);
        text.append(warnings(plan))
                .append("restored "
                        + Units.counted(
                                results.stream().filter(RemoteRestore::isDone).count(), "topic") + "\n")
                .append(
                        results.isEmpty()
                                ? ""
                                : "Restored topics expire no records (remote.retention.hold). Check their retention, and then run: varve remote release\n");
        int code = finish(failures, plan.toBuilder().addAllResults(results), text);
        return hasSkipped ? ExitStatus.PARTIAL.code() : code;
    }
}
