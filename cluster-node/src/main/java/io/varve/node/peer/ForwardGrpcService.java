// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ForwardedRequests;
import io.varve.broker.data.PubSubLeader;
import io.varve.broker.data.ReadSession;
import io.varve.broker.security.Caller;
import io.varve.grpc.call.Replies;
import io.varve.grpc.call.ServiceBinder;
import io.varve.proto.internal.v1.ForwardConsumeResponse;
import io.varve.proto.internal.v1.ForwardReadResponse;
import io.varve.proto.internal.v1.ForwardServiceGrpc;
import io.varve.proto.internal.v1.PubSubForwardServiceGrpc;
import io.varve.proto.v1.RecordServiceGrpc;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** {@code ForwardService} and {@code PubSubForwardService} of {@code varve.internal.v1}. */
public final class ForwardGrpcService {
    /** The one method of the public {@code RecordService} that the peer port serves, for forwarded conditional appends. */
    static final ServiceDescriptor CONDITIONAL_APPENDS =
            new ServiceDescriptor(RecordServiceGrpc.SERVICE_NAME, RecordServiceGrpc.getAppendIfMethod());

    private ForwardGrpcService() {}

    public static BindableService ofConditionalAppends(DataPlane plane) {
        ForwardedRequests requests = new ForwardedRequests(plane);
        return new ServiceBinder(CONDITIONAL_APPENDS, plane.resources().calls())
                .peer(RecordServiceGrpc.getAppendIfMethod(), request -> requests.appendIf(request, timeout()));
    }

    public static BindableService of(DataPlane plane) {
        ForwardedRequests requests = new ForwardedRequests(plane);
        Executor calls = plane.resources().calls();
        return new ServiceBinder(ForwardServiceGrpc.getServiceDescriptor(), calls)
                        .peer(
                                ForwardServiceGrpc.getForwardAppendMethod(),
                                request -> requests.append(request, timeout()))
                        .peer(ForwardServiceGrpc.getForwardListOffsetsMethod(), requests::listOffsets)
                        .peer(ForwardServiceGrpc.getForwardDeleteRecordsMethod(), requests::deleteRecords)
                        .stream(
                                ForwardServiceGrpc.getForwardReadMethod(),
                                ServerCalls.asyncUnaryCall((request, observer) -> {
                                    ReadSession reads = requests.reads(timeout());
                                    ((ServerCallStreamObserver<ForwardReadResponse>) observer)
                                            .setOnCloseHandler(reads::close);
                                    Replies.send(requests.read(reads, request), observer, calls, reads::close);
                                }));
    }

    public static BindableService ofPubSub(DataPlane plane) {
        PubSubLeader leader = new PubSubLeader(plane);
        Executor calls = plane.resources().calls();
        return new ServiceBinder(PubSubForwardServiceGrpc.getServiceDescriptor(), calls)
                        .peer(
                                PubSubForwardServiceGrpc.getForwardPublishMethod(),
                                request -> leader.publish(request, timeout()))
                        .stream(
                                PubSubForwardServiceGrpc.getForwardConsumeMethod(),
                                ServerCalls.asyncUnaryCall((request, observer) -> {
                                    ReadSession reads = leader.reads();
                                    ((ServerCallStreamObserver<ForwardConsumeResponse>) observer)
                                            .setOnCloseHandler(reads::close);
                                    Replies.send(
                                            leader.consume(reads, request, timeout()), observer, calls, reads::close);
                                }));
    }

    private static Duration timeout() {
        Deadline deadline = Context.current().getDeadline();
        return deadline == null
                ? Caller.DEFAULT_TIMEOUT
                : Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS));
    }
}
