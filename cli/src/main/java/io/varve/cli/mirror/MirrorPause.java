// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import static io.varve.proto.v1.MirrorServiceGrpc.getPauseMirrorMethod;

import io.varve.cli.ExitStatus;
import io.varve.proto.v1.PauseMirrorRequest;
import io.varve.proto.v1.PauseMirrorResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "pause",
        description = {
            "Stop copying a link or some of its topics.",
            "Consumers can still read them. Records that the source deletes in the meantime are never copied."
        },
        footer = {"  varve mirror pause old", "  varve mirror pause old --topics clicks"})
final class MirrorPause extends LinkCommand {
    @Mixin
    private TopicsOption topics = new TopicsOption();

    @Override
    protected int run() {
        var request = PauseMirrorRequest.newBuilder().setName(link).addAllTopics(topics.patterns());
        PauseMirrorResponse response = connect().call(getPauseMirrorMethod(), request.build());
        String paused =
                topics.patterns().isEmpty() ? "link " + link : MirrorReport.named(response.getTopicsList(), "topic");
        print(response, () -> "paused " + paused + "\n");
        return ExitStatus.OK.code();
    }
}
