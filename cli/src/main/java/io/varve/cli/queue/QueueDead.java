// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.ReportCommand;
import io.varve.cli.records.DeadLetterLimits;
import io.varve.cli.records.DeadLetterListing;
import io.varve.cli.records.Position;
import io.varve.client.TopicPartition;
import io.varve.proto.AclWords;
import io.varve.proto.v1.QueueDescription;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "dead",
        description = {
            "List the dead letters of a queue that have not been redriven or removed.",
            "Each row shows where the record came from and why it failed, with the beginning of its key and value."
                    + " JSON has the whole records. Listing changes nothing."
        },
        footer = {"  varve queue dead mailers", "  varve queue dead mailers --since 1h -n 1k -o json"})
final class QueueDead extends ReportCommand {
    @Parameters(paramLabel = "QUEUE", description = "The name of the queue.")
    private String name = "";

    @Option(
            names = "--since",
            paramLabel = "TIME",
            converter = SinceOption.class,
            description = "List only records that died after this time, such as 1h or 2026-01-31T12:00:00Z.")
    private @Nullable Instant since;

    @Mixin
    private DeadLetterLimits limits = new DeadLetterLimits();

    @Override
    protected int run() throws IOException {
        long limit = limits.limit(output.json());
        AdminCalls calls = connect();
        QueueDescription queue = QueueDescribe.describe(calls, name);
        DeadLetterListing.Request request = new DeadLetterListing.Request(
                name,
                deadLetterTopic(queue),
                since == null ? new Position.Beginning() : new Position.Time(since),
                limits.all() ? Map.of() : redriven(calls),
                limit,
                output.json());
        long listed = list(request, calls, !queue.getDeadLetterTopic().startsWith("dlq."));
        limits.noteIfReached(listed, this::note);
        if (listed == 0 && !output.json()) {
            println("queue " + AclWords.shell(name) + " has no dead letters" + (limits.all() ? "" : " to redrive")
                    + (since == null ? "" : " since that time"));
        }
        return ExitStatus.OK.code();
    }

    private long list(DeadLetterListing.Request request, AdminCalls calls, boolean isNamed) throws IOException {
        try {
            return new DeadLetterListing(console(), request).run(connection, calls.client());
        } catch (CompletionException e) {
            CommandFailure failure = Failures.of(e);
            if (failure.status() != ExitStatus.NOT_FOUND) {
                throw failure;
            }
            if (!isNamed) {
                return 0; // The default topic is created for the first dead record.
            }
            throw failure.withMessage("the dead-letter topic " + request.topic() + " of queue " + AclWords.shell(name)
                            + " does not exist")
                    .withHint("create it with varve topic create " + request.topic()
                            + " -c errors.deadletterqueue.group.enable=true");
        }
    }

    private String deadLetterTopic(QueueDescription queue) {
        if (queue.getDeadLetterTopic().isEmpty()) {
            connect().noteFiltered("topic");
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "NO_DEAD_LETTER_TOPIC",
                    // A node leaves out the name of a topic that the caller may not describe.
                    "queue " + AclWords.shell(name)
                            + " discards dead records, or you may not describe its dead-letter topic",
                    "keep them with varve queue alter " + AclWords.shell(name) + " --unset queue.dead.letters");
        }
        return queue.getDeadLetterTopic();
    }

    /** Returns the offsets in the dead-letter topic that earlier redrives have reached (Q13). */
    private Map<TopicPartition, Long> redriven(AdminCalls calls) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        try {
            calls.admin(admin -> admin.groups().listOffsets(name + ".redrive"))
                    .forEach((partition, committed) -> offsets.put(partition, committed.offset()));
        } catch (CompletionException e) {
            CommandFailure failure = Failures.of(e);
            if (failure.status() == ExitStatus.DENIED) {
                note("the list includes redriven dead letters: " + failure.message());
            } else if (failure.status() != ExitStatus.NOT_FOUND) {
                throw failure;
            }
        }
        return offsets;
    }
}
