// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.group.GroupClient;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.KafkaCaller;
import io.varve.group.machine.KafkaMembers;
import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.jspecify.annotations.Nullable;

/** Members of groups, by Kafka's classic protocol and by its newer one: they share a group, also with members that speak gRPC. *Thread-safe.* */
public final class Members {
    private static final List<String> ASSIGNORS = List.of("uniform", "range");

    /** Of members of the classic protocol, who choose their own; Kafka's defaults. */
    private static final int SESSION_MIN_MILLIS = 6000;

    private static final int SESSION_MAX_MILLIS = 30 * 60 * 1000;

    private final GroupCoordinator groups;

    public Members(KafkaNode node) {
        this.groups = node.groups();
    }

    public void serve(Apis apis) {
        apis.serve(ApiKeys.JOIN_GROUP, 0, 9, this::join)
                .serve(ApiKeys.SYNC_GROUP, 0, 5, this::sync)
                .serve(ApiKeys.HEARTBEAT, 0, 4, this::heartbeat)
                .serve(ApiKeys.LEAVE_GROUP, 0, 5, this::leave)
                .serve(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 0, 1, this::newHeartbeat);
    }

    static KafkaCaller caller(Call call) {
        GroupClient caller = call.caller().asGroupClient();
        return new KafkaCaller(caller, call.key(), call.version());
    }

    static void check(String group) {
        if (group == null || group.isEmpty()) {
            throw Errors.INVALID_GROUP_ID.exception("a group's id must not be empty");
        }
    }

    private void join(Call call, JoinGroupRequestData request) {
        check(request.groupId());
        int session = request.sessionTimeoutMs();
        if (session < SESSION_MIN_MILLIS || session > SESSION_MAX_MILLIS) {
            throw Errors.INVALID_SESSION_TIMEOUT.exception("group %s: session.timeout.ms is %d, not from %d to %d"
                    .formatted(request.groupId(), session, SESSION_MIN_MILLIS, SESSION_MAX_MILLIS));
        }
        CompletableFuture<JoinGroupResponseData> answer = new CompletableFuture<>();
        failWith(groups.write(request.groupId(), KafkaMembers.join(caller(call), request, answer)), answer);
        call.answer(answer.thenApply(done -> new JoinGroupResponse(done, call.version()).data()));
    }

    private void sync(Call call, SyncGroupRequestData request) {
        check(request.groupId());
        CompletableFuture<SyncGroupResponseData> answer = new CompletableFuture<>();
        failWith(groups.write(request.groupId(), KafkaMembers.sync(caller(call), request, answer)), answer);
        call.answer(answer);
    }

    /** An answer that others give never comes if the operation was refused. */
    private static void failWith(CompletableFuture<?> operation, CompletableFuture<?> answer) {
        var unused = operation.whenComplete((done, failure) -> {
            if (failure != null) {
                answer.completeExceptionally(failure);
            }
        });
    }

    private void heartbeat(Call call, HeartbeatRequestData request) {
        check(request.groupId());
        call.answer(groups.write(request.groupId(), KafkaMembers.heartbeat(caller(call), request))
                .exceptionally(failure -> {
                    Errors error = Codes.error(failure);
                    // Who is read anew knows its members soon: they need not join again.
                    return new HeartbeatResponseData()
                            .setErrorCode((error == Errors.COORDINATOR_LOAD_IN_PROGRESS ? Errors.NONE : error).code());
                }));
    }

    private void leave(Call call, LeaveGroupRequestData request) {
        check(request.groupId());
        LeaveGroupRequestData all = call.version() >= 3
                ? request
                : new LeaveGroupRequestData()
                        .setGroupId(request.groupId())
                        .setMembers(List.of(new MemberIdentity().setMemberId(request.memberId())));
        call.answer(groups.write(request.groupId(), KafkaMembers.leave(caller(call), all))
                .thenApply(done -> new LeaveGroupResponse(done, call.version()).data()));
    }

    private void newHeartbeat(Call call, ConsumerGroupHeartbeatRequestData request) {
        check(request, call.version());
        call.answer(groups.write(request.groupId(), KafkaMembers.heartbeat(caller(call), request)));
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
