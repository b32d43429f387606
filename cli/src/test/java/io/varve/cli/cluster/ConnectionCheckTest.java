// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.AdvertisedAddress;
import io.varve.proto.v1.DescribeClusterResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class ConnectionCheckTest {

    @Test
    void aRunningNodeThatThisMachineCannotReachIsAProblem() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket listening = new ServerSocket(0, 1, loopback);
                Socket refusing = new Socket()) {
            refusing.bind(new InetSocketAddress(loopback, 0));
            var health = DescribeClusterResponse.newBuilder().setHealthy(true);
            var address = AdvertisedAddress.newBuilder().setHost(loopback.getHostAddress());
            health.addAddresses(address.setNodeId(1).setPort(listening.getLocalPort()));
            health.addAddresses(address.setNodeId(2).setPort(refusing.getLocalPort()));

            assertThat(HealthReport.render(new ConnectionCheck().addTo(health.build())))
                    .contains("HEALTHY no (1 problem)", "this machine cannot reach node 2")
                    .doesNotContain("start");
        }
    }
}
