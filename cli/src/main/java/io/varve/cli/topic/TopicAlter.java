// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import io.varve.cli.CommandFailure;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.OutputOptions;
import io.varve.cli.config.ConfigChangeRequest;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "alter",
        description = "Change configs of topics, or give them more partitions, on all nodes and without a restart.")
final class TopicAlter implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "Names; all changes of a topic are made, or none.")
    private List<String> names = List.of();

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description =
                    "A topic config, such as retention.ms=86400000; may be repeated. varve config explain tells which"
                            + " there are.")
    private List<String> set = List.of();

    @Option(
            names = "--unset",
            paramLabel = "KEY",
            description = "A topic config that is to go back to its default; may be repeated.")
    private List<String> unset = List.of();

    @Option(
            names = "--partitions",
            paramLabel = "N",
            description =
                    "How many there are to be; never fewer. Records with keys may go to other partitions from then on.")
    private int partitions;

    @Option(names = "--dry-run", description = "Check everything, change nothing.")
    private boolean dryRun;

    TopicAlter(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        boolean configs = !set.isEmpty() || !unset.isEmpty();
        if (configs == (partitions != 0)) {
            throw CommandFailure.usage(
                    configs ? "configs and partitions are changed one at a time" : "nothing is to be changed",
                    "say --set KEY=VALUE, --unset KEY or --partitions N");
        }
        if (partitions < 0) {
            throw CommandFailure.usage(
                    "a topic cannot have " + partitions + " partitions", "partitions are never removed");
        }
        ConfigChangeRequest changes = ConfigChangeRequest.of(names, set, unset, dryRun);
        try (VarveClient client = connection.client(console)) {
            return configs
                    ? changes.make(connection, client, output.json(), console)
                    : new MorePartitions(names, partitions, dryRun).make(connection, client, output.json(), console);
        }
    }
}
