// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.Confirmation;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.ItemFailures;
import io.varve.cli.OutputOptions;
import io.varve.cli.ProtoJson;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.RemoveMemberResult;
import io.varve.proto.v1.RemoveMembersResponse;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "remove-member",
        description = {
            "Remove members from a consumer group.",
            "Their partitions are assigned to the remaining members. A member that is still running"
                    + " rejoins automatically, so stop its process to keep it out."
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "  varve group remove-member billing billing-1",
            "  # Remove all members.",
            "  varve group remove-member billing"
        })
final class GroupRemoveMember implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(index = "0", paramLabel = "GROUP", description = "The group id.")
    private String group = "";

    @Parameters(
            index = "1..*",
            paramLabel = "MEMBER",
            arity = "0..*",
            description = "The member ids or instance ids, as varve group describe prints them (default: all members).")
    private List<String> members = List.of();

    GroupRemoveMember(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        String plan = "This removes " + (members.isEmpty() ? "all members" : String.join(", ", members))
                + " from group " + group + "; records after the committed offsets will be consumed again.";
        if (!confirmation.given(console, plan)) {
            console.println("nothing was done");
            return ExitStatus.OK.code();
        }
        RemoveMembersResponse answer;
        try (VarveClient client = connection.client(console)) {
            answer = connection.ask(
                    console,
                    () -> AdminMessages.of(client)
                            .groupMessages()
                            .removeMembers(group, members)
                            .join());
        }
        ItemFailures failures = new ItemFailures();
        int removed = 0;
        for (RemoveMemberResult result : answer.getResultsList()) {
            if (failures.note(result.hasError(), result.getError())) {
                removed++;
                if (!output.json()) {
                    console.println("removed " + result.getMember());
                }
            }
        }
        if (output.json() && (removed > 0 || answer.getResultsCount() != 1)) {
            console.println(ProtoJson.of(answer));
        } else if (answer.getResultsCount() == 0) {
            console.println("group " + group + " has no members");
        }
        return failures.finish(output.json(), console);
    }
}
