// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.KafkaMembers;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.JoinGroupResponse;

/** Joins a group with the classic protocol. */
public record JoinGroup(Broker broker) implements Handler<JoinGroupRequestData> {

    @Override
    public void handle(Call call, JoinGroupRequestData request) {
        GroupCoordinator groups = broker.groups().forMember(call.caller(), request.groupId());
        GroupRequests.requireId(request.groupId());
        int session = request.sessionTimeoutMs();
        long min = groups.settings().classic().minSessionTimeout().toMillis();
        long max = groups.settings().classic().maxSessionTimeout().toMillis();
        if (session < min || session > max) {
            throw Errors.INVALID_SESSION_TIMEOUT.exception(
                    "group %s: session.timeout.ms is %d, but must be from %d to %d (group.min.session.timeout.ms and group.max.session.timeout.ms)"
                            .formatted(request.groupId(), session, min, max));
        }
        // Kafka's state machine counts each entry as one member's support, and fails if a protocol is named twice.
        Set<String> protocols = new HashSet<>();
        request.protocols().removeIf(protocol -> !protocols.add(protocol.name()));
        if (protocols.isEmpty()) {
            throw Errors.INCONSISTENT_GROUP_PROTOCOL.exception(
                    "group " + request.groupId() + ": the member names no protocol");
        }
        CompletableFuture<JoinGroupResponseData> answer = new CompletableFuture<>();
        GroupRequests.failWith(
                groups.write(request.groupId(), KafkaMembers.join(GroupRequests.caller(call), request, answer)),
                answer);
        call.answer(answer.thenApply(done -> new JoinGroupResponse(done, call.version()).data()));
    }
}
