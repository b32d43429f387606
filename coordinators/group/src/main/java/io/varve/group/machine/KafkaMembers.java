// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Step;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;

/** What members ask who speak Kafka's protocol, the old one or the new one, in its own classes. What is refused is in the answer. Stateless. */
public final class KafkaMembers {
    private KafkaMembers() {}

    /** The answer comes when all members have joined, or their time is over. */
    public static Function<KafkaGroups, Step<Done>> join(
            KafkaCaller caller, JoinGroupRequestData request, CompletableFuture<JoinGroupResponseData> answer) {
        return groups -> waiting(
                groups,
                () -> {
                    if (groups.shares().isQueue(request.groupId())) {
                        throw Errors.INCONSISTENT_GROUP_PROTOCOL.exception(); // The response has no room for a message.
                    }
                    long bytes = groups.admission().requireMember(request);
                    var result = groups.shard().classicGroupJoin(caller, request, answer, true);
                    groups.admission().joined(request.groupId(), bytes);
                    return result;
                },
                error -> answer.complete(new JoinGroupResponseData().setErrorCode(error.code())));
    }

    /** The answer comes when the leader has sent its own. */
    public static Function<KafkaGroups, Step<Done>> sync(
            KafkaCaller caller, SyncGroupRequestData request, CompletableFuture<SyncGroupResponseData> answer) {
        return groups -> waiting(
                groups,
                () -> groups.shard().classicGroupSync(caller, request, answer),
                error -> answer.complete(new SyncGroupResponseData().setErrorCode(error.code())));
    }

    private static Step<Done> waiting(
            KafkaGroups groups,
            Supplier<CoordinatorResult<?, CoordinatorRecord>> operation,
            Function<Errors, Boolean> refuse) {
        try {
            return groups.step(operation.get(), Done.DONE);
        } catch (ApiException e) {
            var unused = refuse.apply(Errors.forException(e));
            return Step.of(List.of(), Done.DONE);
        }
    }

    public static Function<KafkaGroups, Step<HeartbeatResponseData>> heartbeat(
            KafkaCaller caller, HeartbeatRequestData request) {
        return groups -> answered(
                groups,
                () -> groups.shard().classicGroupHeartbeat(caller, request),
                error -> new HeartbeatResponseData().setErrorCode(error.code()));
    }

    public static Function<KafkaGroups, Step<LeaveGroupResponseData>> leave(
            KafkaCaller caller, LeaveGroupRequestData request) {
        return groups -> answered(
                groups,
                () -> groups.shard().classicGroupLeave(caller, request),
                error -> new LeaveGroupResponseData().setErrorCode(error.code()));
    }

    public static Function<KafkaGroups, Step<ConsumerGroupHeartbeatResponseData>> heartbeat(
            KafkaCaller caller, ConsumerGroupHeartbeatRequestData request) {
        return groups -> {
            try {
                var result = groups.heartbeat(caller, request);
                return groups.step(result, result.response());
            } catch (ApiException e) {
                return Step.of(
                        List.of(),
                        new ConsumerGroupHeartbeatResponseData()
                                .setErrorCode(Errors.forException(e).code())
                                .setErrorMessage(e.getMessage()));
            }
        };
    }

    static <A> Step<A> answered(
            KafkaGroups groups,
            Supplier<CoordinatorResult<A, CoordinatorRecord>> operation,
            Function<Errors, A> refused) {
        try {
            CoordinatorResult<A, CoordinatorRecord> result = operation.get();
            return groups.step(result, result.response());
        } catch (ApiException e) {
            return Step.of(List.of(), refused.apply(Errors.forException(e)));
        }
    }
}
