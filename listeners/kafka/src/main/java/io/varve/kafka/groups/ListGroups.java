// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.machine.KafkaOffsets;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Lists the groups that this node coordinates. */
public record ListGroups(Broker broker) implements Handler<ListGroupsRequestData> {

    @Override
    public void handle(Call call, ListGroupsRequestData request) {
        call.answer(broker.groups()
                .listLocal(
                        call.caller(),
                        (groups, shard) ->
                                groups.read(shard, KafkaOffsets.list(request)).exceptionally(ListGroups::failAsLoading),
                        ListGroupsResponseData.ListedGroup::groupId)
                .thenApply(groups -> new ListGroupsResponseData().setGroups(groups)));
    }

    /** A list without the groups of one shard would look complete, so the client must retry until the shard is loaded. */
    private static <T> T failAsLoading(Throwable failure) {
        Errors error = Codes.error(failure);
        throw (error == Errors.NOT_COORDINATOR ? Errors.COORDINATOR_LOAD_IN_PROGRESS : error)
                .exception(Codes.describe(failure));
    }
}
