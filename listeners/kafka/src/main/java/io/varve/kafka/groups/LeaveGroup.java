// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.KafkaMembers;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;

/** Removes members from a group with the classic protocol. */
public record LeaveGroup(Broker broker) implements Handler<LeaveGroupRequestData> {

    @Override
    public void handle(Call call, LeaveGroupRequestData request) {
        GroupCoordinator groups = broker.groups().forMember(call.caller(), request.groupId());
        GroupRequests.requireId(request.groupId());
        request.setMembers(call.request(LeaveGroupRequest.class).members()); // Before version 3, it names one.
        call.answer(groups.write(request.groupId(), KafkaMembers.leave(GroupRequests.caller(call), request))
                .thenApply(done -> new LeaveGroupResponse(perMember(request, done), call.version()).data()));
    }

    /** As in Kafka, a group that does not exist is reported for each member. */
    private static LeaveGroupResponseData perMember(LeaveGroupRequestData request, LeaveGroupResponseData response) {
        if (response.errorCode() != Errors.UNKNOWN_MEMBER_ID.code()) {
            return response;
        }
        return new LeaveGroupResponseData()
                .setMembers(request.members().stream()
                        .map(member -> new MemberResponse()
                                .setMemberId(member.memberId())
                                .setGroupInstanceId(member.groupInstanceId())
                                .setErrorCode(response.errorCode()))
                        .toList());
    }
}
