// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.varve.metadata.controller.ReplicaAnswer;
import io.varve.metadata.image.ReplicaReport;
import io.varve.node.control.ReplicaGrpcService;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.DescribeReplicaRequest;
import io.varve.proto.internal.v1.DescribeReplicaResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GrpcPeerCallsTest {

    @Test
    void shouldAskAPeerForTheLogOfAReplica() throws IOException {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(
                        new ReplicaGrpcService((epoch, id) -> new ReplicaAnswer.Report(new ReplicaReport(3, 100, 90))))
                .build()
                .start();
        ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                .usePlaintext()
                .build();
        try {
            var request = DescribeReplicaRequest.newBuilder()
                    .setTopicId(Uuids.toBytes(new UUID(1, 1)))
                    .build();

            DescribeReplicaResponse response = new GrpcPeerCalls(1, node -> Optional.of(channel))
                    .call(2, request, DescribeReplicaResponse.class, Duration.ofMinutes(1))
                    .join();

            assertThat(response.getContent().getLogEndOffset()).isEqualTo(100);
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }
}
