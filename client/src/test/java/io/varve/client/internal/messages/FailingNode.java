// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import com.google.protobuf.Empty;
import io.grpc.Context;
import io.grpc.HandlerRegistry;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerMethodDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A node that fails the first attempt of any RPC with an unknown outcome, and refuses the second. */
final class FailingNode extends HandlerRegistry implements AutoCloseable {
    private final List<Attempt> attempts = new CopyOnWriteArrayList<>();
    private final Server server;

    record Attempt(long secondsLeft) {}

    FailingNode() throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .fallbackHandlerRegistry(this)
                .build()
                .start();
    }

    String address() {
        return "127.0.0.1:" + server.getPort();
    }

    /** Waits until the call has failed. Only one call may be in flight. */
    List<Attempt> attemptsOf(CompletableFuture<?> call) {
        call.handle((response, failure) -> true).join();
        List<Attempt> made = List.copyOf(attempts);
        attempts.clear();
        return made;
    }

    @Override
    public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
        var anyMessage = ProtoUtils.marshaller(Empty.getDefaultInstance());
        var method = MethodDescriptor.newBuilder(anyMessage, anyMessage)
                .setFullMethodName(name)
                .setType(MethodDescriptor.MethodType.UNARY)
                .build();
        return ServerMethodDefinition.create(
                method, ServerCalls.asyncUnaryCall((request, reply) -> answer(name, reply)));
    }

    private void answer(String method, StreamObserver<Empty> reply) {
        if (method.endsWith("/GetMetadata")) { // The client looks for a live node before it sends a change.
            reply.onNext(Empty.getDefaultInstance());
            reply.onCompleted();
            return;
        }
        ErrorReason reason = attempts.isEmpty()
                ? ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE
                : ErrorReason.ERROR_REASON_INVALID_REQUEST;
        attempts.add(new Attempt(Context.current().getDeadline().timeRemaining(TimeUnit.SECONDS)));
        reply.onError(ErrorReasons.toStatus(
                ErrorReasons.error(reason, "failed", "", Outcome.OUTCOME_INDETERMINATE, Map.of())));
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
