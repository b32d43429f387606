// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.KafkaCaller;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The heartbeat of a Kafka share consumer, with which it joins and leaves its group and learns its partitions. */
public record ShareGroupHeartbeat(Broker broker) implements Handler<ShareGroupHeartbeatRequestData> {

    private static final int MEMBER_ID_MAX = 255;

    @Override
    public void handle(Call call, ShareGroupHeartbeatRequestData request) {
        List<String> topics = Objects.requireNonNullElse(request.subscribedTopicNames(), List.of());
        GroupCoordinator coordinator = broker.groups().forSubscriber(call.caller(), request.groupId(), topics);
        String problem = problem(request, topics);
        if (problem != null) {
            call.answer(invalid(problem));
            return;
        }
        KafkaCaller caller = GroupRequests.caller(call);
        call.answer(
                coordinator.write(request.groupId(), groups -> groups.shares().heartbeat(caller, request)));
    }

    /** The response that Kafka's classes build from an exception has no message. */
    private static ShareGroupHeartbeatResponseData invalid(String why) {
        return new ShareGroupHeartbeatResponseData()
                .setErrorCode(Errors.INVALID_REQUEST.code())
                .setErrorMessage(why);
    }

    private static @Nullable String problem(ShareGroupHeartbeatRequestData request, List<String> topics) {
        int idLength = request.memberId().length();
        if (request.groupId().isBlank()) {
            return "a group id must not be empty";
        } else if (request.memberId().isBlank() || idLength > MEMBER_ID_MAX) {
            return "a member id must not be blank or longer than " + MEMBER_ID_MAX + " characters, but has " + idLength;
        } else if (request.rackId() != null && request.rackId().isBlank()) {
            return "a rack id must not be empty: leave it out instead";
        } else if (request.memberEpoch() < -1) {
            return "the member epoch is " + request.memberEpoch() + ", but must be at least -1";
        }
        return request.memberEpoch() == 0 && topics.isEmpty()
                ? "a member that joins must subscribe to at least one topic"
                : null;
    }
}
