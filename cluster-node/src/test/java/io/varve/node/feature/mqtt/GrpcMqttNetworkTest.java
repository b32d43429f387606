// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.mqtt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.MqttFrame;
import io.varve.proto.internal.v1.ShardBatch;
import io.varve.proto.v1.MqttMessage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GrpcMqttNetworkTest {
    private final Queue<Long> received = new ConcurrentLinkedQueue<>();
    private volatile boolean isStalled;
    private Server server;
    private ManagedChannel channel;
    private GrpcMqttNetwork network;

    @BeforeEach
    void start() throws IOException {
        var service = new MqttLinkGrpcService((frame, handled) -> {
            received.add(frame.getIncarnation());
            if (!isStalled) {
                handled.run();
            }
        });
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(service)
                .build()
                .start();
        channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                .usePlaintext()
                .build();
        network = new GrpcMqttNetwork(node -> Optional.of(channel), () -> 4 << 20);
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    @Test
    void shouldDeliverFramesInOrder() {
        List<Long> numbers = LongStream.range(0, 200).boxed().toList();

        numbers.forEach(number -> send(number, 1000));

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(received).containsExactlyElementsOf(numbers));
    }

    @Test
    void shouldKeepAStreamWhoseQueueHasOneLargeMessageForManyShards() {
        var message = MqttMessage.newBuilder()
                .setPayload(ByteString.copyFrom(new byte[2_000_000]))
                .build();
        var frame = MqttFrame.newBuilder()
                .addMessages(LinkMessage.newBuilder()
                        .setShard(ShardBatch.newBuilder().addMessages(message)))
                .build();

        for (int round = 0; round < 3; round++) {
            received.clear();
            for (int shard = 0; shard < 16; shard++) {
                network.send(2, frame);
            }
            await().atMost(Duration.ofMinutes(1)).until(() -> received.size() == 16);
        }
    }

    @Test
    void shouldDropTheQueueOfAStalledStreamAndOpenAnother() {
        isStalled = true;
        AtomicLong next = new AtomicLong();

        // The receiver takes 16 frames of each stream.
        await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(5)).until(() -> {
            send(next.getAndIncrement(), 256 << 10);
            return received.size() > 16;
        });

        List<Long> arrived = List.copyOf(received);
        assertThat(arrived).doesNotHaveDuplicates().anyMatch(number -> number >= arrived.size());
    }

    private void send(long number, int bytes) {
        network.send(
                2,
                MqttFrame.newBuilder()
                        .setIncarnation(number)
                        .addMessages(LinkMessage.newBuilder()
                                .setResponse(LinkResponse.newBuilder().setWhy("x".repeat(bytes))))
                        .build());
    }
}
