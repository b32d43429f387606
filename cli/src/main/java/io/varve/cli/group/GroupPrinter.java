// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ItemFailures;
import io.varve.cli.ProtoJson;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.DescribeGroupsResponse;
import io.varve.proto.v1.GroupDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Shows groups, each in the same way. Stateless. */
final class GroupPrinter {
    private GroupPrinter() {}

    static int show(
            Console console,
            ConnectionOptions connection,
            VarveClient client,
            List<String> names,
            boolean json,
            Function<GroupDescription, String> report) {
        DescribeGroupsRequest request = DescribeGroupsRequest.newBuilder()
                .addAllGroups(names)
                .setIncludeLag(true)
                .build();
        DescribeGroupsResponse answer = connection.ask(
                console,
                () -> AdminMessages.of(client).groupMessages().describe(request).join());
        ItemFailures failures = new ItemFailures();
        List<String> reports = new ArrayList<>();
        for (GroupDescription group : answer.getGroupsList()) {
            if (failures.note(group.hasError(), group.getError())) {
                reports.add(report.apply(group));
            }
        }
        if (json && (!reports.isEmpty() || names.size() > 1)) {
            console.println(ProtoJson.of(answer));
        } else if (!json) {
            console.print(String.join("\n", reports));
        }
        return failures.finish(json, console);
    }
}
