// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.config.HostPort;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class AddressesTest {

    /** If the C library has no German messages, it falls back to English, and the test still passes. */
    @Test
    void shouldRecognizeAPortInUseInAnyLocale() throws Exception {
        ProcessBuilder java = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElse("java"),
                        "-XX:TieredStopAtLevel=1",
                        "--enable-native-access=ALL-UNNAMED",
                        "-Dsun.misc.unsafe.memory.access=allow",
                        "-cp",
                        System.getProperty("java.class.path"),
                        BindTwice.class.getName())
                .redirectErrorStream(true);
        java.environment().put("LC_ALL", "C.UTF-8");
        java.environment().put("LANGUAGE", "de");
        Process process = java.start();
        try {
            process.getOutputStream().close();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(output.lines()).containsExactly("ADDRESS_IN_USE");
        } finally {
            process.destroyForcibly();
        }
    }

    /** Prints the reason for which a port in use is refused. */
    static final class BindTwice {

        private BindTwice() {}

        public static void main(String[] args) throws Exception {
            try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                Addresses.requireFree("peer.bind", new HostPort("127.0.0.1", taken.getLocalPort()));
            } catch (StartFailure e) {
                System.out.println(e.reason());
            }
        }
    }
}
