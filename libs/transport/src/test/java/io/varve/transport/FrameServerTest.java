// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.buffer.ByteBuf;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A server that sends every frame back, and clients of all kinds. */
@Timeout(60)
class FrameServerTest {
    private static final int FRAME_MAX = 1 << 20;
    private static final long PARTIAL_MAX = 2 << 20;

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final EventLoops loops = EventLoops.open("frames", 2);
    private SocketServer server;
    private volatile FrameConnection waiting;
    private volatile boolean isAdmitted;

    @BeforeEach
    void start() throws IOException {
        log.start();
        ((Logger) LoggerFactory.getLogger("io.varve.transport")).addAppender(log);
        server = serve(Duration.ofSeconds(60));
    }

    private SocketServer serve(Duration frameTimeout) throws IOException {
        return FrameServer.start(
                loops,
                ListenerSocket.plain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
                new FrameLimits(FRAME_MAX, PARTIAL_MAX, frameTimeout),
                Echo::new);
    }

    @AfterEach
    void stop() {
        ((Logger) LoggerFactory.getLogger("io.varve.transport")).detachAppender(log);
        server.close();
        loops.close();
    }

    @Test
    void shouldReadNothingOfAFrameUntilItsHandlerAdmitsIt() throws IOException {
        try (Socket client = connect(server)) {
            client.setTcpNoDelay(true);
            byte[] frames = {0, 0, 0, 2, 1, 2, 0, 0, 0, 3, 0x7a, 0x7b, 9, 0, 0, 0, 1, 5};
            for (byte next : frames) {
                client.getOutputStream().write(next);
            }
            assertThat(client.getInputStream().readNBytes(6)).isEqualTo(Arrays.copyOf(frames, 6));
            await().until(() -> waiting != null);
            assertThat(client.getInputStream().available()).isZero();

            isAdmitted = true;
            waiting.execute(waiting::resume);

            assertThat(client.getInputStream().readNBytes(12)).isEqualTo(Arrays.copyOfRange(frames, 6, 18));
        }
    }

    private final class Echo implements FrameHandler {
        private final FrameConnection connection;

        Echo(FrameConnection connection) {
            this.connection = connection;
        }

        @Override
        public Admission admit(int length, int head) {
            if (length != 3 || head != 0x7a7b || isAdmitted) {
                return Admission.READ;
            }
            waiting = connection;
            return Admission.WAIT;
        }

        @Override
        public void onFrame(ByteBuf frame) {
            connection.write(connection.allocator().buffer(4).writeInt(frame.readableBytes()));
            connection.write(frame);
            connection.flush();
        }

        @Override
        public void onWritable() {}

        @Override
        public void onClosed() {}
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldMakeTheSameFramesOfWhateverPiecesTheyComeIn(long seed) throws IOException {
        Random random = new Random(seed);
        try (Socket client = connect(server)) {
            client.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(client.getInputStream());
            DataOutputStream out = new DataOutputStream(client.getOutputStream());
            for (int size : new int[] {1, 5, 8191, 8192, 100_000, FRAME_MAX}) {
                byte[] frame = new byte[size];
                random.nextBytes(frame);
                out.writeInt(size);
                for (int at = 0; at < size; ) {
                    int piece = Math.min(size - at, 1 + random.nextInt(random.nextBoolean() ? 50 : 100_000));
                    out.write(frame, at, piece);
                    at += piece;
                }
                assertThat(in.readInt()).isEqualTo(size);
                assertThat(in.readNBytes(size)).isEqualTo(frame);
            }
        }
    }

    static Stream<Arguments> strangers() {
        byte[] random = new byte[4_000];
        new Random(1).nextBytes(random);
        random[0] = (byte) 0x80;
        return Stream.of(
                Arguments.of(
                        "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII), "its first bytes were \"GET \""),
                Arguments.of(new byte[] {0x16, 3, 1, 0, 5, 1, 2, 3}, "TLS"),
                Arguments.of(
                        new byte[] {0x7f, -1, -1, -1, 1},
                        "a frame declares 2147483647 bytes, but the limit is 1048576"),
                Arguments.of(new byte[] {-1, -1, -1, -2}, "a frame declares -2 bytes"),
                Arguments.of(new byte[4], "a frame declares 0 bytes"),
                Arguments.of(random, "a frame declares -"));
    }

    @ParameterizedTest
    @MethodSource("strangers")
    void shouldCloseWhoSendsNoFramesWithOneLineThatSaysWhy(byte[] bytes, String why) throws IOException {
        try (Socket client = connect(server)) {
            client.getOutputStream().write(bytes);
            assertThat(isClosed(client)).isTrue();
            assertThat(lines())
                    .singleElement()
                    .asString()
                    .contains("127.0.0.1:" + client.getLocalPort(), why)
                    .matches("[\\x20-\\x7e]+");
        }
    }

    @Test
    void shouldCloseWhoBeginsAFrameAndDoesNotEndIt() throws IOException {
        try (SocketServer impatient = serve(Duration.ofMillis(50));
                Socket client = connect(impatient)) {
            client.getOutputStream().write(new byte[] {0, 0, 1, 0, 7});
            assertThat(isClosed(client)).isTrue();
            assertThat(lines()).singleElement().asString().contains("was not complete");
        }
    }

    @Test
    void shouldHoldABoundedPartOfFramesThatDoNotEnd() throws IOException {
        List<Socket> clients = new ArrayList<>();
        try {
            byte[] half = new byte[FRAME_MAX / 2];
            for (int i = 0; i < 2 * PARTIAL_MAX / half.length; i++) {
                Socket client = connect(server);
                clients.add(client);
                DataOutputStream out = new DataOutputStream(client.getOutputStream());
                out.writeInt(FRAME_MAX);
                writeSome(out, half);
            }
            await().untilAsserted(
                            () -> assertThat(lines()).anyMatch(line -> line.contains("partially received frames")));
            try (Socket other = connect(server)) { // who sends whole frames notices nothing
                new DataOutputStream(other.getOutputStream()).writeInt(1);
                other.getOutputStream().write(9);
                assertThat(other.getInputStream().readNBytes(5)).containsExactly(0, 0, 0, 1, 9);
            }
        } finally {
            for (Socket client : clients) {
                client.close();
            }
        }
    }

    private static void writeSome(DataOutputStream out, byte[] bytes) {
        try {
            out.write(bytes);
        } catch (IOException e) {
            // Closed already: there were enough.
        }
    }

    private static Socket connect(SocketServer to) throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), to.port());
    }

    private static boolean isClosed(Socket client) throws IOException {
        try {
            return client.getInputStream().read() < 0;
        } catch (java.net.SocketException e) {
            return true; // with bytes unread
        }
    }

    private List<String> lines() {
        synchronized (log) { // The event loops append under this lock.
            return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
        }
    }
}
