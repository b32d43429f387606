// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import io.varve.cli.Console;
import io.varve.cli.ItemFailures;
import io.varve.cli.ProtoJson;
import io.varve.cli.WatchOptions;
import io.varve.proto.v1.DescribeQueuesResponse;
import io.varve.proto.v1.QueueDescription;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        aliases = "get",
        description = {
            "Show the backlog, the workers and the oldest locks of queues.",
            "BACKLOG counts all records that are not done. READY ones can be delivered now, LOCKED ones are held by"
                    + " workers, DELAYED ones wait for their due time or a retry, BLOCKED ones for an earlier record"
                    + " of their key, and DEAD ones for their copy in the dead-letter topic."
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "  varve queue describe mailers",
            "  varve queue describe mailers --watch",
            "  varve queue describe mailers --configs"
        })
final class QueueDescribe extends QueueSubcommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Parameters(paramLabel = "QUEUE", arity = "1..*", description = "The names of the queues.")
    private List<String> names = List.of();

    @Option(names = "--configs", description = "Also list every config with its value.")
    private boolean configs;

    QueueDescribe(Console console) {
        super(console);
    }

    @Override
    public Integer call() {
        try (QueueCalls calls = connect()) {
            return watch.run(console, () -> show(calls.describe(names)));
        }
    }

    private int show(DescribeQueuesResponse answer) {
        ItemFailures failures = new ItemFailures();
        List<String> reports = new ArrayList<>();
        for (QueueDescription queue : answer.getQueuesList()) {
            if (failures.note(queue.hasError(), queue.getError())) {
                reports.add(QueueReport.describe(queue)
                        + (configs ? "\n" + QueueReport.configs(queue.getConfigsList()) : ""));
            }
        }
        if (!output.json()) {
            console.print(String.join("\n", reports));
        } else if (!reports.isEmpty() || names.size() > 1) {
            console.println(ProtoJson.of(answer));
        }
        return failures.finish(output.json(), console);
    }
}
