// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.transactions;

import io.grpc.BindableService;
import io.grpc.stub.ServerCalls;
import io.varve.broker.transaction.NodeTransactions;
import io.varve.grpc.call.Replies;
import io.varve.grpc.call.ServiceBinder;
import io.varve.proto.internal.v1.TransactionPeerServiceGrpc;
import java.util.concurrent.Executor;

/** {@code varve.internal.v1.TransactionPeerService}. */
public final class TransactionPeerGrpcService {
    private TransactionPeerGrpcService() {}

    /**
     * Admissions and markers are on the path of every transaction, and their responses are a few bytes. The loop that completes one
     * therefore also sends it, which saves a thread switch.
     *
     * @param calls encodes the responses to forwarded calls, which may be long lists
     */
    public static BindableService of(NodeTransactions transactions, Executor calls) {
        return new ServiceBinder(TransactionPeerServiceGrpc.getServiceDescriptor(), Runnable::run)
                        .peer(TransactionPeerServiceGrpc.getAdmitWriteMethod(), transactions.local()::admit)
                        .peer(TransactionPeerServiceGrpc.getWriteMarkersMethod(), transactions.markers()::write)
                        .stream(
                                TransactionPeerServiceGrpc.getForwardTransactionCallMethod(),
                                ServerCalls.asyncUnaryCall((request, observer) -> Replies.send(
                                        transactions.call(request),
                                        observer,
                                        request.hasEnd() ? Runnable::run : calls,
                                        () -> {})));
    }
}
