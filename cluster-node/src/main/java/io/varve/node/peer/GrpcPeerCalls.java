// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.PeerCalls;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.CertificateServiceGrpc;
import io.varve.proto.internal.v1.ForwardServiceGrpc;
import io.varve.proto.internal.v1.InspectionServiceGrpc;
import io.varve.proto.internal.v1.OwnerTokenServiceGrpc;
import io.varve.proto.internal.v1.RefusalServiceGrpc;
import io.varve.proto.internal.v1.ReplicaServiceGrpc;
import io.varve.proto.internal.v1.SampleServiceGrpc;
import io.varve.proto.internal.v1.SettingsServiceGrpc;
import io.varve.proto.internal.v1.VoteServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/** {@link PeerCalls} over the peer port. <i>Thread-safe.</i> */
public final class GrpcPeerCalls implements PeerCalls {
    /** The services that belong to no feature. */
    private static final List<ServiceDescriptor> SERVICES = List.of(
            ForwardServiceGrpc.getServiceDescriptor(),
            InspectionServiceGrpc.getServiceDescriptor(),
            ReplicaServiceGrpc.getServiceDescriptor(),
            SampleServiceGrpc.getServiceDescriptor(),
            SettingsServiceGrpc.getServiceDescriptor(),
            RefusalServiceGrpc.getServiceDescriptor(),
            CertificateServiceGrpc.getServiceDescriptor(),
            OwnerTokenServiceGrpc.getServiceDescriptor(),
            ForwardGrpcService.CONDITIONAL_APPENDS,
            VoteServiceGrpc.getServiceDescriptor());

    private record Method(
            MethodDescriptor<?, ?> descriptor, IntFunction<? extends Optional<? extends Channel>> channels) {}

    private final Map<Class<?>, Method> methods = new ConcurrentHashMap<>();

    private final int self;
    private final IntFunction<? extends Optional<? extends Channel>> channels;

    /** @param channels by node id; empty if the node's address is unknown */
    public GrpcPeerCalls(int self, IntFunction<? extends Optional<? extends Channel>> channels) {
        this.self = self;
        this.channels = channels;
        SERVICES.forEach(this::add);
    }

    /** Makes the methods of a service callable. The type of a request selects its method, so no two methods may share one. */
    public void add(ServiceDescriptor service) {
        add(service, channels);
    }

    /** As above, for a service whose calls must not share a connection with heartbeats. */
    public void add(ServiceDescriptor service, IntFunction<? extends Optional<? extends Channel>> ownChannels) {
        for (MethodDescriptor<?, ?> method : service.getMethods()) {
            Class<?> request =
                    ((MethodDescriptor.ReflectableMarshaller<?>) method.getRequestMarshaller()).getMessageClass();
            if (methods.putIfAbsent(request, new Method(method, ownChannels)) != null) {
                throw new IllegalArgumentException("two peer methods take a " + request.getSimpleName());
            }
        }
    }

    @Override
    public int self() {
        return self;
    }

    @Override
    @SuppressWarnings("unchecked") // The method was found by the request's class.
    public <R extends Message> CompletableFuture<R> call(
            int nodeId, Message request, Class<R> responseType, Duration timeout) {
        Method found = Objects.requireNonNull(methods.get(request.getClass()));
        Optional<? extends Channel> channel = found.channels().apply(nodeId);
        if (channel.isEmpty()) {
            return CompletableFuture.failedFuture(new Unreachable("its address is not known", null));
        }
        var method = (MethodDescriptor<Message, R>) found.descriptor();
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
        CompletableFuture<R> response = new CompletableFuture<>();
        var unused = UnaryCall.send(channel.get(), method, options, request).whenComplete((value, failure) -> {
            if (failure == null) {
                response.complete(value);
            } else {
                response.completeExceptionally(ErrorReasons.fromThrowable(failure)
                        .<RuntimeException>map(BrokerException::new)
                        .orElseGet(() -> unreachable(failure)));
            }
        });
        return response;
    }

    /** A node without the method has not acted on the request, so any request may be retried. */
    private static Unreachable unreachable(Throwable failure) {
        return Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
                ? new Unreachable("it is still starting, or runs an older release", null)
                : new Unreachable(String.valueOf(failure.getMessage()), failure);
    }
}
