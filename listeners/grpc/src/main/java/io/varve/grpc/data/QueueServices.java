// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.varve.broker.Broker;
import io.varve.broker.data.DataPlane;
import io.varve.broker.queue.QueueOperations;
import io.varve.broker.queue.admin.QueueAdmin;
import io.varve.broker.queue.unary.ReceiveCall;
import io.varve.broker.queue.unary.UnaryQueues;
import io.varve.grpc.call.CallContext;
import io.varve.grpc.call.Replies;
import io.varve.grpc.call.ServiceBinder;
import io.varve.proto.v1.QueueServiceGrpc;
import io.varve.proto.v1.ReceiveRequest;
import io.varve.proto.v1.ReceiveResponse;
import io.varve.proto.v1.WorkRequest;
import io.varve.transport.BulkMethods;
import io.varve.transport.GrpcConnections;
import io.varve.transport.WorkBatches;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** {@code QueueService} of {@code varve.v1}. <i>Thread-safe.</i> */
public final class QueueServices implements AutoCloseable {
    private final DataPlane plane;
    private final QueueOperations queues;
    private final UnaryQueues unary;
    private final Executor calls;
    private final Set<WorkStream> streams = ConcurrentHashMap.newKeySet();
    private final Set<ReceiveCall> receives = ConcurrentHashMap.newKeySet();

    public QueueServices(Broker broker) {
        this.plane = broker.data();
        this.queues = broker.queues();
        this.unary = new UnaryQueues(queues, plane);
        this.calls = plane.resources().calls();
    }

    public ServerServiceDefinition definition() {
        QueueAdmin admin = queues.admin();
        MethodDescriptor<WorkRequest, WorkBatches> work =
                BulkMethods.work(plane.resources().allocator(), plane.limits().maxBatchBytes());
        return new ServiceBinder(QueueServiceGrpc.getServiceDescriptor(), work, calls)
                        .async(QueueServiceGrpc.getAcknowledgeMethod(), unary::acknowledge)
                        .async(QueueServiceGrpc.getCreateQueueMethod(), admin::createQueue)
                        .async(QueueServiceGrpc.getAlterQueueMethod(), admin::alterQueue)
                        .async(QueueServiceGrpc.getListQueuesMethod(), admin::listQueues)
                        .async(QueueServiceGrpc.getDescribeQueuesMethod(), admin::describeQueues)
                        .async(QueueServiceGrpc.getResetQueueMethod(), admin::resetQueue)
                        .async(QueueServiceGrpc.getDeleteQueuesMethod(), admin::deleteQueues)
                        .async(QueueServiceGrpc.getRedriveMethod(), admin::redrive)
                        .async(QueueServiceGrpc.getRemoveDeadLettersMethod(), admin::removeDeadLetters)
                        .stream(QueueServiceGrpc.getReceiveMethod(), this::receive)
                        .stream(work, this::work)
                        .bindService();
    }

    private ServerCall.Listener<WorkRequest> work(ServerCall<WorkRequest, WorkBatches> call, Metadata headers) {
        WorkStream stream = new WorkStream(call, plane, queues);
        streams.add(stream);
        stream.start(() -> streams.remove(stream));
        return stream;
    }

    private ServerCall.Listener<ReceiveRequest> receive(
            ServerCall<ReceiveRequest, ReceiveResponse> call, Metadata headers) {
        return ServerCalls.<ReceiveRequest, ReceiveResponse>asyncUnaryCall((request, observer) -> {
                    ReceiveCall receive = unary.receive(CallContext.caller(), request, (why, othersWait) -> {
                        if (othersWait) {
                            GrpcConnections.close(call, why.getMessage());
                        }
                    });
                    receives.add(receive);
                    var unused = receive.response().whenComplete((response, failure) -> receives.remove(receive));
                    ((ServerCallStreamObserver<ReceiveResponse>) observer).setOnCloseHandler(receive::close);
                    Replies.send(receive.response(), observer, calls, receive::cancel);
                })
                .startCall(call, headers);
    }

    /** Ends all streams with UNAVAILABLE, and all waiting calls with an empty response. */
    @Override
    public void close() {
        streams.forEach(WorkStream::shutDown);
        receives.forEach(ReceiveCall::stopWaiting);
    }
}
