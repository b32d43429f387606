// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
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
import io.varve.transport.DirectMemory;
import io.varve.transport.SocketServer;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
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

    private enum Phase {
        IDLE,
        RECEIVING,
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
    private @Nullable Incoming incoming;
    private int transferBytes;
    private boolean isHead;
    private boolean keepsAlive;
    private boolean hasInputEnded;

    private record Incoming(HttpCall call, int maxBodyBytes, ByteArrayOutputStream body) {}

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

    /** Returns the size of the body that is being received or sent. */
    int transferBytes() {
        return transferBytes;
    }

    void evict(String why) {
        SocketServer.logRefusal(channel.remoteAddress(), why);
        close();
    }

    private void enter(Phase next) {
        phase = next;
        incoming = null;
        transferBytes = 0;
        all.advanced(this);
        if (timeout != null) {
            timeout.cancel(false);
        }
        Duration limit = next == Phase.IDLE || next == Phase.HANDLING ? limits.idleTimeout() : limits.transferTimeout();
        timeout = channel.eventLoop().schedule(this::close, limit.toNanos(), TimeUnit.NANOSECONDS);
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
            received((HttpContent) part, Objects.requireNonNull(incoming));
        }
    }

    private void received(HttpRequest head) {
        isHead = head.method().equals(HttpMethod.HEAD);
        keepsAlive = HttpUtil.isKeepAlive(head);
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        HttpCall call;
        try {
            call = new HttpCall(
                    head,
                    SocketServer.client(channel),
                    (InetSocketAddress) channel.localAddress(),
                    tls == null ? null : tls.engine().getSession());
        } catch (IllegalArgumentException e) {
            refuse(e);
            return;
        }
        incoming = new Incoming(call, handler.maxBodyBytes(call), new ByteArrayOutputStream());
        if (HttpUtil.is100ContinueExpected(head)) {
            var unused = channel.writeAndFlush(
                    new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
        }
    }

    private void received(HttpContent part, Incoming request) {
        if (part.content().readableBytes() > request.maxBodyBytes - request.body.size()) {
            keepsAlive = false;
            handle(request.call, null);
            return;
        }
        request.body.writeBytes(ByteBufUtil.getBytes(part.content()));
        if (part instanceof LastHttpContent) {
            handle(request.call, request.body.toByteArray());
        } else if (request.body.size() > transferBytes) {
            // The stream doubles its array. Counting in the same steps keeps tiny chunks cheap.
            transferBytes = 2 * request.body.size();
            all.limitTransfers();
        }
    }

    private void refuse(Throwable cause) {
        keepsAlive = false;
        if (cause instanceof TooLongHttpLineException) {
            send(HttpReply.text(414, "the request line is longer than " + LINE_BYTES + " bytes; send a shorter one"));
        } else if (cause instanceof TooLongHttpHeaderException) {
            send(HttpReply.text(431, "the headers are larger than " + HEADER_BYTES + " bytes; send fewer of them"));
        } else {
            send(HttpReply.text(400, "the request is not valid HTTP/1.1"));
        }
    }

    private void handle(HttpCall call, byte @Nullable [] body) {
        int bodyBytes = body == null ? 0 : body.length;
        if (!all.reserve(bodyBytes)) {
            send(HttpReply.text(
                    503, "the requests in progress have reached " + limits.bufferedBytes() + " bytes; try again"));
            return;
        }
        enter(Phase.HANDLING);
        var unused = CompletableFuture.completedFuture(call)
                .thenCompose(same -> handler.handle(call, body))
                .exceptionally(failure -> {
                    LOG.error("an HTTP request failed", failure);
                    return HttpReply.text(500, "the request failed; see this node's log");
                })
                .thenAcceptAsync(
                        reply -> {
                            all.release(bodyBytes);
                            if (phase == Phase.HANDLING) {
                                send(reply);
                            }
                        },
                        channel.eventLoop());
    }

    @SuppressWarnings("JavaUtilDate") // Netty's formatter takes a Date.
    private void send(HttpReply reply) {
        enter(Phase.SENDING);
        byte[] body = isHead ? new byte[0] : reply.body;
        HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(reply.status));
        reply.headers.forEach(head.headers()::set);
        head.headers()
                .set("Date", DateFormatter.format(new Date()))
                .setInt("Content-Length", reply.body.length)
                .set("Connection", keepsAlive && !hasInputEnded ? "keep-alive" : "close");
        transferBytes = body.length;
        var unused = channel.write(head);
        write(body, 0);
        if (transferBytes > 0) {
            all.limitTransfers();
        }
    }

    private void write(byte[] body, int offset) {
        int end = Math.min(body.length, offset + WRITE_BYTES);
        ByteBuf piece = Unpooled.wrappedBuffer(body, offset, end - offset);
        boolean isLast = end == body.length;
        var unused = channel.writeAndFlush(isLast ? new DefaultLastHttpContent(piece) : new DefaultHttpContent(piece))
                .addListener(written -> {
                    if (!written.isSuccess() || phase != Phase.SENDING) {
                        close();
                    } else if (isLast) {
                        sent();
                    } else {
                        channel.eventLoop().execute(() -> write(body, end));
                    }
                });
    }

    private void sent() {
        if (hasInputEnded) {
            enter(Phase.CLOSING);
            var unused = channel.close();
        } else if (keepsAlive) {
            enter(Phase.IDLE);
            channel.eventLoop().execute(this::decodePipelined);
        } else {
            enter(Phase.CLOSING);
            SocketServer.endOutput(channel);
        }
    }

    private void decodePipelined() {
        if (phase == Phase.IDLE) {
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
            if (phase != Phase.HANDLING && phase != Phase.SENDING) {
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

        @Override
        protected void decode(ChannelHandlerContext ctx, ByteBuf input, List<Object> parts) throws Exception {
            if (phase == Phase.IDLE) {
                isHead = false;
                headers = 0;
                enter(Phase.RECEIVING);
            }
            if (phase == Phase.RECEIVING) {
                super.decode(ctx, input, parts);
            } else if (phase == Phase.CLOSING || !keepsAlive || input.readableBytes() > PIPELINED_BYTES) {
                keepsAlive = false;
                input.skipBytes(input.readableBytes());
            }
        }
    }
}
