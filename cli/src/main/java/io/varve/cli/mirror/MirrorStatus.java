// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import static io.varve.proto.v1.MirrorServiceGrpc.getDescribeMirrorsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ReportCommand;
import io.varve.cli.WatchOptions;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.DescribeMirrorsResponse;
import io.varve.proto.v1.MirrorDescription;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "status",
        aliases = {"list", "ls", "describe"},
        description = {
            "Show links with their topics, lag and checkpoint age.",
            "A checkpoint is a copy of the committed offsets. The exit code is 10 if a link has paused or skipped a topic, cannot read its"
                    + " source or has a checkpoint or cluster state of five minutes or older, or if the source was written to after a promotion."
        },
        footer = {"  varve mirror status", "  varve mirror status old --watch", "  varve mirror status old --partitions"
        })
final class MirrorStatus extends ReportCommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Parameters(
            paramLabel = "LINK",
            arity = "0..1",
            converter = LinkCommand.Name.class,
            description = "The name of the link (default: all links).")
    private String link = "";

    @Option(names = "--partitions", description = "Also show the offsets of each partition, and what it waits for.")
    private boolean partitions;

    @Override
    protected int run() {
        AdminCalls calls = connect();
        return watch.run(console(), () -> {
            DescribeMirrorsResponse response =
                    calls.call(getDescribeMirrorsMethod(), Requests.describeMirrors(link, partitions));
            List<MirrorDescription> links = response.getLinksList();
            print(
                    response,
                    () -> links.isEmpty()
                            ? "there are no links; create one with varve mirror create\n"
                            : links.stream().map(MirrorReport::link).collect(Collectors.joining("\n")));
            return LinkCommand.exitCode(links.stream().allMatch(one -> one.getProblemsCount() == 0));
        });
    }
}
