// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import static io.varve.proto.v1.MirrorServiceGrpc.getCheckMirrorMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getDescribeMirrorsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.Table;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.CheckMirrorRequest;
import io.varve.proto.v1.CheckMirrorResponse;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorSettings;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "check",
        description = {
            "Test a source from every node, and change nothing.",
            "The command reports unreachable brokers, missing permissions, name conflicts, refused configs and a lack of disk space."
                    + " The link need not exist. The exit code is 10 if there is a problem."
        },
        footer = {"  varve mirror check old", "  varve mirror check old --source kafka:9092 --topics 'orders-*'"})
final class MirrorCheck extends LinkCommand {
    @Option(
            names = "--topics",
            paramLabel = "PATTERN",
            split = ",",
            converter = LinkCommand.Name.class,
            description = "Check these topics (default: those of the link, or all).")
    private List<String> topics = List.of();

    @Mixin
    private SettingsOptions settings = new SettingsOptions();

    @Override
    protected int run() {
        AdminCalls calls = connectAsSuperUser();
        MirrorSettings base =
                calls.call(getDescribeMirrorsMethod(), Requests.describeMirrors("", false)).getLinksList().stream()
                        .filter(existing -> existing.getName().equals(link))
                        .map(MirrorDescription::getSettings)
                        .findFirst()
                        .orElse(SettingsOptions.EVERYTHING);
        var request = CheckMirrorRequest.newBuilder().setName(link).setSettings(settings.applyTo(base, topics));
        CheckMirrorResponse check = calls.call(getCheckMirrorMethod(), request.build());
        boolean passed = check.getProblemsCount() == 0;
        String fence = !passed || check.getFenceCommand().isEmpty()
                ? ""
                : "\nAt the cut-over, this stops the source's producers:\n"
                        + check.getFenceCommand()
                                .lines()
                                .map(line -> "  " + Table.printable(line) + "\n")
                                .collect(Collectors.joining());
        print(check, () -> MirrorReport.check(check) + (passed ? "the check found no problem\n" : "") + fence);
        return exitCode(passed);
    }
}
