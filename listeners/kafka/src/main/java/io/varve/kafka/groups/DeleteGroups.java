// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.machine.KafkaOffsets;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;

/** Deletes groups that have no members. */
public record DeleteGroups(Broker broker) implements Handler<DeleteGroupsRequestData> {

    @Override
    public void handle(Call call, DeleteGroupsRequestData request) {
        call.answer(GroupRequests.each(
                        request.groupsNames().stream().distinct().toList(),
                        group -> broker.groups()
                                .forDelete(call.caller(), group)
                                .write(group, KafkaOffsets.delete(GroupRequests.caller(call), group))
                                .thenApply(found -> found.find(group).duplicate()),
                        (group, error) ->
                                new DeletableGroupResult().setGroupId(group).setErrorCode(error.code()))
                .thenApply(results -> {
                    DeleteGroupsResponseData answer = new DeleteGroupsResponseData();
                    answer.results().addAll(results);
                    return answer;
                }));
    }
}
