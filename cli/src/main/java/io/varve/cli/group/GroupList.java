// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ItemFailures;
import io.varve.cli.OutputOptions;
import io.varve.cli.ProtoJson;
import io.varve.cli.Table;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        aliases = "ls",
        description = "List consumer groups.",
        footerHeading = "%nExamples:%n",
        footer = {"  varve group list", "  varve group list --state empty,stable"})
final class GroupList implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    /** As people write them. */
    enum State {
        EMPTY,
        ASSIGNING,
        RECONCILING,
        STABLE;

        GroupState wire() {
            return GroupState.valueOf("GROUP_STATE_" + name());
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Option(
            names = "--state",
            paramLabel = "STATE",
            split = ",",
            hideParamSyntax = true,
            description =
                    "List only groups in these states, separated by commas: ${COMPLETION-CANDIDATES} (default: all).")
    private List<State> states = List.of();

    GroupList(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        ListGroupsRequest request = ListGroupsRequest.newBuilder()
                .addAllStates(states.stream().map(State::wire).toList())
                .build();
        ListGroupsResponse answer;
        try (VarveClient client = connection.client(console)) {
            answer = connection.ask(
                    console,
                    () -> AdminMessages.of(client).groupMessages().list(request).join());
        }
        if (output.json()) {
            console.println(ProtoJson.of(answer));
        } else {
            Table table = new Table("GROUP", "STATE", "TYPE", ">COORDINATOR");
            for (GroupListing group : answer.getGroupsList()) {
                table.row(
                        group.getGroup(), GroupReport.word(group.getState()), group.getType(), group.getCoordinator());
            }
            console.print(table.render());
        }
        ItemFailures failures = new ItemFailures();
        failures.note(false, io.varve.proto.v1.Error.getDefaultInstance()); // what is there was shown
        answer.getErrorsList().forEach(error -> failures.note(true, error));
        return failures.finish(output.json(), console);
    }
}
