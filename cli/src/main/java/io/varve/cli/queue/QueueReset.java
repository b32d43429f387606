// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import static io.varve.proto.v1.QueueServiceGrpc.getResetQueueMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.ItemFailures;
import io.varve.cli.PartitionName;
import io.varve.cli.ReportCommand;
import io.varve.cli.group.ResetPosition;
import io.varve.proto.AclWords;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.ResetQueueRequest;
import io.varve.proto.v1.ResetQueueResponse;
import java.time.Instant;
import java.util.List;
import java.util.OptionalInt;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "reset",
        aliases = "reset-offsets",
        description = {
            "Replay or skip the records of a queue.",
            "All records before the new position count as done, and all others as never delivered. Without"
                    + " --execute, the command only shows the new offsets. Stop the queue's workers first."
        },
        footer = {
            "  # Preview a replay of the last hour, then apply it.",
            "  varve queue reset mailers --to @-1h",
            "  varve queue reset mailers --to @-1h --execute",
            "  # Purge the queue.",
            "  varve queue reset mailers --to end --execute"
        })
final class QueueReset extends ReportCommand {
    @Parameters(paramLabel = "QUEUE", description = "The name of the queue.")
    private String name = "";

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC[:PARTITION]",
            description = "The topic or partition to reset. May be repeated (default: every topic of the queue).")
    private List<PartitionName> targets = List.of();

    @Option(
            names = "--to",
            required = true,
            paramLabel = "POSITION",
            description = "The new position: beginning, end, an offset, a time (@2026-01-31T12:00:00Z, @2026-01-31"
                    + " in UTC, or @-1h), or a shift from the first unfinished record (+100 or -100).")
    private String to = "";

    @Option(names = "--execute", description = "Apply the reset (default: only show it).")
    private boolean execute;

    @Override
    protected int run() {
        needs.group("read", name);
        targets.forEach(target -> needs.topic("read", target.topic()));
        OffsetReset position;
        try {
            position = ResetPosition.parse(to, Instant.now()).build();
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()), "see varve queue reset --help");
        }
        ResetQueueRequest.Builder request =
                ResetQueueRequest.newBuilder().setQueue(name).setDryRun(!execute);
        AdminCalls calls = connect();
        for (PartitionName target : targets.isEmpty() ? topics(QueueDescribe.describe(calls, name)) : targets) {
            request.addResets(ResetPosition.of(target, position));
        }
        return show(calls.call(getResetQueueMethod(), request.build()));
    }

    private List<PartitionName> topics(QueueDescription queue) {
        if (queue.getPartitionsCount() == 0) {
            connect().noteFiltered("topic");
            throw CommandFailure.usage(
                    "queue " + AclWords.shell(name) + " has not read any topic yet",
                    "name a topic: varve queue reset " + AclWords.shell(name) + " -t TOPIC --to " + AclWords.shell(to));
        }
        return queue.getPartitionsList().stream()
                .map(partition -> new PartitionName(partition.getTopic(), OptionalInt.empty()))
                .distinct()
                .toList();
    }

    private int show(ResetQueueResponse answer) {
        ItemFailures failures = new ItemFailures();
        String table = ResetPosition.table(answer.getResultsList(), execute, failures);
        print(answer, () -> table);
        if (!execute && !table.isEmpty()) {
            printlnToErr(
                    answer.getWorkers() > 0
                            ? "note: nothing was done, and the queue cannot be reset while it has workers: stop"
                                    + " them first"
                            : "note: nothing was done; add --execute to reset the queue");
        }
        return failures.finish(output.json(), console());
    }
}
