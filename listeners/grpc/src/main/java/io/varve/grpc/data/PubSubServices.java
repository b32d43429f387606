// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.varve.broker.Broker;
import io.varve.broker.pubsub.ConsumeSession;
import io.varve.broker.pubsub.PubSub;
import io.varve.broker.security.Caller;
import io.varve.grpc.call.CallContext;
import io.varve.grpc.call.Replies;
import io.varve.grpc.call.ServiceBinder;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PubSubServiceGrpc;
import io.varve.proto.v1.PublishRequest;
import io.varve.proto.v1.PublishResponse;
import io.varve.transport.GrpcConnections;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * {@code PubSubService} of {@code varve.v1}. The broker runs outside the call's context, because gRPC would otherwise cancel the node's own calls
 * together with the client's, among them a member's last commit. <i>Thread-safe.</i>
 */
public final class PubSubServices implements BindableService, AutoCloseable {
    private final PubSub pubSub;
    private final Executor calls;
    private final Set<ConsumeSession> sessions = ConcurrentHashMap.newKeySet();

    public PubSubServices(Broker broker) {
        this.pubSub = broker.pubSub();
        this.calls = broker.data().resources().calls();
    }

    @Override
    public ServerServiceDefinition bindService() {
        var generated = PubSubServiceGrpc.getPublishMethod();
        var publish = generated.toBuilder(new PublishRequestMarshaller(), generated.getResponseMarshaller())
                .build();
        return new ServiceBinder(PubSubServiceGrpc.getServiceDescriptor(), publish, calls)
                .async(PubSubServiceGrpc.getOpenPublisherMethod(), pubSub::openPublisher).stream(
                                publish, ServerCalls.asyncUnaryCall(this::publish))
                        .stream(PubSubServiceGrpc.getConsumeMethod(), (call, headers) -> new ConsumeStream(call))
                        .bindService();
    }

    private void publish(PublishRequest request, StreamObserver<PublishResponse> observer) {
        Caller caller = CallContext.caller();
        Context.ROOT.run(() -> {
            CompletableFuture<PublishResponse> response = pubSub.publish(caller, request);
            Replies.send(
                    response,
                    observer,
                    calls,
                    () -> response.completeExceptionally(Status.CANCELLED.asRuntimeException()));
        });
    }

    /** Ends all streams with UNAVAILABLE, after their members have committed and left. */
    @Override
    public void close() {
        Error error = ErrorReasons.error(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, "the node is shutting down");
        sessions.forEach(session -> session.finish(error));
    }

    /** gRPC runs the listener's methods one at a time, and the session those of the client. */
    private final class ConsumeStream extends ServerCall.Listener<ConsumeRequest> implements ConsumeSession.Client {
        private final ServerCall<ConsumeRequest, ConsumeResponse> call;
        private final Caller caller = CallContext.caller();
        private @Nullable ConsumeSession session;
        private boolean hasSentHeaders;

        ConsumeStream(ServerCall<ConsumeRequest, ConsumeResponse> call) {
            this.call = call;
            call.setOnReadyThreshold(1); // The call is then ready only while it holds no memory.
            call.request(1);
        }

        @Override
        public void onMessage(ConsumeRequest request) {
            Context.ROOT.run(() -> {
                if (session == null) {
                    session = pubSub.consume(caller, request, this);
                    sessions.add(session);
                } else {
                    session.request(request);
                }
            });
            call.request(1);
        }

        @Override
        public void onReady() {
            if (session != null) {
                Context.ROOT.run(session::flushed);
            }
        }

        @Override
        public void onHalfClose() {
            if (session == null) {
                end(null);
            } else {
                session.finish(null);
            }
        }

        @Override
        public void onCancel() {
            onComplete();
        }

        @Override
        public void onComplete() {
            if (session != null) {
                sessions.remove(session);
                session.close();
            }
        }

        /** gRPC's retry policy applies until the headers are sent, so it covers a failure to join. */
        @Override
        public void send(ConsumeResponse response) {
            if (!hasSentHeaders) {
                hasSentHeaders = true;
                call.sendHeaders(new Metadata());
            }
            call.sendMessage(response);
        }

        @Override
        public boolean isFlushed() {
            return call.isReady();
        }

        @Override
        public void end(@Nullable Error error) {
            if (error == null) {
                call.close(Status.OK, new Metadata());
            } else {
                Replies.close(call, error);
            }
        }

        @Override
        public void disconnect(String why) {
            GrpcConnections.close(call, why);
        }
    }
}
