// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.KafkaMembers;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;

/** Distributes the assignment of a group with the classic protocol. */
public record SyncGroup(Broker broker) implements Handler<SyncGroupRequestData> {

    @Override
    public void handle(Call call, SyncGroupRequestData request) {
        GroupCoordinator groups = broker.groups().forMember(call.caller(), request.groupId());
        GroupRequests.requireId(request.groupId());
        CompletableFuture<SyncGroupResponseData> answer = new CompletableFuture<>();
        GroupRequests.failWith(
                groups.write(request.groupId(), KafkaMembers.sync(GroupRequests.caller(call), request, answer)),
                answer);
        call.answer(answer);
    }
}
