// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Turns a unary gRPC call into a future, which completes on an event loop. <i>Thread-safe.</i> */
public final class UnaryCall<R> implements StreamObserver<R> {
    private final CompletableFuture<R> response = new CompletableFuture<>();

    private UnaryCall() {}

    public static <Q, R> CompletableFuture<R> send(
            Channel channel, MethodDescriptor<Q, R> method, CallOptions options, Q request) {
        UnaryCall<R> call = new UnaryCall<>();
        ClientCalls.asyncUnaryCall(channel.newCall(method, options), request, call);
        return call.response;
    }

    @Override
    public void onNext(R value) {
        response.complete(value);
    }

    @Override
    public void onError(Throwable failure) {
        response.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
        if (!response.isDone()) {
            onError(new IllegalStateException("it ended the call without a response"));
        }
    }
}
