// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import static io.varve.proto.v1.MirrorServiceGrpc.getAlterMirrorMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getDescribeMirrorsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.config.ConfigChangeRequest;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.AlterMirrorRequest;
import io.varve.proto.v1.AlterMirrorResponse;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorSettings;
import io.varve.proto.v1.TopicConfigResult;
import java.io.IOException;
import java.util.List;
import java.util.Map;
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

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Override
    protected int run() throws IOException {
        AdminCalls calls = connectAsSuperUser();
        MirrorDescription described = calls.call(getDescribeMirrorsMethod(), Requests.describeMirrors(link, false))
                .getLinks(0);
        MirrorSettings before = described.getSettings();
        var request = AlterMirrorRequest.newBuilder()
                .setName(link)
                .setBase(before)
                .setSettings(settings.applyTo(withoutRemoved(before), topics));
        if (mayDelete(calls, described, request.getSettings().getConfigsMap())
                && !confirmation.given(console(), "The change can delete records of the mirror topics.")) {
            return declined();
        }
        AlterMirrorResponse response = calls.call(getAlterMirrorMethod(), request.build());
        MirrorSettings after = response.getSettings();
        print(
                response,
                () -> MirrorReport.line("link " + link + (after.equals(before) ? " is unchanged: " : " now has ")
                        + MirrorReport.settings(after)));
        return ExitStatus.OK.code();
    }

    /** Prints what the configs delete. A config that the link no longer sets gets the source's value, which is not known here. */
    private static boolean mayDelete(AdminCalls calls, MirrorDescription link, Map<String, String> after) {
        Map<String, String> before = link.getSettings().getConfigsMap();
        List<TopicConfigResult.Builder> changes = link.getTopicsList().stream()
                .map(topic -> TopicConfigResult.newBuilder().setTopic(topic.getName()))
                .toList();
        boolean isUnknown = false;
        for (String name : List.of("retention.ms", "retention.bytes", "cleanup.policy")) {
            String value = after.get(name);
            isUnknown |= value == null && before.containsKey(name) && !changes.isEmpty();
            if (value != null && !value.equals(before.get(name))) {
                changes.forEach(
                        change -> change.addConfigsBuilder().setName(name).setAfter(value));
            }
        }
        return ConfigChangeRequest.reportDeletions(
                        calls,
                        changes.stream().map(TopicConfigResult.Builder::build).toList())
                || isUnknown;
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
