// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.proto.v1.TransactionServiceGrpc.getAbortHangingTransactionMethod;
import static io.varve.proto.v1.TransactionServiceGrpc.getAbortTransactionMethod;
import static io.varve.proto.v1.TransactionServiceGrpc.getDescribeTransactionsMethod;
import static io.varve.proto.v1.TransactionServiceGrpc.getListOpenTransactionsMethod;

import io.varve.client.AdminTransactions;
import io.varve.client.Listed;
import io.varve.client.OpenTransactions;
import io.varve.client.TopicPartition;
import io.varve.client.TransactionDescription;
import io.varve.client.TransactionState;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.Pages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.AbortTransactionRequest;
import io.varve.proto.v1.DescribeTransactionsRequest;
import io.varve.proto.v1.EndCause;
import io.varve.proto.v1.ListTransactionsRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** {@link AdminTransactions} over the transaction service. <i>Thread-safe.</i> */
record GrpcTransactions(AdminMessages messages) implements AdminTransactions {
    private static final String STATE_PREFIX = "TRANSACTION_STATE_";

    @Override
    public CompletableFuture<Listed<TransactionDescription>> list() {
        return list(List.of());
    }

    @Override
    public CompletableFuture<Listed<TransactionDescription>> list(Collection<TransactionState> states) {
        if (states.contains(TransactionState.UNKNOWN)) {
            throw new IllegalArgumentException("transactions cannot be filtered by the state UNKNOWN");
        }
        ListTransactionsRequest.Builder request = ListTransactionsRequest.newBuilder();
        states.forEach(state -> request.addStates(io.varve.proto.v1.TransactionState.valueOf(STATE_PREFIX + state)));
        return listAll(request);
    }

    @Override
    public CompletableFuture<Listed<TransactionDescription>> listByProducerIds(Collection<Long> producerIds) {
        // A node treats an empty filter as no filter.
        return producerIds.isEmpty()
                ? CompletableFuture.completedFuture(new Listed<>(List.of(), List.of()))
                : listAll(ListTransactionsRequest.newBuilder().addAllProducerIds(producerIds));
    }

    private CompletableFuture<Listed<TransactionDescription>> listAll(ListTransactionsRequest.Builder request) {
        return messages.toUser(
                Pages.transactions(messages, request.build()),
                answer -> new Listed<>(
                        answer.getTransactionsList().stream()
                                .map(GrpcTransactions::description)
                                .toList(),
                        Answers.errors(answer.getErrorsList())));
    }

    @Override
    public CompletableFuture<TransactionDescription> describe(String transactionalId) {
        var request = DescribeTransactionsRequest.newBuilder().addTransactionalIds(transactionalId);
        return messages.call(
                getDescribeTransactionsMethod(),
                request.build(),
                answer -> description(Answers.single(
                        Answers.sized(answer.getTransactionsList(), 1, "DescribeTransactions"),
                        found -> Answers.error(found.hasError(), found.getError()))));
    }

    @Override
    public CompletableFuture<Void> abort(String transactionalId) {
        var request = AbortTransactionRequest.newBuilder().setTransactionalId(transactionalId);
        return messages.call(getAbortTransactionMethod(), request.build(), answer -> null);
    }

    @Override
    public CompletableFuture<OpenTransactions> listOpen(TopicPartition partition) {
        return messages.call(
                getListOpenTransactionsMethod(),
                Requests.listOpenTransactions(partition),
                answer -> new OpenTransactions(
                        answer.getTransactionsList().stream()
                                .map(open -> new OpenTransactions.Entry(
                                        open.getProducerId(),
                                        open.getProducerEpoch(),
                                        open.getFirstOffset(),
                                        Instant.ofEpochMilli(open.getStartTimeMs())))
                                .toList(),
                        answer.getLastStableOffset(),
                        answer.getHighWatermark()));
    }

    @Override
    public CompletableFuture<Void> abortHanging(TopicPartition partition, long producerId, int producerEpoch) {
        return messages.call(
                getAbortHangingTransactionMethod(),
                Requests.abortHangingTransaction(partition, producerId, producerEpoch),
                answer -> null);
    }

    private static TransactionDescription description(io.varve.proto.v1.TransactionDescription found) {
        return new TransactionDescription(
                found.getTransactionalId(),
                Answers.constant(TransactionState.class, STATE_PREFIX, found.getState()),
                found.getProducerId(),
                found.getProducerEpoch(),
                found.getCoordinatorId(),
                new TransactionDescription.Times(
                        Duration.ofMillis(found.getTimeoutMs()),
                        found.getStartTimeMs() < 0
                                ? Optional.empty()
                                : Optional.of(Instant.ofEpochMilli(found.getStartTimeMs())),
                        Instant.ofEpochMilli(found.getLastUpdateTimeMs())),
                found.getEndCause() == EndCause.END_CAUSE_UNSPECIFIED
                        ? Optional.empty()
                        : Optional.of(Answers.constant(
                                TransactionDescription.EndCause.class, "END_CAUSE_", found.getEndCause())),
                found.getPartitionsList().stream()
                        .map(p -> new TransactionDescription.Partition(
                                TopicPartition.of(p.getTopic(), p.getPartition()), p.getMarkerProblem()))
                        .toList());
    }
}
