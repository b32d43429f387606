// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCall.Listener;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import io.varve.kafka.port.Origin;
import io.varve.metadata.access.Asker;
import io.varve.node.access.AccessControl;
import io.varve.node.access.Authenticator;
import io.varve.node.access.LateListener;
import io.varve.node.access.Proof;
import io.varve.node.access.Rights;
import io.varve.node.api.MethodAuthorizations.Need;
import io.varve.node.config.ListenerConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Every public call passes here: it is found out who calls, the call gets its {@link RequestContext}, is checked against what its method
 * declares, and an exception that escapes its handler becomes an error with an id that is in the log. <i>Thread-safe.</i>
 */
public final class CallInterceptor implements ServerInterceptor {

    private static final Metadata.Key<String> CLIENT_ID =
            Metadata.Key.of("x-client-id", Metadata.ASCII_STRING_MARSHALLER);

    public static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    private final ListenerConfig listener;
    private final Gate gate;
    private final MethodAuthorizations authorizations;
    private final CallObserver observer;

    /**
     * Who is let in, and to what.
     *
     * @param authenticator finds out who calls
     * @param unchecked counts calls whose handler was to ask for the rights, and did not
     */
    public record Gate(Authenticator authenticator, AccessControl control, LongAdder unchecked) {}

    /** Throws IllegalStateException if a method of these services declares no authorization. */
    public CallInterceptor(
            ListenerConfig listener, Gate gate, List<ServiceDescriptor> services, CallObserver observer) {
        this.observer = observer;
        this.listener = listener;
        this.gate = gate;
        this.authorizations = new MethodAuthorizations(services);
    }

    @Override
    public <ReqT, RespT> Listener<ReqT> interceptCall(
            ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        Optional<Need> need = authorizations.of(call.getMethodDescriptor().getFullMethodName());
        if (need.isEmpty()) {
            call.close(Status.UNIMPLEMENTED.withDescription("no method of this name"), new Metadata());
            return new Listener<>() {};
        }
        InetAddress from = address(call);
        boolean isLocal = from.isLoopbackAddress()
                || (call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR) instanceof InetSocketAddress here
                        && from.equals(here.getAddress()));
        CompletableFuture<Proof> principal = need.get().isOpen()
                ? CompletableFuture.completedFuture(Proof.of(Asker.ANONYMOUS))
                : gate.authenticator()
                        .prove(
                                headers.get(AUTHORIZATION),
                                new Authenticator.Way(
                                        origin(call),
                                        isLocal,
                                        call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION),
                                        listener.mustLogIn()));
        Context context = Context.current();
        if (principal.isDone()) {
            return begin(call, headers, next, context, need.get(), principal);
        }
        // Streams live on the event loop that they have come in on.
        EventExecutor loop = ThreadExecutorMap.currentExecutor();
        LateListener<ReqT> late = new LateListener<>();
        Runnable start = () -> late.begin(() -> begin(call, headers, next, context, need.get(), principal));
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
            Need need,
            CompletableFuture<Proof> principal) {
        Rights rights;
        Runnable uncount;
        try {
            rights = Rights.of(gate.control(), principal.join(), origin(call))
                    .during(String.valueOf(call.getMethodDescriptor().getBareMethodName()));
            need.checkCall(rights);
            uncount = gate.control().calls().count(rights.who().principal());
        } catch (RuntimeException refusal) {
            close(call, ApiErrors.toStatus(refusal));
            return new Listener<>() {};
        }
        Deadline deadline = context.getDeadline();
        RequestContext request = new RequestContext(
                listener.name(),
                Objects.requireNonNullElse(headers.get(CLIENT_ID), ""),
                address(call),
                deadline == null
                        ? Deadline.after(RequestContext.DEFAULT_DEADLINE.toNanos(), TimeUnit.NANOSECONDS)
                        : deadline);
        AdmittedCall<ReqT, RespT> admitted =
                new AdmittedCall<>(new ObservedCall<>(call, observer), need, rights, gate.unchecked());
        // The context ends with the call, however that ends.
        Runnable unwatch = admitted.watch();
        context.addListener(
                ended -> {
                    uncount.run();
                    unwatch.run();
                },
                Runnable::run);
        return admitted.guarding(Contexts.interceptCall(
                context.withValues(RequestContext.KEY, request, Rights.KEY, rights), admitted, headers, next));
    }

    private Origin origin(ServerCall<?, ?> call) {
        return new Origin(listener.name(), address(call).getHostAddress());
    }

    static void close(ServerCall<?, ?> call, StatusRuntimeException why) {
        Metadata trailers = why.getTrailers();
        call.close(why.getStatus(), trailers == null ? new Metadata() : trailers);
    }

    /** Of a transport without addresses, as tests have it: the machine itself. */
    private static InetAddress address(ServerCall<?, ?> call) {
        return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress from
                ? from.getAddress()
                : InetAddress.getLoopbackAddress();
    }
}
