// SPDX-License-Identifier: Apache-2.0
package io.varve.node.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.varve.node.health.NodeHealth;
import io.varve.transport.ConnectionBudget;
import io.varve.transport.ServerCertificate;
import io.varve.transport.http.AllowedHosts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the HTTPS endpoint in a process whose private {@code /etc/resolv.conf} names a server of this test, which never answers. */
@Tag("slow")
class SilentNameServerTest {
    private static final String NAME_SERVER = "127.71.80.53";

    /** Unlike 127.0.0.1, it is not in {@code /etc/hosts}. */
    private static final String PROBER = "127.71.80.9";

    @TempDir
    Path directory;

    @Test
    @Timeout(120)
    void shouldAnswerProbesOverTlsWithoutAskingTheNameServer() throws Exception {
        assumeTrue(
                new ProcessBuilder("sh", "-c", "unshare --mount true").start().waitFor() == 0,
                "skipped: a mount namespace needs root and unshare");
        X509Bundle node = new CertificateBuilder()
                .subject("CN=node")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        Files.writeString(directory.resolve("tls.crt"), node.getCertificatePathPEM());
        Files.writeString(directory.resolve("tls.key"), node.getPrivateKeyPEM());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, node.toTrustManagerFactory().getTrustManagers(), null);

        try (DatagramChannel nameServer = DatagramChannel.open().bind(new InetSocketAddress(NAME_SERVER, 53))) {
            Process server = startServer();
            try {
                int port = server.inputReader()
                        .lines()
                        .filter(line -> line.matches("\\d+"))
                        .mapToInt(Integer::parseInt)
                        .findFirst()
                        .orElseThrow();
                assertThat(probe(tls, port, "/health/live")).startsWith("HTTP/1.1 200");
                assertThat(probe(tls, port, "/health/ready")).startsWith("HTTP/1.1 200");
                nameServer.configureBlocking(false);
                assertThat(nameServer.receive(ByteBuffer.allocate(512))).isNull();

                // The process now looks up the prober's name, which shows that such a query would have arrived here.
                server.getOutputStream().close();
                nameServer.configureBlocking(true);
                assertThat(nameServer.receive(ByteBuffer.allocate(512))).isNotNull();
                assertThat(probe(tls, port, "/health/live")).startsWith("HTTP/1.1 200");
            } finally {
                server.destroyForcibly().waitFor(30, TimeUnit.SECONDS);
            }
        }
    }

    private Process startServer() throws Exception {
        Files.writeString(directory.resolve("resolv.conf"), "nameserver " + NAME_SERVER + "\noptions timeout:30\n");
        return new ProcessBuilder(
                        "unshare",
                        "--mount",
                        "sh",
                        "-c",
                        "mount --bind resolv.conf /etc/resolv.conf && exec \"$0\" \"$@\"",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Server.class.getName())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
    }

    private static String probe(SSLContext tls, int port, String path) throws Exception {
        try (Socket plain = new Socket(InetAddress.getLoopbackAddress(), port, InetAddress.getByName(PROBER), 0);
                Socket socket = tls.getSocketFactory().createSocket(plain, "localhost", port, true)) {
            socket.setSoTimeout(20_000);
            socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    static final class Server {
        private Server() {}

        public static void main(String[] arguments) throws Exception {
            var security = new HttpSecurity(ServerCertificate.read(Path.of("."), Set.of()), null);
            var bind = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
            try (HttpEndpoint endpoint = HttpEndpoint.start(
                    bind, ConnectionBudget.unlimited(), AllowedHosts.ANY, security, new NodeHealth(), () -> "")) {
                System.out.println(endpoint.port());
                System.in.readAllBytes();
                System.out.println(InetAddress.getByName(PROBER).getHostName());
            }
        }
    }
}
