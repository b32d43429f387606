// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import static io.varve.proto.v1.ConfigServiceGrpc.getAlterGroupConfigsMethod;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.config.ConfigChangeRequest;
import io.varve.proto.v1.AlterGroupConfigsRequest;
import io.varve.proto.v1.AlterGroupConfigsResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "alter",
        description = {
            "Change the configs of a consumer group or a Streams group.",
            "Members need no restart. The configs can be set before the group exists, and remain when it is deleted."
        },
        footer = {
            "  varve group alter billing --set consumer.session.timeout.ms=1m",
            "  varve group alter word-count --set streams.num.standby.replicas=1",
            "  varve group alter billing --unset consumer.session.timeout.ms"
        })
final class GroupAlter extends ReportCommand {

    @Parameters(paramLabel = "GROUP", description = "The group id.")
    private String group = "";

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Set a config. May be repeated. varve group configs lists them.")
    private List<String> set = List.of();

    @Option(names = "--unset", paramLabel = "KEY", description = "Reset a config to its default. May be repeated.")
    private List<String> unset = List.of();

    @Option(names = "--dry-run", description = "Validate the change without applying it.")
    private boolean dryRun;

    @Override
    protected int run() {
        if (set.isEmpty() && unset.isEmpty()) {
            throw CommandFailure.usage("no change is given", "use --set KEY=VALUE or --unset KEY");
        }
        var request = AlterGroupConfigsRequest.newBuilder()
                .setGroup(group)
                .putAllSet(ConfigChangeRequest.assignments(set, "consumer.session.timeout.ms=1m"))
                .addAllUnset(unset)
                .setValidateOnly(dryRun)
                .build();
        AlterGroupConfigsResponse answer = connect().call(getAlterGroupConfigsMethod(), request);
        print(
                answer,
                () -> GroupReport.configs(answer.getConfigsList().stream()
                        .filter(config -> request.containsSet(config.getName()) || unset.contains(config.getName()))
                        .toList()));
        if (dryRun) {
            note("nothing was done; omit --dry-run to change the configs");
        }
        return ExitStatus.OK.code();
    }
}
