// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.ServerTransportFilter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.Http2StreamVisitor;
import java.net.SocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds what the gRPC connections of clients hold on a node, where gRPC offers no means for it.
 *
 * <p>A stream that the node does not read still receives up to its flow-control window. When all streams together have more than {@link
 * #UNREAD_BYTES_SOFT} of such data, their windows shrink. What was already granted can still arrive, so above {@link #UNREAD_BYTES_MAX} the
 * connections that have much of it are not read until their streams catch up. <i>Thread-safe.</i>
 */
public final class GrpcConnections extends ServerTransportFilter {
    static final long UNREAD_BYTES_SOFT = 16 << 20;
    static final long UNREAD_BYTES_MAX = 64 << 20;

    /** The window of a stream that waits, and the step by which it grows again. */
    static final int SMALL_WINDOW_BYTES = 128 << 10;

    /** A connection with no more than this is never paused, because a pause also stops its heartbeats and pings. */
    private static final long CONNECTION_BYTES_FREE = SMALL_WINDOW_BYTES;

    private static final Logger LOG = LoggerFactory.getLogger(GrpcConnections.class);
    static final Attributes.Key<Channel> CHANNEL = Attributes.Key.create("varve-channel");
    private static final long PAUSED_CHECK_MILLIS = 10;
    private static final long CHECK_MILLIS = 100;

    private final Map<List<SocketAddress>, Channel> channels = new ConcurrentHashMap<>(); // by local and remote address
    private final AtomicLong unreadBytes = new AtomicLong();

    GrpcConnections() {}

    /** Returns the connection of a call, or null if its transport has none. */
    public static @Nullable Channel channel(ServerCall<?, ?> call) {
        return call.getAttributes().get(CHANNEL);
    }

    /** Closes the connection of a call. Ending the call alone would not free what waits for the client to read it. */
    public static void close(ServerCall<?, ?> call, String why) {
        close(call.getAttributes(), why);
    }

    /** Closes the connection of a call that has one to itself and has ended, unless the client does so within a second. */
    public static void closeSoon(ServerCall<?, ?> call, String why) {
        Channel channel = call.getAttributes().get(CHANNEL);
        if (channel != null && channel.isOpen()) {
            var unused = channel.eventLoop().schedule(() -> close(call, why), 1, TimeUnit.SECONDS);
        }
    }

    static void close(Attributes call, String why) {
        Channel channel = call.get(CHANNEL);
        if (channel != null && channel.isOpen()) {
            LOG.info("closed a connection from {}: {}", channel.remoteAddress(), why);
            var unused = channel.pipeline().firstContext().close(); // This skips HTTP/2's graceful shutdown.
        }
    }

    /** Raises the flow-control windows of a call that has a connection to itself. It must run on the connection's event loop. */
    public static void widen(ServerCall<?, ?> call, int windowBytes) {
        Channel channel = call.getAttributes().get(CHANNEL);
        Http2ConnectionHandler handler =
                channel == null ? null : channel.pipeline().get(Http2ConnectionHandler.class);
        if (handler == null) {
            return;
        }
        Http2LocalFlowController flow = handler.connection().local().flowController();
        Http2StreamVisitor widen = stream -> {
            flow.incrementWindowSize(stream, Math.max(0, windowBytes - flow.initialWindowSize(stream)));
            return true;
        };
        try {
            widen.visit(handler.connection().connectionStream());
            handler.connection().forEachActiveStream(widen);
        } catch (Http2Exception e) {
            throw new IllegalStateException("could not raise a flow-control window to " + windowBytes + " bytes", e);
        }
    }

    /** Called for each accepted connection, before gRPC adds its handlers. */
    void watch(Channel channel) {
        List<SocketAddress> addresses = Arrays.asList(channel.localAddress(), channel.remoteAddress());
        channels.put(addresses, channel);
        var unused = channel.closeFuture().addListener(closed -> channels.remove(addresses, channel));
        channel.pipeline().addLast(new UnreadBytes());
    }

    @Override
    public Attributes transportReady(Attributes transport) {
        Channel channel = channels.get(Arrays.asList(
                transport.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
        return channel == null
                ? transport
                : transport.toBuilder().set(CHANNEL, channel).build();
    }

    /** <i>Confined to the connection's event loop.</i> */
    private final class UnreadBytes extends ChannelDuplexHandler implements Http2StreamVisitor {
        private @Nullable Http2Connection http2;
        private long countedBytes;
        private long receivedBytes; // since the last count, which allocates and so is not made for every read
        private long foundBytes;
        private boolean isTimed;

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            receivedBytes += ((ByteBuf) message).readableBytes();
            ctx.fireChannelRead(message);
            if (receivedBytes >= CONNECTION_BYTES_FREE || countedBytes > 0) {
                receivedBytes = 0;
                count(ctx);
            }
        }

        /** Netty's HTTP/2 handler requests another read after each one, even if automatic reads are off. */
        @Override
        public void read(ChannelHandlerContext ctx) {
            if (ctx.channel().config().isAutoRead()) {
                ctx.read();
            }
        }

        private void count(ChannelHandlerContext ctx) {
            if (http2 == null) {
                Http2ConnectionHandler handler = ctx.pipeline().get(Http2ConnectionHandler.class);
                http2 = handler == null ? null : handler.connection();
            }
            foundBytes = 0;
            try {
                if (http2 != null && ctx.channel().isOpen()) {
                    http2.forEachActiveStream(this);
                }
            } catch (Http2Exception e) {
                throw new IllegalStateException("the visitor threw an unexpected exception", e);
            }
            if (foundBytes == 0 && countedBytes == 0) {
                return;
            }
            boolean isPaused = unreadBytes.addAndGet(foundBytes - countedBytes) > UNREAD_BYTES_MAX
                    && foundBytes > CONNECTION_BYTES_FREE;
            countedBytes = foundBytes;
            ctx.channel().config().setAutoRead(!isPaused);
            if (countedBytes > 0 && !isTimed) {
                isTimed = true;
                Runnable check = () -> {
                    isTimed = false;
                    count(ctx);
                };
                var unused = ctx.executor()
                        .schedule(check, isPaused ? PAUSED_CHECK_MILLIS : CHECK_MILLIS, TimeUnit.MILLISECONDS);
            }
        }

        @Override
        public boolean visit(Http2Stream stream) throws Http2Exception {
            Http2LocalFlowController flow =
                    Objects.requireNonNull(http2).local().flowController();
            int unread = flow.unconsumedBytes(stream);
            foundBytes += unread;
            int window = flow.initialWindowSize(stream);
            int wanted = window;
            if (unread > 0 && unreadBytes.get() > UNREAD_BYTES_SOFT) {
                wanted = Math.min(window, SMALL_WINDOW_BYTES);
            } else if (unread == 0) {
                wanted = Math.min(window + SMALL_WINDOW_BYTES, flow.initialWindowSize());
            }
            if (wanted != window) {
                flow.incrementWindowSize(stream, wanted - window);
            }
            return true;
        }
    }
}
