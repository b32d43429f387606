// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.transaction;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.error.Refusals;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.broker.security.Caller;
import io.varve.proto.internal.v1.ForwardTransactionCallRequest;
import io.varve.proto.internal.v1.ForwardTransactionCallResponse;
import io.varve.proto.v1.DescribeTransactionsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.ListTransactionsResponse;
import io.varve.proto.v1.TransactionDescription;
import io.varve.transaction.TransactionCoordinator;
import io.varve.transaction.machine.PartitionId;
import io.varve.transaction.machine.TransactionSettings;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Wraps native calls for the coordinator of their id or the leader of their partition, and merges the answers. It checks no ACLs. Futures fail
 * with a {@link BrokerException}. <i>Thread-safe.</i>
 */
final class TransactionCalls {
    /** Longer than a call may wait for markers. The other node may hang, and a client that learns this can find its successor. */
    private static final Duration FORWARD_TIMEOUT = TransactionCoordinator.PARK_TIMEOUT.plusSeconds(1);

    private final NodeTransactions node;
    private final LeaderRouter router;
    private final InternalTopicCreator creator;

    TransactionCalls(NodeTransactions node, InternalTopicCreator creator) {
        this.node = node;
        this.router = node.router;
        this.creator = creator;
    }

    /** Creates the coordinators' topic if it is missing. A node that knows no coordinator refuses the call itself. */
    CompletableFuture<ForwardTransactionCallResponse> toCoordinator(
            Caller caller, String id, ForwardTransactionCallRequest.Builder call) {
        return Futures.withBrokerErrors(creator.ready()).thenCompose(ready -> call(caller, coordinator(id), call));
    }

    CompletableFuture<ForwardTransactionCallResponse> toLeader(
            Caller caller, String topicName, int partition, ForwardTransactionCallRequest.Builder call) {
        PartitionId id = node.partitions.id(topicName, partition);
        return call(caller, router.toPartition(id.topicId(), partition), call);
    }

    private Route coordinator(String id) {
        return router.toCoordinator(TransactionSettings.TOPIC, id);
    }

    /** Returns one description for each id, in the same order. The future never fails. */
    CompletableFuture<List<TransactionDescription>> describe(Caller caller, List<String> ids) {
        if (!creator.exists()) {
            return CompletableFuture.completedFuture(
                    ids.stream().map(id -> failed(id, notFound(id))).toList());
        }
        return router.scatter(
                ids,
                this::coordinator,
                (coordinator, part) -> call(
                                caller,
                                coordinator,
                                ForwardTransactionCallRequest.newBuilder()
                                        .setDescribe(DescribeTransactionsRequest.newBuilder()
                                                .addAllTransactionalIds(part)))
                        .thenApply(response -> response.getDescribe().getTransactionsList()),
                TransactionCalls::failed);
    }

    /** Returns the first {@code page_size} matching ids of the cluster, and an error for each missing coordinator. The future never fails. */
    CompletableFuture<ListTransactionsResponse> list(Caller caller, ListTransactionsRequest request) {
        List<CompletableFuture<ListTransactionsResponse>> parts =
                router.toCoordinators(TransactionSettings.TOPIC).stream()
                        .filter(any -> creator.exists())
                        .map(coordinator -> list(caller, coordinator, request))
                        .toList();
        return Futures.all(parts).thenApply(found -> {
            var merged = ListTransactionsResponse.newBuilder();
            found.forEach(part -> merged.addAllErrors(part.getErrorsList()));
            found.stream()
                    .flatMap(part -> part.getTransactionsList().stream())
                    .sorted(Comparator.comparing(TransactionDescription::getTransactionalId))
                    .limit(request.getPageSize())
                    .forEach(merged::addTransactions);
            return merged.build();
        });
    }

    private CompletableFuture<ListTransactionsResponse> list(
            Caller caller, Route coordinator, ListTransactionsRequest request) {
        if (coordinator.node() == 0) {
            return CompletableFuture.completedFuture(incomplete(InternalTopic.notAvailable(
                    "some transactional ids currently have no coordinator",
                    "find the cause with varve cluster health")));
        }
        return call(
                        caller,
                        coordinator,
                        ForwardTransactionCallRequest.newBuilder().setList(request))
                .thenApply(ForwardTransactionCallResponse::getList)
                .exceptionally(failure -> incomplete(BrokerException.errorOf(failure)));
    }

    private static ListTransactionsResponse incomplete(Error error) {
        return ListTransactionsResponse.newBuilder().addErrors(error).build();
    }

    private CompletableFuture<ForwardTransactionCallResponse> call(
            Caller caller, Route route, ForwardTransactionCallRequest.Builder call) {
        Duration timeout = Collections.min(List.of(FORWARD_TIMEOUT, caller.timeLeft()));
        boolean isQuery = call.hasList() || call.hasDescribe() || call.hasListOpen();
        return route.call(
                call.build(),
                ForwardTransactionCallResponse.class,
                timeout,
                isQuery ? Effect.QUERY : Effect.CHANGE,
                node::call);
    }

    static TransactionDescription failed(String id, Error error) {
        return TransactionDescription.newBuilder()
                .setTransactionalId(id)
                .setError(error)
                .build();
    }

    /** The error while the coordinators' topic does not exist. */
    static Error notFound(String id) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_TRANSACTIONAL_ID_NOT_FOUND,
                "there is no transactional id " + id,
                "list the ids with varve transaction list",
                Map.of("transactionalId", id));
    }
}
