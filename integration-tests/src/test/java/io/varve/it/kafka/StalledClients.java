// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.varve.kafka.fixture.RecordRequests;
import io.varve.kafka.fixture.TestConnection;
import io.varve.proto.Uuids;
import io.varve.proto.v1.AddPartition;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.transport.ChannelFactory;
import io.varve.transport.ChannelSettings;
import io.varve.transport.EventLoops;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;

/** Connections to one node that hold on to whatever it gives them. Confined to one thread. */
final class StalledClients implements AutoCloseable {
    private static final short FETCH_VERSION = 12;
    private static final int WINDOW_BYTES = 64 << 10;
    private static final byte[] HTTP2_OPENING =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.ISO_8859_1);

    private final int kafkaPort;
    private final int grpcPort;
    private final EventLoops loops = EventLoops.open("stalled", 1);
    private final List<AutoCloseable> open = new ArrayList<>();

    StalledClients(int kafkaPort, int grpcPort) {
        this.kafkaPort = kafkaPort;
        this.grpcPort = grpcPort;
    }

    /** Asks for all partitions from the beginning, more often than a socket can buffer, and reads nothing. */
    void addKafkaConsumer(String topic, int partitions) throws IOException {
        FetchRequestData request = RecordRequests.fetch(topic, 0)
                .setMaxBytes(50 << 20)
                .setMinBytes(partitions << 19)
                .setMaxWaitMs(500);
        request.topics()
                .get(0)
                .setPartitions(IntStream.range(0, partitions)
                        .mapToObj(partition ->
                                new FetchPartition().setPartition(partition).setPartitionMaxBytes(1 << 20))
                        .toList());
        TestConnection connection = new TestConnection(kafkaPort);
        open.add(connection);
        for (int i = 0; i < 20; i++) {
            connection.send(FETCH_VERSION, FETCH_VERSION, request);
        }
    }

    /** Grants unlimited credit for all partitions, and reads nothing. */
    void addGrpcConsumer(UUID topic, int partitions) {
        Duration minute = Duration.ofMinutes(1);
        ManagedChannel channel = new ChannelFactory(
                        loops, new ChannelSettings(4 << 20, WINDOW_BYTES, minute, minute, minute, "stalled"))
                .create("127.0.0.1", grpcPort);
        open.add(channel::shutdownNow);
        var call = channel.newCall(ConsumeServiceGrpc.getSubscribeMethod(), CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        for (int partition = 0; partition < partitions; partition++) {
            call.sendMessage(SubscribeRequest.newBuilder()
                    .setAdd(AddPartition.newBuilder()
                            .setSubscription(partition)
                            .setTopicId(Uuids.toBytes(topic))
                            .setPartition(partition)
                            .setCreditBytes(Integer.MAX_VALUE))
                    .build());
        }
    }

    /** Opens one connection of each protocol, which then stay silent. */
    void addIdlePair() throws IOException {
        TestConnection kafka = new TestConnection(kafkaPort);
        open.add(kafka);
        kafka.ask((short) 0, new ApiVersionsRequestData());
        Socket grpc = new Socket("127.0.0.1", grpcPort);
        open.add(grpc);
        grpc.getOutputStream().write(HTTP2_OPENING);
        assertThat(grpc.getInputStream().read()).isNotNegative();
    }

    @Override
    public void close() throws Exception {
        for (AutoCloseable connection : open) {
            connection.close();
        }
        loops.close();
    }
}
