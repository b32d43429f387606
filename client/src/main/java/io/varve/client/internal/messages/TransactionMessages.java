// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.TopicPartition;
import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.AbortHangingTransactionRequest;
import io.varve.proto.v1.AbortHangingTransactionResponse;
import io.varve.proto.v1.AbortTransactionRequest;
import io.varve.proto.v1.AbortTransactionResponse;
import io.varve.proto.v1.DescribeTransactionsRequest;
import io.varve.proto.v1.DescribeTransactionsResponse;
import io.varve.proto.v1.ListOpenTransactionsRequest;
import io.varve.proto.v1.ListOpenTransactionsResponse;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.ListTransactionsResponse;
import io.varve.proto.v1.TransactionServiceGrpc;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/** The administrative calls of {@code transaction_service.proto}. <i>Thread-safe.</i> */
public final class TransactionMessages {
    private final MessageCalls calls;

    public TransactionMessages(ClientContext context) {
        this.calls = new MessageCalls(context);
    }

    /** Requests one page. */
    public CompletableFuture<ListTransactionsResponse> list(ListTransactionsRequest request) {
        return calls.question(TransactionServiceGrpc.getListTransactionsMethod(), request);
    }

    /** Requests all pages, and merges them into one response that has each distinct error once. */
    public CompletableFuture<ListTransactionsResponse> listAll(ListTransactionsRequest request) {
        return listInto(ListTransactionsResponse.newBuilder(), request);
    }

    private CompletableFuture<ListTransactionsResponse> listInto(
            ListTransactionsResponse.Builder all, ListTransactionsRequest request) {
        return list(request).thenCompose(page -> {
            all.addAllTransactions(page.getTransactionsList());
            page.getErrorsList().stream()
                    .filter(error -> !all.getErrorsList().contains(error))
                    .forEach(all::addErrors);
            return page.getNextPageToken().isEmpty()
                    ? CompletableFuture.completedFuture(all.build())
                    : listInto(
                            all,
                            request.toBuilder()
                                    .setPageToken(page.getNextPageToken())
                                    .build());
        });
    }

    public CompletableFuture<DescribeTransactionsResponse> describe(Collection<String> transactionalIds) {
        return calls.question(
                TransactionServiceGrpc.getDescribeTransactionsMethod(),
                DescribeTransactionsRequest.newBuilder()
                        .addAllTransactionalIds(transactionalIds)
                        .build());
    }

    /** This call is not repeated after an unknown outcome, because a second one could abort the next transaction. */
    public CompletableFuture<AbortTransactionResponse> abort(String transactionalId) {
        return calls.change(
                TransactionServiceGrpc.getAbortTransactionMethod(),
                AbortTransactionRequest.newBuilder()
                        .setTransactionalId(transactionalId)
                        .build());
    }

    public CompletableFuture<ListOpenTransactionsResponse> listOpen(TopicPartition partition) {
        return calls.question(
                TransactionServiceGrpc.getListOpenTransactionsMethod(),
                ListOpenTransactionsRequest.newBuilder()
                        .setTopic(partition.topic())
                        .setPartition(partition.partition())
                        .build());
    }

    public CompletableFuture<AbortHangingTransactionResponse> abortHanging(
            TopicPartition partition, long producerId, int producerEpoch) {
        return calls.change(
                TransactionServiceGrpc.getAbortHangingTransactionMethod(),
                AbortHangingTransactionRequest.newBuilder()
                        .setTopic(partition.topic())
                        .setPartition(partition.partition())
                        .setProducerId(producerId)
                        .setProducerEpoch(producerEpoch)
                        .build());
    }
}
