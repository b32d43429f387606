// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.varve.transport.ListenerSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HttpServerTest implements HttpHandler {
    private static final Duration NEVER = Duration.ofHours(1);
    private static final Duration SOON = Duration.ofMillis(200);
    private static final int BODY_BYTES = 100;
    private static final int UPLOAD_BYTES = 40_000;

    /** More than the buffers of two sockets hold. */
    private static final int LARGE_BYTES = 16 << 20;

    private final HttpReply large = HttpReply.of(200, "text/plain", "x".repeat(LARGE_BYTES));
    private final CompletableFuture<HttpReply> held = new CompletableFuture<>();
    private final Semaphore heldCalls = new Semaphore(0);
    private final Semaphore admissions = new Semaphore(0);
    private final CompletableFuture<Boolean> isStreamSent = new CompletableFuture<>();
    private final List<Socket> sockets = new ArrayList<>();
    private HttpServer server;

    @Override
    public int maxBodyBytes(HttpCall call) {
        return call.query() == null ? BODY_BYTES : UPLOAD_BYTES;
    }

    @Override
    public CompletableFuture<@Nullable HttpReply> admit(HttpCall call) {
        admissions.release();
        return completedFuture("refused".equals(call.query()) ? HttpReply.text(401, "log in") : null);
    }

    @Override
    public CompletableFuture<HttpReply> handle(HttpCall call, byte @Nullable [] body) {
        return switch (call.path()) {
            case "/large" -> completedFuture(large);
            case "/stream", "/endless" -> {
                call.whenEnded(isStreamSent::complete);
                AtomicInteger left = new AtomicInteger(call.path().equals("/stream") ? 2 : Integer.MAX_VALUE);
                yield completedFuture(HttpReply.of(
                        200,
                        "text/plain",
                        () -> completedFuture(
                                left.getAndDecrement() == 0 ? null : Unpooled.copiedBuffer("part".repeat(4), UTF_8))));
            }
            case "/broken" -> throw new IllegalStateException("expected by the test");
            case "/held" -> {
                heldCalls.release();
                yield held;
            }
            default ->
                completedFuture(
                        body == null
                                ? HttpReply.text(413, "too large")
                                : HttpReply.text(200, "<" + call.path() + " " + new String(body, UTF_8) + ">"));
        };
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Test
    void shouldAnswerPipelinedRequestsInOrder() throws Exception {
        start(HttpLimits.DEFAULT);
        Socket client = send("GET /held HTTP/1.1\r\n\r\nHEAD /a HTTP/1.1\r\n\r\n"
                + "POST /b HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n1\r\ny\r\n0\r\n\r\n"
                + "GET /c%20d HTTP/1.0\r\n\r\n");
        heldCalls.acquire();
        held.complete(HttpReply.text(200, "<held>"));

        assertThat(rest(client))
                .containsSubsequence("<held>", "Content-Length: 6", "</b xy>", "Connection: close", "</c d >")
                .doesNotContain("</a");
    }

    @Test
    void shouldAnswerAClientThatHasClosedItsOutput() throws Exception {
        start(HttpLimits.DEFAULT);
        Socket client = send("GET /large HTTP/1.1\r\n\r\n");
        client.shutdownOutput();

        assertThat(rest(client).length()).isGreaterThan(LARGE_BYTES);
    }

    @Test
    void shouldAskForABodyThatTheClientHoldsBack() throws Exception {
        start(HttpLimits.DEFAULT);
        Socket client =
                send("POST /a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\nConnection: close\r\n\r\n");
        assertThat(head(client)).startsWith("HTTP/1.1 100");
        client.getOutputStream().write("ok".getBytes(UTF_8));

        assertThat(rest(client)).endsWith("</a ok>\n");
    }

    @Test
    void shouldRefuseWhatIsTooLargeOrMalformedAndThenClose() throws Exception {
        start(HttpLimits.DEFAULT);

        assertThat(ask(post("/a", BODY_BYTES))).startsWith("HTTP/1.1 200");
        assertThat(ask(post("/a", BODY_BYTES + 1))).startsWith("HTTP/1.1 413");
        assertThat(ask(post("/a", 1 << 20))).startsWith("HTTP/1.1 413");
        assertThat(ask("GET /" + "a".repeat(9_000) + " HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 414");
        assertThat(ask("GET / HTTP/1.1\r\nCookie: " + "a".repeat(40_000) + "\r\n\r\n"))
                .startsWith("HTTP/1.1 431");
        assertThat(ask("GET / HTTP/1.1\r\n" + "a:\r\n".repeat(201) + "\r\n")).startsWith("HTTP/1.1 431");
        assertThat(ask("GET /€|[1] HTTP/1.0\r\n\r\n")).contains("</€|[1] >");
        assertThat(ask("GET /% HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 400");
        assertThat(ask("hello\r\n\r\n")).startsWith("HTTP/1.1 400");
        assertThat(ask("GET /broken HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 500");
    }

    @Test
    void shouldCloseTheLongestStalledConnectionForANewOneButNoneThatIsBeingHandled() throws Exception {
        start(new HttpLimits(3, 1 << 20, NEVER, NEVER));
        Socket handled = send("GET /held HTTP/1.0\r\n\r\n");
        heldCalls.acquire();
        Socket oldest = send("");
        Socket newer = send("GET /newer HT");

        assertThat(ask("GET /probe HTTP/1.0\r\n\r\n")).contains("</probe >");

        assertThat(rest(oldest)).isEmpty();
        newer.getOutputStream().write("TP/1.0\r\n\r\n".getBytes(UTF_8));
        assertThat(rest(newer)).contains("</newer >");
        held.complete(HttpReply.text(200, "<held>"));
        assertThat(rest(handled)).contains("<held>");
    }

    @Test
    void shouldDropTheOldestUnreadResponseWhenTheyTakeTooMuchMemory() throws Exception {
        start(new HttpLimits(100, LARGE_BYTES, NEVER, NEVER));
        for (int i = 0; i < 5; i++) {
            head(send("GET /large HTTP/1.0\r\n\r\n"));
        }
        assertThat(ask("GET /probe HTTP/1.0\r\n\r\n")).contains("</probe >");

        assertThat(rest(sockets.get(0)).length()).isLessThan(LARGE_BYTES);
        assertThat(rest(sockets.get(1)).length()).isEqualTo(LARGE_BYTES);
    }

    @Test
    void shouldLetLargeBodiesButNotSmallOnesWaitWhileHandlersHoldTheMemory() throws Exception {
        start(new HttpLimits(100, UPLOAD_BYTES, NEVER, NEVER));
        Socket first = send(post("/held?large", UPLOAD_BYTES));
        heldCalls.acquire();
        Socket second = send(post("/held?large", UPLOAD_BYTES));
        admissions.acquire(2);

        assertThat(ask(post("/a", 1))).startsWith("HTTP/1.1 200");
        assertThat(ask(post("/a?refused", UPLOAD_BYTES))).startsWith("HTTP/1.1 401");
        assertThat(heldCalls.availablePermits()).isZero();

        held.complete(HttpReply.text(200, "<held>"));
        assertThat(rest(first)).contains("<held>");
        assertThat(rest(second)).contains("<held>");
        assertThat(ask(post("/a?large", UPLOAD_BYTES))).endsWith("</a " + "b".repeat(UPLOAD_BYTES) + ">\n");
    }

    @Test
    void shouldCloseASlowSenderWhoseMemoryAnotherNeeds() throws Exception {
        start(new HttpLimits(100, UPLOAD_BYTES, NEVER, NEVER));
        Socket slow = send(post("/a?large", UPLOAD_BYTES).substring(0, UPLOAD_BYTES / 2));
        admissions.acquire();

        assertThat(ask(post("/b?large", UPLOAD_BYTES))).startsWith("HTTP/1.1 200");
        assertThat(rest(slow)).isEmpty();
    }

    @Test
    void shouldStreamInChunksUnlessTheClientPredatesThem() throws Exception {
        start(HttpLimits.DEFAULT);
        String part = "part".repeat(4);

        assertThat(ask("GET /stream HTTP/1.1\r\n\r\nGET /stream HTTP/1.0\r\n\r\n"))
                .contains(("10\r\n" + part + "\r\n").repeat(2) + "0\r\n\r\nHTTP/1.1 200")
                .endsWith("\r\n\r\n" + part + part);
        assertThat(isStreamSent.get()).isTrue();
    }

    @Test
    void shouldEndAStreamThatIsNotRead() throws Exception {
        start(new HttpLimits(100, 1 << 20, SOON, NEVER));
        send("GET /endless HTTP/1.1\r\n\r\n");

        assertThat(isStreamSent.get()).isFalse();
    }

    @Test
    void shouldCloseAConnectionWhoseRequestOrResponseStalls() throws Exception {
        start(new HttpLimits(100, 1 << 20, SOON, NEVER));
        Socket reader = send("GET /large HTTP/1.1\r\n\r\n");
        head(reader);

        // These time out after the reader, because they begin later.
        for (Socket stalled :
                List.of(send(""), send("GET / HT"), send("POST / HTTP/1.1\r\nContent-Length: 9\r\n\r\nabc"))) {
            assertThat(rest(stalled)).isEmpty();
        }
        assertThat(rest(reader).length()).isLessThan(LARGE_BYTES);
    }

    @Test
    void shouldCloseAConnectionThatIsIdleOrWhoseHandlerNeverAnswers() throws Exception {
        start(new HttpLimits(100, 1 << 20, NEVER, SOON));

        assertThat(ask("GET /a HTTP/1.1\r\n\r\n")).contains("keep-alive", "</a >");
        assertThat(ask("GET /held HTTP/1.1\r\n\r\n")).isEmpty();
    }

    private void start(HttpLimits limits) throws IOException {
        server = HttpServer.start(
                ListenerSocket.plain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)), this, limits);
    }

    private static String post(String path, int bytes) {
        return "POST " + path + " HTTP/1.0\r\nContent-Length: " + bytes + "\r\n\r\n" + "b".repeat(bytes);
    }

    private Socket send(String text) throws IOException {
        Socket socket = new Socket();
        sockets.add(socket);
        socket.setReceiveBufferSize(64 << 10);
        socket.setSoTimeout(30_000);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
        socket.getOutputStream().write(text.getBytes(UTF_8));
        return socket;
    }

    private String ask(String request) throws IOException {
        return rest(send(request));
    }

    private static String head(Socket socket) throws IOException {
        StringBuilder head = new StringBuilder();
        while (!head.toString().endsWith("\r\n\r\n")) {
            int next = socket.getInputStream().read();
            assertThat(next).as("the byte after %s", head).isNotNegative();
            head.append((char) next);
        }
        return head.toString();
    }

    private static String rest(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
}
