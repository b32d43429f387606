// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import io.varve.transport.DirectMemory;
import io.varve.transport.SocketServer;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the requests of one connection, one at a time. Every phase has a time limit. <i>Confined to the server's event loop.</i> */
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {
    private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);

    private static final int LINE_BYTES = 8 << 10;

    /** A browser sends the cookies of all programs on localhost. */
    private static final int HEADERS_MAX = 200;

    private static final int HEADER_BYTES = 32 << 10;

    private static final int PIPELINED_BYTES = 16 << 10;

    /** A response is copied into direct memory in pieces, each after the socket has taken the one before. */
    private static final int WRITE_BYTES = 16 << 10;

    /** A larger body needs a reservation. */
    private static final int SMALL_BODY_BYTES = 8 << 10;

    /** While other bodies wait for memory, one with a reservation must arrive at this many bytes per second. */
    private static final int CONTENDED_RATE = 256 << 10;

    /** A connection that buffers no more than this is bounded only by the number of connections. */
    private static final int FREE_BYTES = 4 << 10;

    private static final int HEAP_BYTES_PER_HEADER = 100;

    private enum Phase {
        IDLE,
        RECEIVING,
        /** Reads nothing until the body has a reservation. */
        WAITING,
        HANDLING,
        SENDING,
        /** Discards input until the client closes, because closing a socket with unread input can destroy the response. */
        CLOSING
    }

    private final Channel channel;
    private final HttpHandler handler;
    private final HttpConnections all;
    private final HttpLimits limits;
    private final Decoder decoder = new Decoder();

    private Phase phase = Phase.RECEIVING;
    private @Nullable Future<?> timeout;
    private @Nullable HttpCall call;
    private @Nullable RequestBody body;
    private BodyBudget.@Nullable Reservation reservation;
    private int transferBytes;
    private boolean isHead;
    private boolean isHttp10;
    private boolean keepsAlive;
    private boolean isLastRequest;
    private boolean hasInputEnded;
    private long requests;

    HttpConnection(Channel channel, HttpHandler handler, HttpConnections all, HttpLimits limits) {
        this.channel = channel;
        this.handler = handler;
        this.all = all;
        this.limits = limits;
    }

    void start() {
        channel.pipeline().addLast(decoder, new HttpResponseEncoder(), this);
        enter(Phase.RECEIVING);
        var unused = channel.closeFuture().addListener(closed -> forget());
        all.opened(this);
    }

    boolean waitsForClient() {
        return phase != Phase.HANDLING;
    }

    void evict(String why) {
        SocketServer.logRefusal(channel.remoteAddress(), why);
        close();
    }

    void drain() {
        isLastRequest = true;
        if (call == null) {
            close();
        } else {
            call.interrupted.complete(null);
        }
    }

    private void enter(Phase next) {
        phase = next;
        all.advanced(this);
        if (timeout != null) {
            timeout.cancel(false);
        }
        Duration limit = next == Phase.IDLE || next == Phase.HANDLING ? limits.idleTimeout() : limits.transferTimeout();
        timeout = channel.eventLoop().schedule(this::timeUp, limit.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void timeUp() {
        if (phase == Phase.WAITING) {
            refuse(handler.refusal(
                    503, "the requests in progress have reached " + limits.bufferedBytes() + " bytes; try again"));
        } else {
            close();
        }
    }

    /** Reports the connection's buffers, which may close it. */
    private void count() {
        int bytes = transferBytes + decoder.heldBytes() + (body == null || body.isReserved ? 0 : 2 * body.size());
        all.holds(this, bytes > FREE_BYTES ? bytes : 0);
    }

    /** Bypasses TLS, which would wait for a stalled client to take its closing message. */
    private void close() {
        forget();
        ChannelHandlerContext first = channel.pipeline().firstContext();
        if (first != null) {
            var unused = first.close();
        }
    }

    private void forget() {
        phase = Phase.CLOSING;
        all.closed(this);
        if (timeout != null) {
            timeout.cancel(false);
        }
        dropBody();
        endCall(false);
    }

    private void dropBody() {
        if (body != null && body.rateCheck != null) {
            body.rateCheck.cancel(false);
        }
        body = null;
        BodyBudget.Reservation held = reservation;
        reservation = null;
        if (held != null) {
            held.keep(0);
        }
    }

    private void endCall(boolean isSent) {
        HttpCall ended = call;
        call = null;
        if (ended != null) {
            ended.ended.complete(isSent);
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, HttpObject part) {
        if (phase != Phase.RECEIVING) {
            return;
        }
        if (part.decoderResult().isFailure()) {
            refuse(part.decoderResult().cause());
        } else if (part instanceof HttpRequest head) {
            received(head);
        } else {
            received((HttpContent) part, Objects.requireNonNull(body));
        }
    }

    private void received(HttpRequest head) {
        isHead = head.method().equals(HttpMethod.HEAD);
        isHttp10 = head.protocolVersion().equals(HttpVersion.HTTP_1_0);
        keepsAlive = HttpUtil.isKeepAlive(head);
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        long number = ++requests;
        try {
            call = new HttpCall(
                    channel,
                    head,
                    SocketServer.client(channel),
                    (InetSocketAddress) channel.localAddress(),
                    tls == null ? null : tls.engine().getSession(),
                    () -> channel.eventLoop().execute(() -> disconnect(number)));
        } catch (IllegalArgumentException e) {
            refuse(handler.refusal(
                    400, "the request's target is not a valid URL; percent-encode its special characters"));
            return;
        }
        int maxBytes = handler.maxBodyBytes(call);
        long declared = HttpUtil.getContentLength(head, -1L);
        if (declared > maxBytes) {
            handle(null);
            return;
        }
        body = new RequestBody(declared < 0 ? maxBytes : (int) declared, declared >= 0);
        if (HttpUtil.is100ContinueExpected(head)) {
            var unused = channel.writeAndFlush(
                    new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
        }
    }

    private void disconnect(long request) {
        if (call != null && requests == request) {
            close();
        }
    }

    private void received(HttpContent part, RequestBody request) {
        if (!request.add(part.content())) {
            handle(null);
        } else if (part instanceof LastHttpContent) {
            handle(request.toArray());
        } else if (request.size() > SMALL_BODY_BYTES && !request.isReserved) {
            reserve(request);
        }
    }

    private void reserve(RequestBody request) {
        enter(Phase.WAITING);
        ask(handler::admit, refusal -> {
            if (body == request && refusal != null) {
                refuse(refusal);
            } else if (body == request) {
                reservation = all.bodies.reserve(request.maxBytes, () -> resume(request));
            }
        });
        if (phase == Phase.WAITING) {
            channel.config().setAutoRead(false);
        }
    }

    private void resume(RequestBody request) {
        request.isReserved = true;
        enter(Phase.RECEIVING);
        channel.config().setAutoRead(true);
        channel.eventLoop().execute(this::decodeBuffered);
        checkRateLater(request);
    }

    private void checkRateLater(RequestBody request) {
        int before = request.size();
        Runnable check = () -> {
            if (all.bodies.isContended() && request.size() - before < CONTENDED_RATE) {
                evict("its request arrived at " + (request.size() - before) + " bytes per second, and must have "
                        + CONTENDED_RATE + " while others wait for memory");
            } else {
                checkRateLater(request);
            }
        };
        request.rateCheck = channel.eventLoop().schedule(check, 1, TimeUnit.SECONDS);
    }

    private void refuse(Throwable cause) {
        refuse(
                switch (cause) {
                    case TooLongHttpLineException _ ->
                        handler.refusal(
                                414, "the request line is longer than " + LINE_BYTES + " bytes; send a shorter one");
                    case TooLongHttpHeaderException _ ->
                        handler.refusal(
                                431, "the headers are larger than " + HEADER_BYTES + " bytes; send fewer of them");
                    default -> handler.refusal(400, "the request is not valid HTTP/1.1");
                });
    }

    /** Responds before the request is complete. */
    private void refuse(HttpReply reply) {
        keepsAlive = false;
        dropBody();
        channel.config().setAutoRead(true);
        send(reply);
    }

    private void handle(byte @Nullable [] content) {
        keepsAlive &= content != null;
        int size = content == null ? 0 : content.length;
        BodyBudget.Reservation held = reservation;
        reservation = null; // The handler has the body even if the connection closes.
        dropBody();
        transferBytes = held == null ? size : 0;
        enter(Phase.HANDLING);
        if (held != null) {
            held.keep(size);
        }
        ask(same -> handler.handle(same, content), reply -> {
            if (held != null) {
                held.keep(0);
            }
            if (phase == Phase.HANDLING) {
                send(Objects.requireNonNull(reply));
            }
        });
    }

    /** Calls the handler, and continues on the event loop. */
    private void ask(
            Function<HttpCall, CompletableFuture<? extends @Nullable HttpReply>> question,
            Consumer<@Nullable HttpReply> then) {
        var unused = CompletableFuture.completedFuture(Objects.requireNonNull(call))
                .thenCompose(question::apply)
                .whenCompleteAsync(
                        (reply, failure) -> {
                            if (failure != null) {
                                LOG.error("an HTTP request failed", failure);
                            }
                            then.accept(
                                    failure == null
                                            ? reply
                                            : handler.refusal(500, "the request failed; see this node's log"));
                        },
                        this::onLoop);
    }

    private void onLoop(Runnable task) {
        if (channel.eventLoop().inEventLoop()) {
            task.run();
        } else {
            channel.eventLoop().execute(task);
        }
    }

    @SuppressWarnings("JavaUtilDate") // Netty's formatter takes a Date.
    private void send(HttpReply reply) {
        enter(Phase.SENDING);
        HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(reply.status));
        reply.headers.forEach(head.headers()::set);
        if (reply.stream == null) {
            head.headers().setInt("Content-Length", reply.body.length);
        } else if (!HttpUtil.isContentLengthSet(head) && !isHead) {
            HttpUtil.setTransferEncodingChunked(head, !isHttp10);
            keepsAlive &= !isHttp10;
        }
        head.headers()
                .set("Date", DateFormatter.format(new Date()))
                .set("Connection", keepsAlive && !isLastRequest ? "keep-alive" : "close");
        var unused = channel.write(head);
        transferBytes = isHead ? 0 : reply.body.length;
        if (reply.stream == null || isHead) {
            write(isHead ? new byte[0] : reply.body, 0);
        } else {
            pull(reply.stream);
        }
        count();
    }

    private void pull(HttpStream stream) {
        if (phase != Phase.SENDING) {
            return;
        }
        enter(Phase.HANDLING);
        count();
        var unused = CompletableFuture.completedFuture(stream)
                .thenCompose(HttpStream::next)
                .whenCompleteAsync((part, failure) -> write(stream, part, failure), this::onLoop);
    }

    private void write(HttpStream stream, @Nullable ByteBuf part, @Nullable Throwable failure) {
        if (failure != null) {
            LOG.error("an HTTP response failed", failure);
        }
        if (failure != null || phase != Phase.HANDLING) {
            ReferenceCountUtil.release(part);
            close();
        } else {
            enter(Phase.SENDING);
            write(part == null ? LastHttpContent.EMPTY_LAST_CONTENT : new DefaultHttpContent(part), () -> pull(stream));
        }
    }

    private void write(byte[] content, int offset) {
        int end = Math.min(content.length, offset + WRITE_BYTES);
        ByteBuf piece = Unpooled.wrappedBuffer(content, offset, end - offset);
        write(
                end == content.length ? new DefaultLastHttpContent(piece) : new DefaultHttpContent(piece),
                () -> write(content, end));
    }

    private void write(HttpContent part, Runnable unlessLast) {
        var unused = channel.writeAndFlush(part).addListener(written -> {
            if (!written.isSuccess() || phase != Phase.SENDING) {
                close();
            } else if (part instanceof LastHttpContent) {
                sent();
            } else {
                channel.eventLoop().execute(unlessLast);
            }
        });
    }

    private void sent() {
        transferBytes = 0;
        endCall(true);
        if (hasInputEnded) {
            enter(Phase.CLOSING);
            var unused = channel.close();
        } else if (keepsAlive && !isLastRequest) {
            enter(Phase.IDLE);
            channel.eventLoop().execute(this::decodeBuffered);
        } else {
            enter(Phase.CLOSING);
            SocketServer.endOutput(channel);
        }
        count();
    }

    private void decodeBuffered() {
        if (phase == Phase.IDLE || phase == Phase.RECEIVING) {
            try {
                decoder.channelRead(channel.pipeline().context(decoder), Unpooled.EMPTY_BUFFER);
            } catch (Exception e) {
                channel.pipeline().fireExceptionCaught(e);
            }
        }
    }

    /** Returns the client's address without its port. */
    String host() {
        return channel.remoteAddress() instanceof InetSocketAddress remote ? remote.getHostString() : "";
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent || event instanceof SslCloseCompletionEvent) {
            hasInputEnded = true;
            if (phase == Phase.HANDLING || phase == Phase.SENDING) {
                drain();
            } else {
                close();
            }
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        DirectMemory.countIfFailure(cause);
        // The message may have the client's bytes, which may contain a password.
        LOG.debug("closed the HTTP connection from {}: {}", channel.remoteAddress(), cause.getClass());
        close();
    }

    /** Leaves pipelined requests undecoded until their turn. If there are too many, the connection ends after the current response. */
    private final class Decoder extends HttpRequestDecoder {
        private int headers;
        private int headBytes;

        /** Netty keeps a buffer for the longest line. */
        private int headBytesMax;

        Decoder() {
            super(new HttpDecoderConfig().setMaxInitialLineLength(LINE_BYTES).setMaxHeaderSize(HEADER_BYTES));
        }

        /** Each header takes far more heap than its bytes. */
        @Override
        protected AsciiString splitHeaderName(byte[] line, int start, int length) {
            if (++headers > HEADERS_MAX) {
                throw new TooLongHttpHeaderException("the request has more than " + HEADERS_MAX + " headers");
            }
            return super.splitHeaderName(line, start, length);
        }

        int heldBytes() {
            return headBytesMax + internalBuffer().capacity();
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object input) throws Exception {
            super.channelRead(ctx, input);
            count();
        }

        /** Netty would read on, because it takes a pause for an incomplete message. */
        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
            if (phase != Phase.WAITING) {
                super.channelReadComplete(ctx);
            }
        }

        @Override
        protected void decode(ChannelHandlerContext ctx, ByteBuf input, List<Object> parts) throws Exception {
            if (phase == Phase.IDLE) {
                isHead = false;
                headers = 0;
                headBytes = 0;
                enter(Phase.RECEIVING);
            }
            if (phase == Phase.RECEIVING) {
                int before = input.readableBytes();
                super.decode(ctx, input, parts);
                headBytes += call == null ? Math.min(before - input.readableBytes(), HEADER_BYTES) : 0;
                headBytesMax = Math.max(headBytesMax, headBytes + headers * HEAP_BYTES_PER_HEADER);
            } else if (phase != Phase.WAITING
                    && (phase == Phase.CLOSING || !keepsAlive || input.readableBytes() > PIPELINED_BYTES)) {
                keepsAlive = false;
                input.skipBytes(input.readableBytes());
            }
        }
    }
}
