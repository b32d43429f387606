// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "set",
        description = {
            "Set configs of a topic, of the cluster or of one node.",
            "The change is atomic, is stored in the cluster's metadata, and needs no restart."
        },
        footer = {
            "  varve config set topic orders retention.ms=86400000 min.insync.replicas=2",
            "  varve config set cluster num.partitions=6 topic.default.retention.ms=3d",
            "  varve config set broker 2 log.level=debug"
        })
final class ConfigSet extends ConfigChangeCommand {
    @Parameters(
            index = "1..*",
            paramLabel = "[NAME] KEY=VALUE",
            description = "The topic name or node id, which the cluster does not need, and the configs to set, such as"
                    + " retention.ms=86400000. varve config explain lists the keys and their valid values.")
    private List<String> arguments = List.of();

    @Override
    protected int run() throws IOException {
        Target target = target("set", arguments, "KEY=VALUE");
        String example = target.kind() == Kind.TOPIC ? "retention.ms=86400000" : "log.level=debug";
        return change(target, ConfigChangeRequest.assignments(target.rest(), example), List.of());
    }
}
