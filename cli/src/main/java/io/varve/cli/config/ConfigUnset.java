// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "unset",
        description = {
            "Remove configs of a topic, of the cluster or of one node.",
            "A topic returns to the default. A node returns to the cluster's value, or else to its own setting."
                    + " The change is atomic and needs no restart."
        },
        footer = {"  varve config unset topic orders retention.ms", "  varve config unset cluster log.level"})
final class ConfigUnset extends ConfigChangeCommand {
    @Parameters(
            index = "1..*",
            paramLabel = "[NAME] KEY",
            description = "The topic name or node id, which the cluster does not need, and the configs to remove, such"
                    + " as retention.ms.")
    private List<String> arguments = List.of();

    @Override
    protected int run() throws IOException {
        Target target = target("unset", arguments, "KEY");
        return change(target, Map.of(), target.rest());
    }
}
