// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import static io.varve.proto.v1.ConfigServiceGrpc.getDescribeGroupConfigsMethod;

import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.proto.v1.DescribeGroupConfigsRequest;
import io.varve.proto.v1.DescribeGroupConfigsResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "configs",
        description = "Show the configs of a consumer group or a Streams group.",
        footer = {"  varve group configs billing"})
final class GroupConfigs extends ReportCommand {

    @Parameters(paramLabel = "GROUP", description = "The group id.")
    private String group = "";

    @Override
    protected int run() {
        var request = DescribeGroupConfigsRequest.newBuilder().setGroup(group).build();
        DescribeGroupConfigsResponse answer = connect().call(getDescribeGroupConfigsMethod(), request);
        print(answer, () -> GroupReport.configs(answer.getConfigsList()));
        return ExitStatus.OK.code();
    }
}
