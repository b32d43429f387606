// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import io.grpc.BindableService;
import io.grpc.stub.ServerCalls;
import io.varve.broker.Broker;
import io.varve.broker.queue.dead.DeadLetterAppends;
import io.varve.broker.queue.unary.LeaderRequests;
import io.varve.grpc.call.Replies;
import io.varve.grpc.call.ServiceBinder;
import io.varve.proto.internal.v1.EndReceiveRequest;
import io.varve.proto.internal.v1.QueueForwardServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** {@code varve.internal.v1.QueueForwardService}, for the peer port. */
public final class QueueForwardService {
    private QueueForwardService() {}

    public static BindableService of(Broker broker) {
        Executor calls = broker.data().resources().calls();
        LeaderRequests requests = new LeaderRequests(broker.queues(), calls);
        return new ServiceBinder(QueueForwardServiceGrpc.getServiceDescriptor(), calls)
                        .peer(
                                QueueForwardServiceGrpc.getForwardBatchMethod(),
                                request -> DeadLetterAppends.append(broker.data(), request))
                        .peer(QueueForwardServiceGrpc.getForwardAcknowledgeMethod(), requests::acknowledge)
                        .peer(
                                QueueForwardServiceGrpc.getEndReceiveMethod(),
                                request -> CompletableFuture.completedFuture(requests.end(request)))
                        .stream(
                                QueueForwardServiceGrpc.getForwardReceiveMethod(),
                                ServerCalls.asyncUnaryCall((request, observer) -> {
                                    var end = EndReceiveRequest.newBuilder().setId(request.getId());
                                    Replies.send(
                                            requests.receive(request),
                                            observer,
                                            calls,
                                            () -> requests.end(end.build()));
                                }));
    }
}
