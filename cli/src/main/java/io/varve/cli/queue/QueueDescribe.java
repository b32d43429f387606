// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import static io.varve.proto.v1.QueueServiceGrpc.getDescribeQueuesMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.Failures;
import io.varve.cli.ReportCommand;
import io.varve.cli.WatchOptions;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.DescribeQueuesResponse;
import io.varve.proto.v1.QueueDescription;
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
        footer = {
            "  varve queue describe mailers",
            "  varve queue describe mailers --watch",
            "  varve queue describe mailers --configs"
        })
final class QueueDescribe extends ReportCommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Parameters(paramLabel = "QUEUE", arity = "1..*", description = "The names of the queues.")
    private List<String> names = List.of();

    @Option(names = "--configs", description = "Also list every config with its value.")
    private boolean configs;

    @Override
    protected int run() {
        AdminCalls calls = connect();
        return watch.run(console(), () -> show(describe(calls, names)));
    }

    /** Describes one queue, and fails the command if the queue does not exist or cannot be described. */
    static QueueDescription describe(AdminCalls calls, String name) {
        QueueDescription queue = describe(calls, List.of(name)).getQueues(0);
        if (queue.hasError()) {
            throw Failures.of(queue.getError());
        }
        return queue;
    }

    private static DescribeQueuesResponse describe(AdminCalls calls, List<String> names) {
        var request = DescribeQueuesRequest.newBuilder().addAllQueues(names);
        return calls.call(getDescribeQueuesMethod(), request.build());
    }

    private int show(DescribeQueuesResponse answer) {
        if (answer.getQueuesList().stream().anyMatch(queue -> !queue.hasError() && queue.getPartitionsCount() == 0)) {
            connect().noteFiltered("topic");
        }
        return printReports(answer, answer.getQueuesList(), QueueDescription::getError, this::report);
    }

    private String report(QueueDescription queue) {
        return QueueReport.describe(queue) + (configs ? "\n" + QueueReport.configs(queue.getConfigsList()) : "");
    }
}
