// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.transaction;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.schema.RegistryTopic;
import io.varve.broker.security.Caller;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.internal.v1.ForwardTransactionCallRequest;
import io.varve.proto.internal.v1.ForwardTransactionCallResponse;
import io.varve.proto.internal.v1.MarkerHold;
import io.varve.proto.v1.AbortHangingTransactionRequest;
import io.varve.proto.v1.AbortHangingTransactionResponse;
import io.varve.proto.v1.AbortTransactionRequest;
import io.varve.proto.v1.AbortTransactionResponse;
import io.varve.proto.v1.DescribeTransactionsRequest;
import io.varve.proto.v1.DescribeTransactionsResponse;
import io.varve.proto.v1.EndTransactionRequest;
import io.varve.proto.v1.EndTransactionResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.InitTransactionsRequest;
import io.varve.proto.v1.InitTransactionsResponse;
import io.varve.proto.v1.ListOpenTransactionsRequest;
import io.varve.proto.v1.ListOpenTransactionsResponse;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.ListTransactionsResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionState;
import io.varve.transaction.machine.PartitionId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The operations on transactions. Each takes the {@link Caller} and authorizes it (T23). <i>Thread-safe</i>; no method blocks.
 *
 * <p>A method throws a {@link BrokerException} if it refuses before it starts; after that, its future fails with one. Futures may complete on
 * the coordinator's loop, so encode their results elsewhere.
 */
public final class TransactionOperations {
    private static final int PAGE_SIZE_MAX = 1_000;

    private final NodeTransactions node;
    private final LocalTransactions local;
    private final InternalTopicCreator creator;
    private final InternalTopicCreator offsetsTopic;
    private final TransactionCalls calls;

    /** @param creator creates the topic of the transaction coordinators */
    public TransactionOperations(
            NodeTransactions node, InternalTopicCreator creator, InternalTopicCreator offsetsTopic) {
        this.node = node;
        this.local = node.local();
        this.creator = creator;
        this.offsetsTopic = offsetsTopic;
        this.calls = new TransactionCalls(node, creator);
    }

    /** Requires a valid id and WRITE on it. */
    public void requireWrite(Caller caller, String id) {
        TransactionAccess.requireWrite(caller, id);
    }

    /** Takes a backup's hold to the coordinator of its shard, and returns the receipt (T30). No client can call it. */
    public CompletableFuture<Long> holdMarkers(MarkerHold hold, Duration timeout) {
        return node.router
                .toShard(TransactionSettings.TOPIC, hold.getShard())
                .call(
                        call().setHold(hold).build(),
                        ForwardTransactionCallResponse.class,
                        timeout,
                        LeaderRouter.Effect.QUERY,
                        node::call)
                .thenApply(ForwardTransactionCallResponse::getHoldReceipt);
    }

    // ---- Native calls, which are forwarded once.

    public CompletableFuture<InitTransactionsResponse> initTransactions(
            Caller caller, InitTransactionsRequest request) {
        requireWrite(caller, request.getTransactionalId());
        return calls.toCoordinator(caller, request.getTransactionalId(), call().setInit(request))
                .thenApply(ForwardTransactionCallResponse::getInit);
    }

    public CompletableFuture<EndTransactionResponse> endTransaction(Caller caller, EndTransactionRequest request) {
        requireWrite(caller, request.getTransactionalId());
        return calls.toCoordinator(caller, request.getTransactionalId(), call().setEnd(request))
                .thenApply(ForwardTransactionCallResponse::getEnd);
    }

    public CompletableFuture<AbortTransactionResponse> abortTransaction(
            Caller caller, AbortTransactionRequest request) {
        requireWrite(caller, request.getTransactionalId());
        if (!creator.exists()) {
            throw new BrokerException(TransactionCalls.notFound(request.getTransactionalId()));
        }
        return calls.toCoordinator(caller, request.getTransactionalId(), call().setAbort(request))
                .thenApply(ForwardTransactionCallResponse::getAbort);
    }

    public CompletableFuture<DescribeTransactionsResponse> describeTransactions(
            Caller caller, DescribeTransactionsRequest request) {
        caller.authorize(request);
        if (request.getTransactionalIdsCount() == 0 || request.getTransactionalIdsCount() > PAGE_SIZE_MAX) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "the request must name 1 to " + PAGE_SIZE_MAX + " transactional ids, but names "
                            + request.getTransactionalIdsCount());
        }
        return calls.describe(caller, request.getTransactionalIdsList())
                .thenApply(found -> DescribeTransactionsResponse.newBuilder()
                        .addAllTransactions(
                                found.stream().map(one -> visible(caller, one)).toList())
                        .build());
    }

    public CompletableFuture<ListTransactionsResponse> listTransactions(
            Caller caller, ListTransactionsRequest request) {
        if (request.getPageSize() < 0 || request.getPageSize() > PAGE_SIZE_MAX) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "page_size must be from 0 to " + PAGE_SIZE_MAX + ", but is " + request.getPageSize());
        }
        if (request.getStatesList().contains(TransactionState.UNRECOGNIZED)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "one of the states " + request.getStatesValueList() + " is unknown");
        }
        int pageSize = request.getPageSize() == 0 ? PAGE_SIZE_MAX : request.getPageSize();
        return fillPage(
                caller,
                request.toBuilder().setPageSize(PAGE_SIZE_MAX + 1).build(),
                pageSize,
                ListTransactionsResponse.newBuilder());
    }

    /** The page token is an id, so the search continues past hidden ids until the page ends with one that the caller may see. */
    private CompletableFuture<ListTransactionsResponse> fillPage(
            Caller caller, ListTransactionsRequest search, int pageSize, ListTransactionsResponse.Builder page) {
        return calls.list(caller, search).thenCompose(found -> {
            found.getErrorsList().stream()
                    .filter(error -> !page.getErrorsList().contains(error))
                    .forEach(page::addErrors);
            for (TransactionDescription one : found.getTransactionsList()) {
                if (!sees(caller, one)) {
                    continue;
                }
                if (page.getTransactionsCount() == pageSize) {
                    page.setNextPageToken(page.getTransactions(pageSize - 1).getTransactionalId());
                    return CompletableFuture.completedFuture(page.build());
                }
                page.addTransactions(one);
            }
            int count = found.getTransactionsCount();
            if (count < search.getPageSize()) {
                return CompletableFuture.completedFuture(page.build());
            }
            if (caller.timeLeft().isZero()) {
                return Futures.withBrokerErrors(CompletableFuture.failedFuture(new TimeoutException()));
            }
            String last = found.getTransactions(count - 1).getTransactionalId();
            return fillPage(caller, search.toBuilder().setPageToken(last).build(), pageSize, page);
        });
    }

    public CompletableFuture<ListOpenTransactionsResponse> listOpenTransactions(
            Caller caller, ListOpenTransactionsRequest request) {
        caller.authorize(request);

        return calls.toLeader(caller, request.getTopic(), request.getPartition(), call().setListOpen(request))
                .thenApply(ForwardTransactionCallResponse::getListOpen);
    }

    public CompletableFuture<AbortHangingTransactionResponse> abortHangingTransaction(
            Caller caller, AbortHangingTransactionRequest request) {
        caller.authorize(request);

        return calls.toLeader(caller, request.getTopic(), request.getPartition(), call().setAbortHanging(request))
                .thenApply(ForwardTransactionCallResponse::getAbortHanging);
    }

    private static ForwardTransactionCallRequest.Builder call() {
        return ForwardTransactionCallRequest.newBuilder();
    }

    // ---- Calls for Kafka's clients, which find the coordinator themselves.

    /** Creates the coordinators' topic if it is missing. The future has the id of the coordinator, or 0 if there is none, and never fails. */
    public CompletableFuture<Integer> findCoordinator(Caller caller, String id) {
        TransactionAccess.require(caller, Operation.OPERATION_DESCRIBE, id);
        return creator.ready().handle((ready, failure) -> local.topic().coordinatorOf(id));
    }

    /** See {@link LocalTransactions#init}. */
    public CompletableFuture<ProducerIdAndEpoch> init(
            Caller caller, String id, int timeoutMillis, @Nullable ProducerIdAndEpoch given) {
        requireWrite(caller, id);
        return local.init(id, timeoutMillis, given);
    }

    /** Authorizes and finds a partition for {@link #addPartitions}. As in Kafka, an internal topic counts as denied. */
    public PartitionId writable(Caller caller, String topic, int partition) {
        caller.require(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, topic);
        if (TopicNames.isReserved(topic)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED,
                    "topic " + topic + " is internal, so clients cannot write to it");
        }
        node.image.get().topic(topic).ifPresent(RegistryTopic::requireNotOwned); // It would get a marker.
        return node.partitions.id(topic, partition);
    }

    /** @param partitions from {@link #writable} */
    public CompletableFuture<?> addPartitions(
            Caller caller, String id, ProducerIdAndEpoch given, Collection<PartitionId> partitions) {
        requireWrite(caller, id);
        return local.add(id, given, partitions);
    }

    /** Adds the group's partition of the offsets topic. A producer may be the first client that needs that topic. */
    public CompletableFuture<?> addOffsets(Caller caller, String id, ProducerIdAndEpoch given, String group) {
        requireWrite(caller, id);
        caller.require(Operation.OPERATION_READ, Resource.RESOURCE_GROUP, group);
        return Futures.withBrokerErrors(offsetsTopic.ready()).thenCompose(ready -> {
            TopicImage offsets = node.image
                    .get()
                    .topic(GroupCoordinator.TOPIC)
                    .orElseThrow(() -> new BrokerException(InternalTopic.notAvailable(
                            GroupCoordinator.TOPIC + " is being created", "try again soon")));
            return local.add(id, given, List.of(new PartitionId(offsets.id(), GroupSettings.TOPIC.shardOf(group))));
        });
    }

    /** See {@link LocalTransactions#end}. */
    public CompletableFuture<ProducerIdAndEpoch> end(
            Caller caller, String id, ProducerIdAndEpoch given, boolean commit, boolean v2) {
        requireWrite(caller, id);
        return local.end(id, given, commit, v2);
    }

    /** Reports every failure, even a denial, in the description. */
    public CompletableFuture<TransactionDescription> describeLocal(Caller caller, String id) {
        try {
            TransactionAccess.require(caller, Operation.OPERATION_DESCRIBE, id);
        } catch (BrokerException refusal) {
            return CompletableFuture.completedFuture(TransactionCalls.failed(id, refusal.error()));
        }
        return local.describe(id).thenApply(found -> visible(caller, found));
    }

    /** Returns all matching ids that this node coordinates and the caller may describe. */
    public CompletableFuture<List<TransactionDescription>> listLocal(Caller caller, ListTransactionsRequest request) {
        return local.list(request, Integer.MAX_VALUE)
                .thenApply(
                        found -> found.stream().filter(one -> sees(caller, one)).toList());
    }

    /** As {@link #abortHangingTransaction}, but only for a partition that this node leads. */
    public CompletableFuture<?> abortHangingLocal(Caller caller, AbortHangingTransactionRequest request) {
        caller.authorize(request);

        return node.call(call().setAbortHanging(request).build());
    }

    private static boolean sees(Caller caller, TransactionDescription found) {
        return caller.sees(
                Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TRANSACTIONAL_ID, found.getTransactionalId());
    }

    private static TransactionDescription visible(Caller caller, TransactionDescription found) {
        return found.toBuilder()
                .clearPartitions()
                .addAllPartitions(found.getPartitionsList().stream()
                        .filter(partition -> caller.seesTopic(partition.getTopic()))
                        .toList())
                .build();
    }
}
