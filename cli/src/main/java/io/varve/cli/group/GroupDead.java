// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Units;
import io.varve.cli.records.DeadLetterListing;
import io.varve.client.TopicDescription;
import io.varve.proto.ShellWord;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "dead",
        description = {
            "List the dead letters of a consumer group that have not been redriven.",
            "They are the records that the group's Java listeners and transformers have given up on. Each row shows where the record came from"
                    + " and why it failed. JSON has the whole records."
        },
        footer = {
            "  varve group dead billing -t orders.dead",
            "  varve group dead billing -t orders.dead --since 1h -o json"
        })
final class GroupDead extends ReportCommand {
    @Mixin
    private DeadLetterOptions letters = new DeadLetterOptions();

    @Option(names = "--all", description = "Include the dead letters that a redrive has handled or skipped.")
    private boolean all;

    @Option(
            names = {"-n", "--num"},
            paramLabel = "N",
            defaultValue = "100",
            converter = Units.Count.class,
            description = "List at most N dead letters (default: ${DEFAULT-VALUE}).")
    private long limit;

    @Override
    protected int run() throws IOException {
        DeadLetterListing.checkLimit(limit, output.json());
        letters.declare(needs);
        AdminCalls calls = connect();
        TopicDescription topic = letters.topic(calls);
        long listed = new DeadLetterListing(console(), letters.request(calls, topic, all, limit, output.json()))
                .run(connection, calls.client());
        if (listed == limit) {
            note("stopped after " + Units.grouped(limit) + "; raise -n to list more");
        } else if (listed == 0 && !output.json()) {
            println("group " + ShellWord.of(letters.group) + " has no such dead letters in " + topic.name());
        }
        return ExitStatus.OK.code();
    }
}
