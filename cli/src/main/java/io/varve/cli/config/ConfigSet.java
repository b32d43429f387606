// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "set",
        description = {"Set configs of a topic.", "The change is atomic, applies to all nodes, and needs no restart."},
        footer = {"  varve config set topic orders retention.ms=86400000 min.insync.replicas=2"})
final class ConfigSet extends TopicConfigCommand {
    @Parameters(
            index = "2..*",
            arity = "1..*",
            paramLabel = "KEY=VALUE",
            description = "The configs to set, such as retention.ms=86400000. varve config explain lists the keys"
                    + " and their valid values.")
    private List<String> assignments = List.of();

    @Override
    ConfigChangeRequest changes(String topic, boolean dryRun) {
        return ConfigChangeRequest.of(List.of(topic), assignments, List.of(), dryRun);
    }
}
