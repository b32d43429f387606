// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.call;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCall.Listener;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.netty.channel.Channel;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.Caller;
import io.varve.broker.security.Origin;
import io.varve.broker.security.RequestAuthorization;
import io.varve.proto.v1.Scope;
import io.varve.transport.GrpcConnections;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates every public call and gives it its {@link CallContext}. The broker authorizes the call. An exception that escapes a
 * handler becomes an error with an id that is also in the log. <i>Thread-safe.</i>
 */
public final class CallInterceptor implements ServerInterceptor {

    private static final Metadata.Key<String> CLIENT_ID =
            Metadata.Key.of("x-client-id", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<String> USER_AGENT =
            Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);
    public static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    private final ListenerPolicy listener;
    private final Authentication authentication;
    private final LongAdder unchecked;
    private final Map<String, Scope> scopes = new HashMap<>(); // by full method name
    private final CallObserver observer;

    /** Throws IllegalStateException if a method of these services declares no authorization. */
    public CallInterceptor(
            ListenerPolicy listener,
            Authentication authentication,
            LongAdder unchecked,
            List<ServerServiceDefinition> services,
            CallObserver observer) {
        this.observer = observer;
        this.listener = listener;
        this.authentication = authentication;
        this.unchecked = unchecked;
        services.stream()
                .flatMap(service -> service.getServiceDescriptor().getMethods().stream())
                .forEach(method -> scopes.put(method.getFullMethodName(), declaredScope(method)));
    }

    private static Scope declaredScope(MethodDescriptor<?, ?> method) {
        if (method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema) {
            return RequestAuthorization.of(schema.getMethodDescriptor().getInputType())
                    .scope();
        }
        throw new IllegalStateException("method " + method.getFullMethodName() + " declares no authorization");
    }

    /** gRPC's health service is open to all, and its reflection needs only a login. Returns null for an unknown method. */
    private @Nullable Scope scopeOf(String method) {
        if (method.startsWith("grpc.")) {
            return method.startsWith("grpc.health.") ? Scope.SCOPE_OPEN : Scope.SCOPE_KNOWN;
        }
        return scopes.get(method);
    }

    @Override
    public <ReqT, RespT> Listener<ReqT> interceptCall(
            ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        Scope scope = scopeOf(call.getMethodDescriptor().getFullMethodName());
        if (scope == null) {
            call.close(Status.UNIMPLEMENTED.withDescription("there is no method with this name"), new Metadata());
            return new Listener<>() {};
        }
        InetAddress from = address(call);
        boolean isLocal = from.isLoopbackAddress()
                || (call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR) instanceof InetSocketAddress here
                        && from.equals(here.getAddress()));
        CompletableFuture<Caller> principal = scope == Scope.SCOPE_OPEN
                ? CompletableFuture.completedFuture(authentication.anonymous(origin(call)))
                : authentication.byHeader(
                        headers.get(AUTHORIZATION),
                        new Authentication.HttpConnection(
                                origin(call),
                                isLocal,
                                call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION),
                                listener.requiresLogin()));
        Context context = Context.current();
        if (principal.isDone()) {
            return begin(call, headers, next, context, scope, principal);
        }
        // Streams live on the event loop that they have come in on.
        EventExecutor loop = ThreadExecutorMap.currentExecutor();
        DeferredListener<ReqT> late = new DeferredListener<>();
        Runnable start = () -> late.begin(() -> begin(call, headers, next, context, scope, principal));
        var unused = loop == null
                ? principal.whenComplete((who, failure) -> start.run())
                : principal.whenCompleteAsync((who, failure) -> start.run(), loop);
        return late;
    }

    /** @param principal known by now, or why not */
    private <ReqT, RespT> Listener<ReqT> begin(
            ServerCall<ReqT, RespT> call,
            Metadata headers,
            ServerCallHandler<ReqT, RespT> next,
            Context context,
            Scope scope,
            CompletableFuture<Caller> principal) {
        Caller caller;
        Runnable uncount;
        try {
            Deadline deadline = context.getDeadline();
            caller = principal
                    .join()
                    .during(
                            String.valueOf(call.getMethodDescriptor().getBareMethodName()),
                            Objects.requireNonNullElse(headers.get(CLIENT_ID), ""),
                            deadline == null
                                    ? Caller.DEFAULT_TIMEOUT
                                    : Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS)));

            uncount = caller.openCall();
            Channel channel = GrpcConnections.channel(call);
            if (channel != null && scope != Scope.SCOPE_OPEN) {
                caller.listedIn(
                        authentication.clients().of(channel, "grpc"),
                        Objects.requireNonNullElse(headers.get(USER_AGENT), ""));
            }
        } catch (RuntimeException refusal) {
            Replies.close(call, Replies.status(refusal));
            return new Listener<>() {};
        }
        AuthenticatedCall<ReqT, RespT> admitted =
                new AuthenticatedCall<>(new ObservedCall<>(call, observer), scope, caller, unchecked);
        // The context ends with the call, however that ends.
        Runnable unwatch = admitted.watch();
        context.addListener(
                ended -> {
                    uncount.run();
                    unwatch.run();
                },
                Runnable::run);
        return admitted.guarding(
                Contexts.interceptCall(context.withValue(CallContext.KEY, caller), admitted, headers, next));
    }

    private Origin origin(ServerCall<?, ?> call) {
        return new Origin(listener.name(), address(call));
    }

    /** Of a transport without addresses, as tests have it: the machine itself. */
    private static InetAddress address(ServerCall<?, ?> call) {
        return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress from
                ? from.getAddress()
                : InetAddress.getLoopbackAddress();
    }
}
