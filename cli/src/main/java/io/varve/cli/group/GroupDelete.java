// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import static io.varve.proto.v1.GroupServiceGrpc.getDeleteGroupsMethod;

import io.varve.cli.Confirmation;
import io.varve.cli.ReportCommand;
import io.varve.proto.v1.DeleteGroupResult;
import io.varve.proto.v1.DeleteGroupsRequest;
import io.varve.proto.v1.DeleteGroupsResponse;
import java.io.IOException;
import java.util.List;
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
        footer = {"  varve group delete billing"})
final class GroupDelete extends ReportCommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "GROUP", arity = "1..*", description = "The group ids.")
    private List<String> names = List.of();

    @Override
    protected int run() throws IOException {
        String plan = "This deletes " + (names.size() == 1 ? "the group " : "the groups ") + String.join(", ", names)
                + " with all committed offsets.";
        if (!confirmation.given(console(), plan)) {
            return declined();
        }
        var request = DeleteGroupsRequest.newBuilder().addAllGroups(names);
        DeleteGroupsResponse answer = connect().call(getDeleteGroupsMethod(), request.build());
        return printLines(
                answer, answer.getResultsList(), DeleteGroupResult::getError, one -> "deleted " + one.getGroup());
    }
}
