// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import static io.varve.proto.v1.GroupServiceGrpc.getDescribeGroupsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ReportCommand;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.DescribeGroupsResponse;
import io.varve.proto.v1.GroupDescription;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine.Parameters;

/** A command that shows each of several groups in the same way. Confined to one thread. */
abstract class GroupView extends ReportCommand {
    @Parameters(paramLabel = "GROUP", arity = "1..*", description = "The group ids.")
    private List<String> names = List.of();

    int show(AdminCalls calls, Function<GroupDescription, String> report) {
        var request = DescribeGroupsRequest.newBuilder().addAllGroups(names).setIncludeLag(true);
        DescribeGroupsResponse answer = calls.call(getDescribeGroupsMethod(), request.build());
        if (answer.getGroupsList().stream().anyMatch(group -> !group.hasError() && group.getOffsetsCount() == 0)) {
            calls.noteFiltered("topic");
        }
        return printReports(answer, answer.getGroupsList(), GroupDescription::getError, report);
    }
}
