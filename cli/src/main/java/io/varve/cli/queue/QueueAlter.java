// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import static io.varve.proto.v1.QueueServiceGrpc.getAlterQueueMethod;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.ProtoJson;
import io.varve.cli.ReportCommand;
import io.varve.proto.v1.AlterQueueRequest;
import io.varve.proto.v1.AlterQueueResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "alter",
        description = {"Change the configs of a queue.", "The change is atomic, and workers need no restart."},
        footer = {
            "  varve queue alter mailers --lock 5m --max-deliveries 10",
            "  varve queue alter mailers --set queue.max.pending=200000",
            "  varve queue alter mailers --unset queue.max.pending"
        })
final class QueueAlter extends ReportCommand {
    @Parameters(paramLabel = "QUEUE", description = "The name of the queue.")
    private String name = "";

    @Mixin
    private QueueConfigOptions options = new QueueConfigOptions();

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Set any config of the queue. May be repeated. varve queue describe --configs lists them.")
    private List<String> set = List.of();

    @Option(names = "--unset", paramLabel = "KEY", description = "Reset a config to its default. May be repeated.")
    private List<String> unset = List.of();

    @Option(names = "--dry-run", description = "Validate the change without applying it.")
    private boolean dryRun;

    @Override
    protected int run() {
        AlterQueueRequest request = AlterQueueRequest.newBuilder()
                .setQueue(name)
                .putAllSet(options.with(set))
                .addAllUnset(unset)
                .setValidateOnly(dryRun)
                .build();
        if (request.getSetCount() + request.getUnsetCount() == 0) {
            throw CommandFailure.usage("no change is given", "use an option such as --lock 5m, or --set KEY=VALUE");
        }
        needs.group("alter-configs", name);
        String deadLetters = request.getSetOrDefault(QueueConfigOptions.DEAD_LETTER_TOPIC, "");
        if (!deadLetters.isEmpty()) {
            needs.topic("write", deadLetters);
        }
        AlterQueueResponse answer = connect().call(getAlterQueueMethod(), request);
        if (output.json()) {
            println(ProtoJson.of(answer));
        } else {
            console()
                    .print(QueueReport.configs(answer.getConfigsList().stream()
                            .filter(config -> request.containsSet(config.getName()) || unset.contains(config.getName()))
                            .toList()));
            if (dryRun) {
                note("nothing was done; omit --dry-run to change the configs");
            }
        }
        return ExitStatus.OK.code();
    }
}
