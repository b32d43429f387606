// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.services.HealthStatusManager;
import io.varve.node.config.HostPort;
import io.varve.node.peer.PeerChannels.Use;
import io.varve.transport.ChannelFactory;
import io.varve.transport.ChannelSettings;
import io.varve.transport.ConnectionBudget;
import io.varve.transport.EventLoops;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class NameLookupsTest {

    private static final String NAME = "varve-moving";
    private static final int TIMEOUT_SECONDS = 20;

    /** A JVM reads its DNS cache times only once, so this test starts a process with its own hosts file. */
    @Test
    void shouldReachANodeThatCameBackWithAnotherAddressWithinSeconds(@TempDir Path directory) throws Exception {
        Path hosts = directory.resolve("hosts");
        Process process = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElse("java"),
                        "-XX:TieredStopAtLevel=1",
                        "-Djdk.net.hosts.file=" + hosts,
                        "-cp",
                        System.getProperty("java.class.path"),
                        MovingNode.class.getName(),
                        hosts.toString())
                .redirectErrorStream(true)
                .start();
        try {
            process.getOutputStream().close();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(output).contains("reached at its new address");
        } finally {
            process.destroyForcibly();
        }
    }

    /** Calls a node by its name, restarts it at another address, and calls it again. */
    static final class MovingNode {

        private MovingNode() {}

        public static void main(String[] args) throws Exception {
            NameLookups.shortenCaching();
            Path hosts = Path.of(args[0]);
            EventLoops loops = EventLoops.open("test", 1);
            ChannelFactory factory = new ChannelFactory(loops, ChannelSettings.forMessagesUpTo(1 << 20, "test"));
            Files.writeString(hosts, "127.0.0.1 " + NAME + "\n");
            PeerListener before = serving("127.0.0.1", 0, loops);
            int port = before.port();
            PeerChannels channels = new PeerChannels(factory, Map.of(1, new HostPort(NAME, port)));
            while (!answers(channels)) { // the first call takes long on a busy machine
                System.out.println("not reached yet");
            }
            before.close();
            PeerListener after = serving("127.0.0.2", port, loops);
            Files.writeString(hosts, "127.0.0.2 " + NAME + "\n");
            long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
            while (System.nanoTime() < until) {
                if (answers(channels)) {
                    System.out.println("reached at its new address, port " + after.port());
                    System.exit(0);
                }
            }
            System.out.println("not reached within " + TIMEOUT_SECONDS + " s");
            System.exit(1);
        }

        private static PeerListener serving(String host, int port, EventLoops loops) throws Exception {
            PeerListener listener = PeerListener.start(
                    new InetSocketAddress(host, port), loops, 1 << 20, InTheClear.TLS, ConnectionBudget.unlimited());
            listener.add(new HealthStatusManager().getHealthService());
            return listener;
        }

        private static boolean answers(PeerChannels channels) {
            try {
                var unused = HealthGrpc.newBlockingStub(
                                channels.channel(1, Use.CALLS).orElseThrow())
                        .withDeadlineAfter(2, TimeUnit.SECONDS)
                        .check(HealthCheckRequest.getDefaultInstance());
                return true;
            } catch (StatusRuntimeException e) {
                return false;
            }
        }
    }
}
