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
import io.varve.proto.v1.DeleteGroupResult;
import io.varve.proto.v1.DeleteGroupsResponse;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        aliases = "rm",
        description = {
            "Delete consumer groups and their committed offsets.",
            "A group that has members cannot be deleted."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve group delete billing"})
final class GroupDelete implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "GROUP", arity = "1..*", description = "The group ids.")
    private List<String> names = List.of();

    GroupDelete(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        String plan = "This deletes " + (names.size() == 1 ? "the group " : "the groups ") + String.join(", ", names)
                + " with all committed offsets.";
        if (!confirmation.given(console, plan)) {
            console.println("nothing was done");
            return ExitStatus.OK.code();
        }
        DeleteGroupsResponse answer;
        try (VarveClient client = connection.client(console)) {
            answer = connection.ask(
                    console,
                    () -> AdminMessages.of(client).groupMessages().delete(names).join());
        }
        ItemFailures failures = new ItemFailures();
        int deleted = 0;
        for (DeleteGroupResult result : answer.getResultsList()) {
            if (failures.note(result.hasError(), result.getError())) {
                deleted++;
                if (!output.json()) {
                    console.println("deleted " + result.getGroup());
                }
            }
        }
        if (output.json() && (deleted > 0 || names.size() > 1)) {
            console.println(ProtoJson.of(answer));
        }
        return failures.finish(output.json(), console);
    }
}
