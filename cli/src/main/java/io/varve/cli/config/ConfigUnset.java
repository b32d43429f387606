// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "unset",
        description = {
            "Reset configs of a topic to their defaults.",
            "The change is atomic, applies to all nodes, and needs no restart."
        },
        footer = {"  varve config unset topic orders retention.ms"})
final class ConfigUnset extends TopicConfigCommand {
    @Parameters(
            index = "2..*",
            arity = "1..*",
            paramLabel = "KEY",
            description = "The configs to reset, such as retention.ms.")
    private List<String> keys = List.of();

    @Override
    ConfigChangeRequest changes(String topic, boolean dryRun) {
        return ConfigChangeRequest.of(List.of(topic), List.of(), keys, dryRun);
    }
}
