// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.net.HostAndPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VoterNamesTest {
    /** Builds the channel from a peer's address, as Ratis does. */
    @ParameterizedTest
    @ValueSource(strings = {"shop_varve-1_1", "log-1.example", "localhost", "::1"})
    @SuppressWarnings("deprecation") // This sets the resolver for one channel only.
    void shouldConnectToAVoterByWhateverNameTheSystemKnows(String host) throws Exception {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .build()
                .start();
        ManagedChannel channel = NettyChannelBuilder.forTarget(
                        HostAndPort.fromParts(host, server.getPort()).toString())
                .nameResolverFactory(new VoterNames(asked -> {
                    assertThat(asked).isEqualTo(host);
                    return new InetAddress[] {InetAddress.getLoopbackAddress()};
                }))
                .usePlaintext()
                .build();
        try {
            await().until(() -> channel.getState(true) == ConnectivityState.READY);
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }
}
