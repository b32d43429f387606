// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import static io.varve.proto.v1.MirrorServiceGrpc.getDemoteTopicsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.proto.v1.DemoteTopicsRequest;
import io.varve.proto.v1.DemoteTopicsResponse;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "demote",
        description = {
            "Make topics read-only, so that another Varve cluster can promote its mirrors of them.",
            "Run it on the cluster that has the writable topics. It waits until their logs are committed and have no open"
                    + " transaction. A link with --adopt can later turn the topics into mirrors."
        },
        footer = {"  varve mirror demote --topics '*'", "  varve mirror demote --topics orders --undo"})
final class MirrorDemote extends ReportCommand {
    @Option(
            names = "--topics",
            paramLabel = "PATTERN",
            split = ",",
            required = true,
            converter = LinkCommand.Name.class,
            description = "The names or patterns of the topics.")
    private List<String> topics = List.of();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Option(names = "--undo", description = "Make demoted topics writable again.")
    private boolean undo;

    @Override
    protected int run() throws IOException {
        var request = DemoteTopicsRequest.newBuilder()
                .addAllTopics(topics)
                .setUndo(undo)
                .setPreview(true);
        AdminCalls calls = connect();
        String selected = MirrorReport.named(
                calls.call(getDemoteTopicsMethod(), request.build()).getTopicsList(), "topic");
        String plan = undo
                ? "This makes " + selected
                        + " writable. If another cluster has promoted its mirrors, the two copies will diverge."
                : "This makes " + selected + " read-only, and their producers will fail.";
        if (!confirmation.given(console(), plan)) {
            return declined();
        }
        DemoteTopicsResponse response = calls.join(
                undo ? "the response" : "open transactions to end",
                calls.messages()
                        .call(getDemoteTopicsMethod(), request.setPreview(false).build()));
        print(
                response,
                () -> "made " + MirrorReport.named(response.getTopicsList(), "topic")
                        + (undo ? " writable\n" : " read-only\n"));
        return ExitStatus.OK.code();
    }
}
