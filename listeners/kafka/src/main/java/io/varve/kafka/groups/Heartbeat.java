// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.KafkaMembers;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** The heartbeat of a member with the classic protocol. */
public record Heartbeat(Broker broker) implements Handler<HeartbeatRequestData> {

    @Override
    public void handle(Call call, HeartbeatRequestData request) {
        GroupCoordinator groups = broker.groups().forMember(call.caller(), request.groupId());
        GroupRequests.requireId(request.groupId());
        call.answer(groups.write(request.groupId(), KafkaMembers.heartbeat(GroupRequests.caller(call), request))
                .exceptionally(failure -> {
                    Errors error = Codes.error(failure);
                    // A coordinator that is loading will know its members soon, so they need not rejoin.
                    return new HeartbeatResponseData()
                            .setErrorCode((error == Errors.COORDINATOR_LOAD_IN_PROGRESS ? Errors.NONE : error).code());
                }));
    }
}
