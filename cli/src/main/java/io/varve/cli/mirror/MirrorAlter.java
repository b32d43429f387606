// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import static io.varve.proto.v1.MirrorServiceGrpc.getAlterMirrorMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getDescribeMirrorsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.AlterMirrorRequest;
import io.varve.proto.v1.AlterMirrorResponse;
import io.varve.proto.v1.MirrorSettings;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "alter",
        description = {
            "Change the settings of a link.",
            "An option replaces its whole list, except for --config. Topics that are mirrors already stay mirrors until you promote or delete them."
        },
        footer = {"  varve mirror alter old --throttle none", "  varve mirror alter old --topics 'orders-*,payments'"})
final class MirrorAlter extends LinkCommand {
    @Option(
            names = "--topics",
            paramLabel = "PATTERN",
            split = ",",
            converter = LinkCommand.Name.class,
            description = "Copy these topics.")
    private List<String> topics = List.of();

    @Mixin
    private SettingsOptions settings = new SettingsOptions();

    @Option(
            names = "--unset-config",
            paramLabel = "KEY",
            description = "Copy this config from the source again. May be repeated.")
    private List<String> unsetConfigs = List.of();

    @Option(names = "--no-exclude", description = "Remove the patterns of --exclude.")
    private boolean noExclude;

    @Option(names = "--no-adopt", description = "Stop adopting demoted topics.")
    private boolean noAdopt;

    @Option(
            names = "--source-file",
            description = "Remove the addresses of --source, so that the nodes read LINK.properties.")
    private boolean sourceFile;

    @Override
    protected int run() {
        AdminCalls calls = connect(settings.needsClusterSupport());
        MirrorSettings before = calls.call(getDescribeMirrorsMethod(), Requests.describeMirrors(link, false))
                .getLinks(0)
                .getSettings();
        var request = AlterMirrorRequest.newBuilder()
                .setName(link)
                .setBase(before)
                .setSettings(settings.applyTo(withoutRemoved(before), topics));
        AlterMirrorResponse response = calls.call(getAlterMirrorMethod(), request.build());
        MirrorSettings after = response.getSettings();
        print(
                response,
                () -> MirrorReport.line("link " + link + (after.equals(before) ? " is unchanged: " : " now has ")
                        + MirrorReport.settings(after)));
        return ExitStatus.OK.code();
    }

    private MirrorSettings withoutRemoved(MirrorSettings before) {
        MirrorSettings.Builder kept = before.toBuilder().setAdopt(before.getAdopt() && !noAdopt);
        unsetConfigs.forEach(key -> kept.removeConfigs(key.strip()));
        if (noExclude) {
            kept.clearExcludedTopics();
        }
        if (sourceFile) {
            kept.clearBootstrap();
        }
        return kept.build();
    }
}
