// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.call;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.varve.broker.admin.Authorized;
import io.varve.broker.security.Caller;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Binds the methods of one gRPC service to functions. {@link #bindService} fails unless every method is bound. */
public final class ServiceBinder implements BindableService {

    private final ServerServiceDefinition.Builder service;
    private final Executor replies;

    /** @param replies encodes the responses of futures, which may complete on a thread that must not do that */
    public ServiceBinder(ServiceDescriptor descriptor, Executor replies) {
        this.service = ServerServiceDefinition.builder(descriptor);
        this.replies = replies;
    }

    /** For a service with a bulk method, which has its own marshallers and replaces the generated method of its name. */
    public ServiceBinder(ServiceDescriptor generated, MethodDescriptor<?, ?> bulk, Executor replies) {
        this(replacing(generated, bulk), replies);
    }

    private static ServiceDescriptor replacing(ServiceDescriptor generated, MethodDescriptor<?, ?> bulk) {
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(generated.getName()).setSchemaDescriptor(generated.getSchemaDescriptor());
        for (MethodDescriptor<?, ?> method : generated.getMethods()) {
            descriptor.addMethod(method.getFullMethodName().equals(bulk.getFullMethodName()) ? bulk : method);
        }
        return descriptor.build();
    }

    /** Binds a public method to an operation that returns its response. */
    public <Q, A> ServiceBinder sync(MethodDescriptor<Q, A> method, BiFunction<Caller, Q, A> operation) {
        return stream(method, ServerCalls.asyncUnaryCall((request, observer) -> {
            observer.onNext(operation.apply(CallContext.caller(), request));
            observer.onCompleted();
        }));
    }

    /** Binds a public method to an operation that returns a future. The call fails when the caller's time is up. */
    public <Q, A> ServiceBinder async(
            MethodDescriptor<Q, A> method, BiFunction<Caller, Q, CompletableFuture<A>> operation) {
        return untimed(
                method,
                (caller, request) -> operation
                        .apply(caller, request)
                        .orTimeout(caller.timeLeft().toNanos(), TimeUnit.NANOSECONDS));
    }

    /** As {@link #async}, for a query that may work for long. Its future also fails when the client cancels the call. */
    public <Q, A> ServiceBinder cancellable(
            MethodDescriptor<Q, A> method, BiFunction<Caller, Q, CompletableFuture<A>> query) {
        return stream(method, ServerCalls.asyncUnaryCall((request, observer) -> {
            Caller caller = CallContext.caller();
            CompletableFuture<A> response =
                    query.apply(caller, request).orTimeout(caller.timeLeft().toNanos(), TimeUnit.NANOSECONDS);
            Replies.send(
                    response,
                    observer,
                    replies,
                    () -> response.completeExceptionally(Status.CANCELLED.asRuntimeException()));
        }));
    }

    /** As {@link #async}, but only the operation decides when the call fails. */
    public <Q, A> ServiceBinder untimed(
            MethodDescriptor<Q, A> method, BiFunction<Caller, Q, CompletableFuture<A>> operation) {
        return peer(method, request -> operation.apply(CallContext.caller(), request));
    }

    /** Binds a public method to an operation that is authorized before it gets the request. */
    public <Q, A> ServiceBinder authorized(
            MethodDescriptor<Q, A> method, Function<Caller, Authorized<Q, A>> operation) {
        return async(method, (caller, request) -> operation.apply(caller).submit(request));
    }

    /** Binds a method that has no {@link Caller}. */
    public <Q, A> ServiceBinder peer(MethodDescriptor<Q, A> method, Function<Q, CompletableFuture<A>> operation) {
        return stream(
                method,
                ServerCalls.asyncUnaryCall(
                        (request, observer) -> Replies.send(operation.apply(request), observer, replies, () -> {})));
    }

    public <Q, A> ServiceBinder stream(MethodDescriptor<Q, A> method, ServerCallHandler<Q, A> handler) {
        service.addMethod(method, handler);
        return this;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return service.build();
    }
}
