// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupSettings;
import io.varve.group.machine.KafkaOffsets;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import java.util.List;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.requests.DescribeGroupsResponse;

/** Describes groups as the classic protocol sees them. */
public record DescribeGroups(Broker broker) implements Handler<DescribeGroupsRequestData> {

    @Override
    public void handle(Call call, DescribeGroupsRequestData request) {
        call.answer(GroupRequests.each(
                        request.groups().stream().distinct().toList(),
                        group -> broker.groups()
                                .forDescribe(call.caller(), group)
                                .read(
                                        GroupSettings.partitionOf(group),
                                        KafkaOffsets.describe(GroupRequests.caller(call), List.of(group)))
                                .thenApply(found -> found.get(0)),
                        (group, error) -> DescribeGroupsResponse.groupError(group, error))
                .thenApply(found -> {
                    if (request.includeAuthorizedOperations()) {
                        found.forEach(group ->
                                group.setAuthorizedOperations(AuthorizedOperations.ofGroup(call, group.groupId())));
                    }
                    return new DescribeGroupsResponseData().setGroups(found);
                }));
    }
}
