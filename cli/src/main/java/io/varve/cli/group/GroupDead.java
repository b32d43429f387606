// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.records.DeadLetterLimits;
import io.varve.cli.records.DeadLetterListing;
import io.varve.client.TopicDescription;
import io.varve.proto.ShellWord;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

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

    @Mixin
    private DeadLetterLimits limits = new DeadLetterLimits();

    @Override
    protected int run() throws IOException {
        long limit = limits.limit(output.json());
        letters.declare(needs);
        AdminCalls calls = connect();
        TopicDescription topic = letters.topic(calls);
        long listed = new DeadLetterListing(
                        console(), letters.request(calls, topic, limits.all(), limit, output.json()))
                .run(connection, calls.client());
        limits.noteIfReached(listed, this::note);
        if (listed == 0 && !output.json()) {
            println("group " + ShellWord.of(letters.group) + " has no such dead letters in " + topic.name());
        }
        return ExitStatus.OK.code();
    }
}
