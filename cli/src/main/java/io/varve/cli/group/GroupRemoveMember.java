// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import static io.varve.proto.v1.GroupServiceGrpc.getRemoveMembersMethod;

import io.varve.cli.Confirmation;
import io.varve.cli.ReportCommand;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.RemoveMemberResult;
import io.varve.proto.v1.RemoveMembersResponse;
import java.io.IOException;
import java.util.List;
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
        footer = {
            "  varve group remove-member billing billing-1",
            "  # Remove all members.",
            "  varve group remove-member billing"
        })
final class GroupRemoveMember extends ReportCommand {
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

    @Override
    protected int run() throws IOException {
        String plan = "This removes " + (members.isEmpty() ? "all members" : String.join(", ", members))
                + " from group " + group + "; records after the committed offsets will be consumed again.";
        if (!confirmation.given(console(), plan)) {
            return declined();
        }
        RemoveMembersResponse answer = connect().call(getRemoveMembersMethod(), Requests.removeMembers(group, members));
        if (answer.getResultsCount() == 0 && !output.json()) {
            println("group " + group + " has no members");
        }
        return printLines(
                answer, answer.getResultsList(), RemoveMemberResult::getError, one -> "removed " + one.getMember());
    }
}
