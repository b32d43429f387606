// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.KafkaMembers;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The heartbeat of a member with Kafka's consumer protocol. Such members can share a group with classic and gRPC members. */
public record ConsumerGroupHeartbeat(Broker broker) implements Handler<ConsumerGroupHeartbeatRequestData> {

    private static final List<String> ASSIGNORS = List.of("uniform", "range");

    @Override
    public void handle(Call call, ConsumerGroupHeartbeatRequestData request) {
        GroupCoordinator groups = broker.groups()
                .forSubscriber(
                        call.caller(),
                        request.groupId(),
                        Objects.requireNonNullElse(request.subscribedTopicNames(), List.of()));
        check(request, call.version());
        call.answer(groups.write(request.groupId(), KafkaMembers.heartbeat(GroupRequests.caller(call), request)));
    }

    private static void check(ConsumerGroupHeartbeatRequestData request, short version) {
        String problem = null;
        if (request.groupId().isEmpty()) {
            problem = "GroupId can't be empty.";
        } else if (request.memberId().isEmpty() && (version > 0 || request.memberEpoch() != 0)) {
            problem = "MemberId can't be empty.";
        } else if (request.instanceId() != null && request.instanceId().isEmpty()) {
            problem = "InstanceId can't be empty.";
        } else if (request.rackId() != null && request.rackId().isEmpty()) {
            problem = "RackId can't be empty.";
        } else if (request.memberEpoch() < -2) {
            problem = "MemberEpoch is invalid.";
        } else if (request.memberEpoch() == -2 && request.instanceId() == null) {
            problem = "InstanceId can't be null.";
        } else if (request.memberEpoch() == 0) {
            problem = joining(request);
        }
        if (problem != null) {
            throw Errors.INVALID_REQUEST.exception(problem);
        }
        if (request.serverAssignor() != null && !ASSIGNORS.contains(request.serverAssignor())) {
            throw Errors.UNSUPPORTED_ASSIGNOR.exception("ServerAssignor " + request.serverAssignor()
                    + " is not supported. Supported assignors: " + String.join(", ", ASSIGNORS) + ".");
        }
    }

    private static @Nullable String joining(ConsumerGroupHeartbeatRequestData request) {
        if (request.rebalanceTimeoutMs() == -1) {
            return "RebalanceTimeoutMs must be provided in first request.";
        }
        if (request.topicPartitions() == null || !request.topicPartitions().isEmpty()) {
            return "TopicPartitions must be empty when (re-)joining.";
        }
        return request.subscribedTopicNames() != null || request.subscribedTopicRegex() != null
                ? null
                : "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.";
    }
}
