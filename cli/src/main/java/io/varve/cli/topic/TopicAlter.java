// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.ReportCommand;
import io.varve.cli.config.ConfigChangeRequest;
import io.varve.cli.config.DeletionQuestion;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "alter",
        description = {
            "Change topic configs or add partitions.",
            "The change applies to all nodes and needs no restart. The config changes of one topic"
                    + " are atomic. Configs and partitions cannot be changed in the same command."
        },
        footer = {
            "  varve topic alter orders --set retention.ms=86400000",
            "  varve topic alter orders --unset retention.ms",
            "  varve topic alter orders --partitions 12"
        })
final class TopicAlter extends ReportCommand {
    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "The topic names.")
    private List<String> names = List.of();

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Set a topic config, such as retention.ms=86400000. May be repeated. varve config"
                    + " explain lists the keys and their valid values.")
    private List<String> set = List.of();

    @Option(
            names = "--unset",
            paramLabel = "KEY",
            description = "Reset a topic config to its default. May be repeated.")
    private List<String> unset = List.of();

    @Option(
            names = "--partitions",
            paramLabel = "N",
            description =
                    "Increase the number of partitions to N. Records with keys may go to other partitions afterwards.")
    private int partitions;

    @Option(
            names = "--force",
            description =
                    "Add partitions to a compacted topic too. The new values and tombstones of a key then miss its old values, which stay.")
    private boolean force;

    @Option(
            names = "--dry-run",
            description = "Validate the change without applying it, and count the records that it would delete.")
    private boolean dryRun;

    @Mixin
    private DeletionQuestion question = new DeletionQuestion();

    @Override
    protected int run() throws IOException {
        boolean configs = !set.isEmpty() || !unset.isEmpty();
        if (configs == (partitions != 0)) {
            throw CommandFailure.usage(
                    configs
                            ? "configs and the number of partitions cannot be changed in the same command"
                            : "no change is given",
                    "use either --set KEY=VALUE and --unset KEY, or --partitions N");
        }
        if (partitions < 0) {
            throw CommandFailure.usage(
                    "a topic cannot have " + partitions + " partitions",
                    "give a number that is larger than the topic's current number of partitions");
        }
        ConfigChangeRequest changes = ConfigChangeRequest.of(names, set, unset, dryRun);
        AdminCalls calls = connect();
        if (configs && !question.permits(changes, calls, output.json())) {
            return declined();
        }
        return configs
                ? changes.make(calls, output.json(), console())
                : new MorePartitions(names, partitions, dryRun, force).make(calls, output.json(), console());
    }
}
