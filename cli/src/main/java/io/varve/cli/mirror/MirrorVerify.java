// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import io.varve.cli.ProgressLine;
import io.varve.cli.Units;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.MirrorVerification;
import io.varve.proto.v1.VerifyMirrorRequest;
import io.varve.proto.v1.VerifyMirrorResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "verify",
        description = {
            "Compare mirror topics with the source.",
            "The command compares configs, committed offsets, and the committed records in the last MiB of each partition. It lists"
                    + " the first 1,000 differences, including copied ACLs and groups that the source no longer has. The exit code is 10 if there is one."
        },
        footer = {"  varve mirror verify old", "  varve mirror verify old --topics orders --full"})
final class MirrorVerify extends LinkCommand {
    @Mixin
    private TopicsOption topics = new TopicsOption();

    @Option(
            names = "--full",
            description = "Compare all committed records, which reads the topics completely on both sides.")
    private boolean full;

    @Override
    protected int run() {
        var request = VerifyMirrorRequest.newBuilder()
                .setName(link)
                .addAllTopics(topics.patterns())
                .setFull(full);
        AdminMessages mirrors = connect().messages();
        VerifyMirrorResponse total;
        try (ProgressLine line = new ProgressLine(console(), output.json())) {
            total = MirrorVerification.run(mirrors, request.build(), soFar -> show(line, soFar))
                    .join();
        }
        int differences = total.getDifferencesCount();
        print(
                total,
                () -> MirrorReport.findings("warning", total.getWarningsList())
                        + MirrorReport.findings("difference", total.getDifferencesList())
                        + "compared " + Units.counted(total.getRecords(), "record") + " in "
                        + Units.counted(total.getPartitions(), "partition")
                        + ", and the offsets of " + Units.counted(total.getGroups(), "group") + ": "
                        + (differences == 0 ? "no difference" : Units.counted(differences, "difference")) + "\n");
        return exitCode(differences == 0);
    }

    private static void show(ProgressLine line, VerifyMirrorResponse soFar) {
        if (soFar.getPartitionsDone() < soFar.getPartitions()) {
            line.show(
                    "compared " + soFar.getPartitionsDone() + " of " + Units.counted(soFar.getPartitions(), "partition")
                            + ", " + Units.counted(soFar.getRecords(), "record") + ", "
                            + Units.counted(soFar.getDifferencesCount(), "difference"));
        }
    }
}
