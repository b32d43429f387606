// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReachabilityTest {
    @Test
    void shouldTryTheOtherDefaultPortsOnlyWhileTheFirstIsDown() throws IOException {
        try (ServerSocket second = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            List<Integer> ports;
            try (ServerSocket first = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
                ports = List.of(first.getLocalPort(), second.getLocalPort());
                assertThat(Reachability.localBootstrap(ports)).isEqualTo("localhost:" + ports.get(0));
            }
            assertThat(Reachability.localBootstrap(ports)).isEqualTo("localhost:" + ports.get(1));
        }
    }
}
