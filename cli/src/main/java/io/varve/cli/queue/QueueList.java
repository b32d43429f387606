// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import io.varve.cli.Console;
import io.varve.cli.ItemFailures;
import io.varve.cli.ProtoJson;
import io.varve.proto.v1.ListQueuesRequest;
import io.varve.proto.v1.ListQueuesResponse;
import java.util.Optional;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        aliases = "ls",
        description = "List queues with their topics.",
        footerHeading = "%nExamples:%n",
        footer = {"  varve queue list", "  varve queue list -o json"})
final class QueueList extends QueueSubcommand {
    QueueList(Console console) {
        super(console);
    }

    @Override
    public Integer call() {
        ListQueuesResponse answer = ask(queues -> queues.list(ListQueuesRequest.getDefaultInstance()));
        console.print(output.json() ? ProtoJson.of(answer) + "\n" : QueueReport.list(answer.getQueuesList()));
        ItemFailures failures = new ItemFailures();
        failures.note(Optional.empty()); // The queues that could be listed were printed.
        answer.getErrorsList().forEach(error -> failures.note(true, error));
        return failures.finish(output.json(), console);
    }
}
