// SPDX-License-Identifier: Apache-2.0
package io.varve.it.security;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.varve.transport.ChannelFactory;
import io.varve.transport.ChannelSettings;
import io.varve.transport.ClientTrust;
import io.varve.transport.EventLoops;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Calls any method by its name, as a tool does that knows nothing of Varve. Confined to one thread. */
final class RawCalls implements AutoCloseable {

    private final EventLoops loops = EventLoops.open("raw", 1);
    private final ManagedChannel channel;

    /** @param first the first answer; empty if the call ended before one */
    record Answer(Status status, ByteString first) {}

    RawCalls(int port, @Nullable ClientTrust trust) {
        channel = new ChannelFactory(loops, ChannelSettings.forMessagesUpTo(1 << 20, "raw"), trust)
                .create("127.0.0.1", port);
    }

    /** @param authorization empty for none */
    Answer call(String method, String authorization, Message request) throws Exception {
        // Empty keeps the fields that it does not know, which are all.
        var any = ProtoUtils.marshaller(Empty.getDefaultInstance());
        var call = channel.newCall(
                MethodDescriptor.newBuilder(any, any)
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .setFullMethodName(method)
                        .build(),
                CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS));
        Metadata headers = new Metadata();
        if (!authorization.isEmpty()) {
            headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), authorization);
        }
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(Empty message) {
                        answer.complete(new Answer(Status.OK, message.toByteString()));
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        answer.complete(new Answer(status, ByteString.EMPTY));
                    }
                },
                headers);
        call.request(1);
        call.sendMessage(Empty.parseFrom(request.toByteString()));
        call.halfClose();
        try {
            return answer.get();
        } finally {
            call.cancel("enough", null);
        }
    }

    @Override
    public void close() throws InterruptedException {
        channel.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
        loops.close();
    }
}
