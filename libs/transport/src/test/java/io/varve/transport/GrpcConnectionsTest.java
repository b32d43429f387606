// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.ProduceRequest;
import io.varve.proto.v1.ProduceServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToIntBiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class GrpcConnectionsTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final ProduceRequest BATCH = ProduceRequest.newBuilder()
            .setBatch(ByteString.copyFrom(new byte[Loopback.LIMIT]))
            .build();

    private final List<ServerCall<?, ?>> waiting = new CopyOnWriteArrayList<>();
    private final AtomicInteger received = new AtomicInteger();
    private final Loopback loopback = new Loopback(
            true,
            Loopback.service(ProduceServiceGrpc.getProduceMethod(), (call, headers) -> {
                waiting.add(call);
                return new ServerCall.Listener<>() {
                    @Override
                    public void onMessage(ProduceRequest batch) {
                        received.incrementAndGet();
                    }
                };
            }),
            Loopback.service(ConsumeServiceGrpc.getSubscribeMethod(), (call, headers) -> {
                call.close(Status.OK, new Metadata());
                return new ServerCall.Listener<>() {};
            }));

    GrpcConnectionsTest() throws Exception {}

    @AfterEach
    void close() {
        loopback.close();
    }

    /** A client's heartbeats and pings share the connection with its producers, which may have to wait for a long time. */
    @Test
    void shouldServeOtherCallsOfAConnectionWithMuchUnreadData() {
        send(24, 1);
        await().atMost(MINUTE).until(() -> unreadBytes() > 24L * Loopback.LIMIT);

        var other =
                loopback.start(loopback.channel.newCall(ConsumeServiceGrpc.getSubscribeMethod(), CallOptions.DEFAULT));

        assertThat(Status.fromThrowable(other.end()).getCode()).isEqualTo(Status.Code.OK);
    }

    @Test
    void shouldShrinkTheWindowsOfWaitingStreamsUntilTheyAreRead() throws Exception {
        send(5, 24);
        await().atMost(MINUTE)
                .until(() -> sumOfStreams(Http2LocalFlowController::initialWindowSize)
                        == 5L * GrpcConnections.SMALL_WINDOW_BYTES);

        readAll(5 * 24);

        assertThat(sumOfStreams(Http2LocalFlowController::initialWindowSize)).isEqualTo(5 * (4L << 20));
    }

    @Test
    void shouldStopReadingAtTheLimitUntilTheStreamsCatchUp() throws Exception {
        send(32, 3);
        await().atMost(MINUTE).until(() -> unreadBytes() > GrpcConnections.UNREAD_BYTES_MAX);

        await().atMost(MINUTE)
                .during(Duration.ofMillis(500))
                .until(() -> unreadBytes() < GrpcConnections.UNREAD_BYTES_MAX + Loopback.LIMIT);

        readAll(32 * 3);
    }

    private void send(int streams, int batches) {
        List<ClientCall<ProduceRequest, ?>> calls = new ArrayList<>();
        for (int i = 0; i < streams; i++) {
            calls.add(loopback.channel.newCall(ProduceServiceGrpc.getProduceMethod(), CallOptions.DEFAULT));
            loopback.start(calls.get(i));
        }
        await().atMost(MINUTE).until(() -> waiting.size() == streams);
        for (int i = 0; i < batches; i++) {
            calls.forEach(call -> call.sendMessage(BATCH));
        }
    }

    private void readAll(int batches) {
        waiting.forEach(call -> call.request(batches));
        await().atMost(MINUTE).until(() -> received.get() == batches);
    }

    private long unreadBytes() throws Exception {
        return sumOfStreams(Http2LocalFlowController::unconsumedBytes);
    }

    private long sumOfStreams(ToIntBiFunction<Http2LocalFlowController, Http2Stream> bytes) throws Exception {
        Channel channel = waiting.get(0).getAttributes().get(GrpcConnections.CHANNEL);
        Http2Connection http2 =
                channel.pipeline().get(Http2ConnectionHandler.class).connection();
        AtomicLong total = new AtomicLong();
        channel.eventLoop()
                .submit(() -> http2.forEachActiveStream(stream -> {
                    total.addAndGet(bytes.applyAsInt(http2.local().flowController(), stream));
                    return true;
                }))
                .get();
        return total.get();
    }
}
