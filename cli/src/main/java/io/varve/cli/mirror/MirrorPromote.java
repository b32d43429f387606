// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import static io.varve.proto.v1.MirrorServiceGrpc.getPromoteMirrorMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.Table;
import io.varve.cli.schema.AdoptionNote;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "promote",
        description = {
            "Make mirror topics writable, or take one group over from the source.",
            "Stop the producers and consumers on the source first. A planned promotion waits until the records and committed offsets"
                    + " are equal on both sides, so that nothing is lost or repeated. If that does not happen within a minute, it"
                    + " names the cause and changes nothing. Afterwards, restart the clients on this cluster."
        },
        footer = {
            "  varve mirror promote old",
            "  varve mirror promote old --topics 'orders-*'",
            "  # Move a stopped group before its topics.",
            "  varve mirror promote old --group billing",
            "  # Fail over after the loss of the source.",
            "  varve mirror promote primary --force"
        })
final class MirrorPromote extends LinkCommand {
    @Mixin
    private TopicsOption topics = new TopicsOption();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Option(
            names = "--group",
            paramLabel = "GROUP",
            converter = Name.class,
            description =
                    "Promote this group or queue instead of topics: copy its final offsets, and then exclude it from the link.")
    private String group = "";

    @Option(
            names = "--force",
            description =
                    "Promote without the source, after listing what may be lost. With --group, keep the group's local offsets.")
    private boolean force;

    @Option(names = "--dry-run", description = "With --force, only list what may be lost.")
    private boolean dryRun;

    @Option(
            names = "--accept-loss",
            description =
                    "Promote although this cluster's retention would delete unread records, or a retention config or an item of the cluster state was refused.")
    private boolean acceptLoss;

    @Override
    protected int run() throws IOException {
        if (!group.isEmpty() && !topics.patterns().isEmpty()) {
            throw CommandFailure.usage(
                    "--group and --topics exclude each other", "promote the group first, and then the topics");
        }
        if (dryRun && !force) {
            throw CommandFailure.usage(
                    "--dry-run needs --force", "a planned promotion changes nothing unless it is safe");
        }
        PromoteMirrorRequest request = PromoteMirrorRequest.newBuilder()
                .setName(link)
                .addAllTopics(topics.patterns())
                .setGroup(group)
                .setForce(force)
                .setAcceptLoss(acceptLoss)
                .build();
        AdminCalls calls = connect();
        Set<MirrorFinding> shown = new HashSet<>();
        if (force) {
            PromoteMirrorResponse preview = calls.call(
                    getPromoteMirrorMethod(),
                    request.toBuilder().setPreview(true).build());
            if (dryRun || !output.json()) {
                print(preview, () -> MirrorReport.preview(preview));
            } else if (console().canAsk()) {
                console().err().print(MirrorReport.preview(preview));
            }
            shown.addAll(preview.getWarningsList());
            if (dryRun) {
                return ExitStatus.OK.code();
            }
            if (!confirmation.given(
                    console(), "This promotes " + selection(preview) + " without the source, and cannot be undone.")) {
                return declined();
            }
        } else if (acceptLoss
                && !confirmation.given(
                        console(),
                        "After this promotion, retention may delete unread records, and state that was not copied stays missing.")) {
            return declined();
        }
        PromoteMirrorResponse promoted = calls.join(
                force ? "the promotion" : "the last records and committed offsets",
                calls.messages().call(getPromoteMirrorMethod(), request));
        print(promoted, () -> render(promoted, shown));
        if (group.isEmpty()) {
            AdoptionNote.print(
                    calls,
                    promoted.getTopicsList().stream()
                            .map(MirrorTopicDescription::getName)
                            .toList());
        }
        return ExitStatus.OK.code();
    }

    private String selection(PromoteMirrorResponse response) {
        return group.isEmpty()
                ? MirrorReport.named(
                        response.getTopicsList().stream()
                                .map(MirrorTopicDescription::getName)
                                .toList(),
                        "topic")
                : "group " + Table.printable(group);
    }

    private String render(PromoteMirrorResponse promoted, Set<MirrorFinding> shown) {
        String warnings = MirrorReport.findings(
                "warning",
                promoted.getWarningsList().stream()
                        .filter(one -> !shown.contains(one))
                        .toList());
        if (!group.isEmpty()) {
            return warnings + "promoted " + selection(promoted) + "; start its consumers on this cluster\n";
        }
        if (promoted.getTopicsCount() == 0) {
            return warnings + "link " + link + " has no mirror topic to promote\n";
        }
        return MirrorReport.endOffsets(promoted.getTopicsList()) + warnings
                + "promoted " + selection(promoted) + " with the offsets of "
                + MirrorReport.named(promoted.getGroupsList(), "group") + "\n"
                + "Restart the clients on this cluster."
                + (force
                        ? " An application that stores offsets elsewhere must lower them to the end offsets above.\n"
                        : "\n");
    }
}
