// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

@Timeout(60)
class ProxyProtocolTest {
    private static final String FRAME = "\0\0\0\2hi";
    private static final String V1 = "PROXY TCP4 192.0.2.1 192.0.2.9 4000 9092\r\n";
    private static final String V2_ADDRESSES = "c0000201 c0000209 0fa0 2384";

    private final EventLoops loops = EventLoops.open("test", 1);
    private final List<Socket> sockets = new ArrayList<>();

    /** The address that a handler was created with, for each frame. */
    private final BlockingQueue<String> clients = new LinkedBlockingQueue<>();

    private final Semaphore closed = new Semaphore(0);
    private @Nullable SocketServer server;
    private int port;

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        if (server != null) {
            server.close();
        }
        loops.close();
    }

    @Test
    void shouldTakeTheClientsAddressFromEitherVersion() throws Exception {
        listen(ConnectionLimit.none(), "127.0.0.0/8");

        assertThat(clientOf(V1)).isEqualTo("192.0.2.1:4000");
        assertThat(clientOf("PROXY TCP6 2001:db8::1 2001:db8::9 4000 9092\r\n")).isEqualTo("2001:db8:0:0:0:0:0:1:4000");
        assertThat(clientOf(v2("2111", V2_ADDRESSES))).isEqualTo("192.0.2.1:4000");
        assertThat(clientOf(v2WithBytes(ProxyHeader.MAX_BYTES))).isEqualTo("192.0.2.1:4000");
    }

    @Test
    void shouldNeverTakeAProxiedClientForLoopback() throws Exception {
        listen(ConnectionLimit.none(), "127.0.0.1");

        for (String header : List.of(
                "PROXY TCP4 127.0.0.1 127.0.0.1 4000 9092\r\n",
                "PROXY TCP4 127.9.9.9 127.0.0.1 4000 9092\r\n",
                "PROXY TCP6 ::1 ::1 4000 9092\r\n",
                "PROXY TCP6 ::ffff:127.0.0.1 ::1 4000 9092\r\n",
                "PROXY UNKNOWN\r\n",
                v2("2000", ""),
                v2("2131", "00".repeat(216)))) {
            assertThat(clientOf(header)).as(header).startsWith("0.0.0.0:");
        }
    }

    @Test
    void shouldRefuseATrustedProxyWithoutAValidHeader() throws Exception {
        listen(ConnectionLimit.none(), "127.0.0.1");

        for (String header : List.of(
                "",
                "PROXY TCP4 localhost 192.0.2.9 4000 9092\r\n",
                "PROXY UNKNOWN " + "x".repeat(200) + "\r\n",
                v2("2111", "c000"),
                v2WithBytes(ProxyHeader.MAX_BYTES + 1))) {
            assertClosed(send(header + FRAME));
        }
        assertThat(clients).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"''", "192.0.2.0/24"})
    void shouldRefuseTheHeaderOfAnyOtherClientAndServeItWithoutOne(String trusted) throws Exception {
        listen(ConnectionLimit.none(), trusted.isEmpty() ? new String[0] : new String[] {trusted});

        assertClosed(send(V1 + FRAME));
        assertClosed(send(v2("2111", V2_ADDRESSES) + FRAME));
        assertThat(clientOf("")).startsWith("127.0.0.1:");
    }

    @Test
    void shouldLimitConnectionsByTheClientsAddressAndNotTheProxys() throws Exception {
        ConnectionLimit limit = new ConnectionLimit(1);
        listen(limit, "127.0.0.1");
        clientOf(V1);

        assertClosed(send(V1 + FRAME));

        assertThat(clientOf(V1.replace("192.0.2.1", "192.0.2.2"))).isEqualTo("192.0.2.2:4000");
        assertThat(limit.refused()).isEqualTo(1);
    }

    @Test
    void shouldLogNothingForAHealthCheckThatResetsItsConnection() throws Exception {
        var lines = new ListAppender<ILoggingEvent>();
        Logger log = (Logger) LoggerFactory.getLogger(FrameConnection.class);
        Level before = log.getLevel();
        log.setLevel(Level.INFO);
        log.addAppender(lines);
        lines.start();
        try {
            listen(ConnectionLimit.none(), "127.0.0.1");
            Socket check = send(v2("2000", ""));
            clientOf(V1);
            check.setSoLinger(true, 0);
            check.close();
            closed.acquire();

            assertThat(lines.list).isEmpty();
        } finally {
            log.detachAppender(lines);
            log.setLevel(before);
        }
    }

    @Test
    void shouldWaitForAHeaderThatArrivesInPiecesButNotForLong() throws Exception {
        for (String header : List.of(V1, v2("2111", V2_ADDRESSES))) {
            EmbeddedChannel complete = trickle(header);
            EmbeddedChannel stalled = trickle(header.substring(0, header.length() - 1));

            assertThat(SocketServer.client(complete).getPort()).isEqualTo(4000);
            assertThat(complete.isOpen()).isTrue();
            assertThat(stalled.isOpen()).isFalse();
            assertThat(complete.finishAndReleaseAll() || stalled.finishAndReleaseAll())
                    .isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "10.1.2.0/23, 10.1.3.255, true",
        "10.1.2.0/23, 10.1.4.0, false",
        "10.1.2.3, 10.1.2.4, false",
        "0.0.0.0/0, 200.1.1.1, true",
        "0.0.0.0/0, 2001:db8::1, false",
        "fd00::/8, fd12::1, true",
        "fd00::/8, fe80::1, false"
    })
    void shouldTrustOnlyTheListedNetworks(String network, String peer, boolean isTrusted) {
        assertThat(new TrustedProxies(List.of(network)).contains(new InetSocketAddress(peer, 1)))
                .isEqualTo(isTrusted);
    }

    @Test
    void shouldAcceptNoHostNameOrImpossiblePrefixAsANetwork() {
        for (String network : List.of("localhost", "", "10.0.0.0/33", "10.0.0.0/", "10.0.0.0/-1")) {
            assertThatThrownBy(() -> new TrustedProxies(List.of(network))).hasMessageContaining("'" + network + "'");
        }
    }

    /** Sends one byte at a time, and then lets the timeout pass. */
    private static EmbeddedChannel trickle(String bytes) throws Exception {
        EmbeddedChannel channel = new EmbeddedChannel(false, false) {
            @Override
            protected SocketAddress remoteAddress0() {
                return new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
            }
        };
        channel.pipeline().addLast(new ProxySignatureGuard(true));
        ProxyHeader.addTo(channel.pipeline(), ConnectionLimit.none());
        channel.register();
        channel.freezeTime();
        for (byte one : bytes.getBytes(ISO_8859_1)) {
            channel.writeInbound(Unpooled.buffer().writeByte(one));
        }
        channel.advanceTimeBy(ProxyHeader.TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        channel.runPendingTasks();
        return channel;
    }

    private static String v2(String commandAndFamily, String payload) {
        String hex = payload.replace(" ", "");
        String rest = commandAndFamily + "%04x".formatted(hex.length() / 2) + hex;
        return "\r\n\r\n\0\r\nQUIT\n" + new String(HexFormat.of().parseHex(rest), ISO_8859_1);
    }

    /** Pads the header with a NOOP extension. */
    private static String v2WithBytes(int total) {
        int padding = total - 16 - 12 - 3;
        return v2("2111", V2_ADDRESSES + "04%04x".formatted(padding) + "00".repeat(padding));
    }

    private void listen(ConnectionLimit limit, String... trusted) throws IOException {
        var at = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        server = FrameServer.start(
                loops,
                new ListenerSocket(at, null, limit, new TrustedProxies(List.of(trusted))),
                new FrameLimits(Integer.MAX_VALUE, 1 << 20, Duration.ofHours(1)),
                connection -> new Handler(connection.toString(), clients, closed));
        port = server.port();
    }

    private record Handler(String client, BlockingQueue<String> clients, Semaphore closed) implements FrameHandler {
        @Override
        public void onFrame(ByteBuf frame) {
            clients.add(frame.toString(ISO_8859_1).equals("hi") ? client : "a damaged frame");
            frame.release();
        }

        @Override
        public void onWritable() {}

        @Override
        public void onClosed() {
            closed.release();
        }
    }

    private Socket send(String bytes) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        sockets.add(socket);
        socket.setSoTimeout(30_000);
        socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
        return socket;
    }

    private String clientOf(String header) throws Exception {
        send(header + FRAME);
        return clients.take();
    }

    private static void assertClosed(Socket socket) throws IOException {
        try {
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        } catch (SocketException reset) {
            assertThat(reset).hasMessageContaining("reset");
        }
    }
}
