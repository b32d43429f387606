// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.ProduceRequest;
import io.varve.proto.v1.ProduceServiceGrpc;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class GrpcConnectionsTest {
    private static final int STREAMS = 48;

    private final CompletableFuture<Channel> accepted = new CompletableFuture<>();

    /** A client's heartbeats and pings share the connection with its producers, which may have to wait for a long time. */
    @Test
    void shouldServeOtherCallsOfAConnectionWithMuchUnreadData() throws Exception {
        var produce = ProduceServiceGrpc.getProduceMethod();
        var subscribe = ConsumeServiceGrpc.getSubscribeMethod();
        var neverReads = Loopback.service(produce, (call, headers) -> {
            accepted.complete(call.getAttributes().get(GrpcConnections.CHANNEL));
            return new ServerCall.Listener<>() {};
        });
        var responds = Loopback.service(subscribe, (call, headers) -> {
            call.close(Status.OK, new Metadata());
            return new ServerCall.Listener<>() {};
        });
        var batch = ProduceRequest.newBuilder()
                .setBatch(ByteString.copyFrom(new byte[Loopback.LIMIT]))
                .build();
        try (Loopback loopback = new Loopback(true, neverReads, responds)) {
            for (int i = 0; i < STREAMS; i++) {
                var call = loopback.channel.newCall(produce, CallOptions.DEFAULT);
                loopback.start(call);
                call.sendMessage(batch);
            }
            awaitUnreadBytesAbove(GrpcConnections.UNREAD_BYTES_MAX);

            var other = loopback.start(loopback.channel.newCall(subscribe, CallOptions.DEFAULT));

            assertThat(Status.fromThrowable(other.end()).getCode()).isEqualTo(Status.Code.OK);
            awaitUnreadBytesAbove((long) STREAMS * Loopback.LIMIT);
        }
    }

    private void awaitUnreadBytesAbove(long bytes) {
        Callable<Long> onEventLoop =
                () -> accepted.get().eventLoop().submit(this::unreadBytes).get();
        await().atMost(Duration.ofMinutes(1)).until(onEventLoop, unread -> unread > bytes);
    }

    private long unreadBytes() throws Exception {
        Http2Connection http2 =
                accepted.get().pipeline().get(Http2ConnectionHandler.class).connection();
        AtomicLong total = new AtomicLong();
        http2.forEachActiveStream(stream -> {
            total.addAndGet(http2.local().flowController().unconsumedBytes(stream));
            return true;
        });
        return total.get();
    }
}
