// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.group.GroupUse;
import io.varve.proto.internal.v1.ForwardGroupCallRequest;
import io.varve.proto.internal.v1.ForwardGroupCallResponse;
import io.varve.proto.internal.v1.GroupUseDescription;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.ErrorReason;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** Asks the group coordinator, wherever it is, about the name of a queue. It checks no ACLs. <i>Thread-safe.</i> */
record QueueNames(GroupCalls coordinators, InternalTopicCreator creator, Executor calls) {

    // Kafka's clients do not retry a change of configs, so a coordinator that is moving or loading gets a moment.
    private static final int RETRIES = 20;
    private static final long RETRY_MILLIS = 100;
    private static final Set<ErrorReason> TRANSIENT = Set.of(
            ErrorReason.ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS,
            ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
            ErrorReason.ERROR_REASON_NOT_COORDINATOR);

    CompletableFuture<GroupUse> use(String group) {
        return ask(group, call -> call.setDescribeGroupUse(group), RETRIES)
                .thenApply(response -> decode(response.getGroupUse()));
    }

    CompletableFuture<Void> deleteShareGroup(String group) {
        return ask(group, call -> call.setDeleteShareGroup(group), RETRIES).thenApply(response -> null);
    }

    /** Without the offsets topic there are no groups, and it is not created for this question. */
    private CompletableFuture<ForwardGroupCallResponse> ask(
            String group, UnaryOperator<ForwardGroupCallRequest.Builder> question, int retries) {
        if (!creator.exists()) {
            return CompletableFuture.completedFuture(ForwardGroupCallResponse.getDefaultInstance());
        }
        // The default request allows forwarding.
        return coordinators
                .toCoordinator(Caller.cluster(), group, DescribeGroupsRequest.getDefaultInstance(), question)
                .exceptionallyCompose(failure -> {
                    var error = BrokerException.errorOf(failure);
                    if (retries == 0 || !TRANSIENT.contains(error.getReason())) {
                        return CompletableFuture.failedFuture(new BrokerException(error));
                    }
                    Executor later = CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS, calls);
                    return CompletableFuture.completedFuture(retries - 1)
                            .thenComposeAsync(left -> ask(group, question, left), later);
                });
    }

    static GroupUseDescription encode(GroupUse use) {
        return GroupUseDescription.newBuilder()
                .setIsConsumerGroup(use.type() == GroupUse.Type.CONSUMER)
                .setIsShareGroup(use.type() == GroupUse.Type.SHARE)
                .setMembers(use.members())
                .build();
    }

    private static GroupUse decode(GroupUseDescription use) {
        if (use.getIsShareGroup()) {
            return new GroupUse(GroupUse.Type.SHARE, use.getMembers());
        }
        return use.getIsConsumerGroup() ? new GroupUse(GroupUse.Type.CONSUMER, use.getMembers()) : GroupUse.NONE;
    }
}
