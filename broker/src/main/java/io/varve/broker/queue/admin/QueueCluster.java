// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.admin.AdminContext;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.group.GroupOperations;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.broker.queue.state.QueueStateCalls;
import io.varve.broker.security.Caller;
import io.varve.group.GroupUse;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.AdministerQueueLeaderRequest;
import io.varve.proto.internal.v1.AdministerQueueLeaderResponse;
import io.varve.proto.internal.v1.StoredQueuePartition;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.queue.core.QueuePartition;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The coordinators and leaders that the administration of queues asks. It checks no ACLs. Futures fail with a {@link BrokerException}.
 * <i>Thread-safe.</i>
 */
record QueueCluster(
        AdminContext context,
        QueueStateCalls states,
        QueueLeaderCalls localLeader,
        GroupOperations groups,
        PartitionQueries offsets,
        LeaderRouter router) {
    /** How long a query waits for a partition's leader, so that one silent node leaves time to report the others. */
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);

    /** Long enough for a coordinator to start after its topic was created. */
    private static final Duration RETRY_TIME = Duration.ofSeconds(3);

    private static final long RETRY_MILLIS = 50;

    MetadataImage image() {
        return context.image().get();
    }

    /** @throws BrokerException if no queue can read a topic of this name */
    TopicImage topic(String name) {
        TopicImage topic = image().topic(name)
                .orElseThrow(() -> new BrokerException(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        "there is no topic " + name,
                        "list the topics with varve topic list"));
        return QueueRequestChecks.requireOrdinary(topic);
    }

    CompletableFuture<List<StoredQueuePartition>> stored(Caller caller, String queue) {
        return retrying(caller, () -> states.describe(queue));
    }

    /** Returns a queue's stored state, and fails with GROUP_ID_NOT_FOUND if it has neither state, nor configs, nor a share group. */
    CompletableFuture<List<StoredQueuePartition>> existing(Caller caller, String queue) {
        return stored(caller, queue).thenCompose(stored -> {
            if (!stored.isEmpty() || image().hasGroupConfig(queue)) {
                return CompletableFuture.completedFuture(stored);
            }
            return use(caller, queue).thenApply(use -> {
                if (use.type() != GroupUse.Type.SHARE) {
                    throw notFound(queue, use);
                }
                return stored;
            });
        });
    }

    CompletableFuture<GroupUse> use(Caller caller, String queue) {
        return retrying(caller, () -> groups.use(queue));
    }

    private static BrokerException notFound(String queue, GroupUse use) {
        return use.type() == GroupUse.Type.CONSUMER
                ? new BrokerException(
                        ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND,
                        queue + " is a consumer group, not a queue",
                        "manage it with varve group")
                : new BrokerException(
                        ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND,
                        "there is no queue " + queue,
                        "list the queues with varve queue list");
    }

    /** Returns the topics of this state that still exist, ordered by name. */
    List<TopicImage> topics(List<StoredQueuePartition> stored) {
        MetadataImage image = image();
        return stored.stream()
                .map(partition -> partition.getDescription().getTopicId())
                .distinct()
                .flatMap(id -> image.topic(Uuids.fromBytes(id)).stream())
                .sorted(Comparator.comparing(TopicImage::name))
                .toList();
    }

    Route route(QueuePartition partition) {
        return router.toPartition(partition.topicId(), partition.partition());
    }

    CompletableFuture<AdministerQueueLeaderResponse> askLeader(
            Route route, AdministerQueueLeaderRequest.Builder request, Duration timeout) {
        // Closing an unused core changes nothing that is stored.
        Effect effect = request.hasRedrive() ? Effect.CHANGE : Effect.QUERY;
        return route.call(
                request.build(),
                AdministerQueueLeaderResponse.class,
                timeout,
                effect,
                same -> Futures.withBrokerErrors(
                        localLeader.administer(same).orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)));
    }

    static Duration queryTimeout(Caller caller) {
        return Collections.min(List.of(QUERY_TIMEOUT, caller.timeLeft().dividedBy(3)));
    }

    /** As {@link PartitionQueries#find}, but fails unless every query has an answer. */
    CompletableFuture<List<OffsetResult>> findAll(Caller caller, List<OffsetQuery> queries) {
        return retrying(
                caller,
                () -> offsets.find(queries, queryTimeout(caller)).thenApply(found -> {
                    found.forEach(one -> BrokerException.throwIfSet(one.getError()));
                    return found;
                }));
    }

    /** Repeats an idempotent step for a short time while it fails with a retriable error. The future completes on a call thread. */
    <R> CompletableFuture<R> retrying(Caller caller, Supplier<CompletableFuture<R>> step) {
        Duration time = Collections.min(List.of(RETRY_TIME, caller.timeLeft().dividedBy(2)));
        return attempt(step, System.nanoTime() + time.toNanos());
    }

    private <R> CompletableFuture<R> attempt(Supplier<CompletableFuture<R>> step, long untilNanos) {
        CompletableFuture<R> result = step.get();
        return result.handleAsync(
                        (answer, failure) -> {
                            if (failure == null) {
                                return result;
                            }
                            Error error = BrokerException.errorOf(failure);
                            if (!error.getRetriable() || System.nanoTime() - untilNanos >= 0) {
                                throw new BrokerException(error);
                            }
                            Executor later = CompletableFuture.delayedExecutor(
                                    RETRY_MILLIS, TimeUnit.MILLISECONDS, context.calls());
                            return CompletableFuture.completedFuture(step)
                                    .thenComposeAsync(again -> attempt(again, untilNanos), later);
                        },
                        context.calls())
                .thenCompose(Function.identity());
    }
}
