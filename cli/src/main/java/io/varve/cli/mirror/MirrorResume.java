// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import static io.varve.proto.v1.MirrorServiceGrpc.getResumeMirrorMethod;

import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.ResumeMirrorRequest;
import io.varve.proto.v1.ResumeMirrorResponse;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "resume",
        description = {"Continue copying a link or some of its topics.", "A topic pauses again if the cause persists."},
        footer = {"  varve mirror resume old", "  varve mirror resume old --topics prices --accept-loss"})
final class MirrorResume extends LinkCommand {
    @Mixin
    private TopicsOption topics = new TopicsOption();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Option(
            names = "--accept-loss",
            description =
                    "Continue although the source has removed tombstones, markers or records that were not copied.")
    private boolean acceptLoss;

    @Override
    protected int run() throws IOException {
        var request = ResumeMirrorRequest.newBuilder()
                .setName(link)
                .addAllTopics(topics.patterns())
                .setAcceptLoss(acceptLoss);
        String plan = "The resumed topics may lack records, and may keep keys that the source has deleted.";
        if (acceptLoss && !confirmation.given(console(), plan)) {
            return declined();
        }
        ResumeMirrorResponse response = connect().call(getResumeMirrorMethod(), request.build());
        String resumed = MirrorReport.named(response.getTopicsList(), "paused topic");
        print(
                response,
                () -> "resumed " + (topics.patterns().isEmpty() ? "link " + link + " and " : "") + resumed + "\n");
        return ExitStatus.OK.code();
    }
}
